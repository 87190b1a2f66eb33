#include "server/kube/response/object_text.h"

#include <utility>

#include "object/model/document/json_scan.h"
#include "object/text.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {

ObjectText::ObjectText(const Resource& resource, const ResponseForm& form, absl::Time now)
    : resource_(resource), form_(form), now_(now), cut_(resource) {
  if (form.transform != Transform::kTable) return;
  for (const std::string_view path : resource.row_reads) cell_part_.Add(path);
}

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
  return form_.transform == Transform::kTable ? AppendRow(pair, out) : AppendMetadata(pair, out);
}

// As TableRow, with the object copied as text.
Result<Done> ObjectText::AppendRow(const kv::KeyValueView& pair, std::string& out) const {
  const bool is_own_form = !cut_.Rest(pair).empty();
  const bool is_part = is_own_form && !resource_.row_reads.empty();
  KUBE_ASSIGN_OR_RETURN(const Json shown, is_part ? DecodeStoredPart(resource_, pair, cell_part_)
                                                  : DecodeStored(resource_, pair, Parsing::kLazy));
  if (!is_own_form) {
    AppendJson(TableRow(resource_, form_, shown, now_), out);
    return Done{};
  }
  out += "{\"cells\":";
  AppendJson(Json(resource_.row(shown, now_)), out);
  out += ",\"object\":";
  switch (form_.include_object) {
    case IncludeObject::kMetadata:
      KUBE_RETURN_IF_ERROR(AppendMetadata(pair, out));
      break;
    case IncludeObject::kObject:
      KUBE_RETURN_IF_ERROR(AppendObject(resource_, pair, out));
      break;
    case IncludeObject::kNone:
      out += "null";
      break;
  }
  out += '}';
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
