#include "server/kube/response/object_text.h"

#include <utility>

#include "object/text.h"
#include "server/kube/openapi/json_scan.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {

// Metadata is cut out as it stands: those who ask for nothing else ask for every kind there is.
Result<Done> ObjectText::AppendMetadata(const kv::KeyValueView& pair, std::string& out) const {
  StrAppend(&out, "{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"meta.k8s.io/",
            form_.meta_version, "\",\"metadata\":");
  if (const std::string_view rest = cut_.Rest(pair); !rest.empty()) {
    // From its opening brace.
    const std::string_view metadata = LeadingJsonValue({rest.data() - 1, rest.size() + 1});
    if (!metadata.empty()) {
      StrAppend(&out, "{\"resourceVersion\":\"", pair.mod_revision, "\",", metadata.substr(1), "}");
      return Done{};
    }
  }
  std::string whole;
  whole.reserve(pair.value.size() + 128);
  KUBE_RETURN_IF_ERROR(AppendListItem(resource_, pair, whole));
  StrAppend(&out, FindJsonMember(PaddedJson(whole), "metadata"), "}");
  return Done{};
}

Result<Done> ObjectText::AppendItem(const kv::KeyValueView& pair, std::string& out) const {
  if (form_.transform == Transform::kNone) return AppendListItem(resource_, pair, out);
  if (form_.transform != Transform::kTable) return AppendMetadata(pair, out);
  KUBE_ASSIGN_OR_RETURN(const Json decoded, DecodeStored(resource_, pair, Parsing::kLazy));
  AppendJson(TableRow(resource_, form_, decoded, now_), out);
  return Done{};
}

Result<Done> ObjectText::AppendAlone(const kv::KeyValueView& pair, bool first,
                                     std::string& out) const {
  if (form_.transform == Transform::kNone) return AppendObject(resource_, pair, out);
  if (form_.transform != Transform::kTable) return AppendMetadata(pair, out);
  KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource_, pair, Parsing::kLazy));
  out += Dump(RenderEventObject(resource_, form_, std::move(object), first, now_));
  return Done{};
}

}  // namespace pintle::server::kube
