#include "server/kube/response/object_text.h"

#include <utility>

#include "server/kube/meta/text.h"
#include "server/kube/openapi/json_scan.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {

// Metadata is cut out as it stands: those who ask for nothing else ask for every kind there is.
void ObjectText::AppendMetadata(const kv::KeyValueView& pair, std::string& out) const {
  std::string whole;
  whole.reserve(pair.value.size() + 128);
  AppendListItem(resource_, pair.value, pair.mod_revision, whole);
  const PaddedJson padded(whole);
  StrAppend(&out, "{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"meta.k8s.io/",
            form_.meta_version, "\",\"metadata\":", FindJsonMember(padded, "metadata"), "}");
}

Result<Done> ObjectText::AppendItem(const kv::KeyValueView& pair, std::string& out) const {
  if (form_.transform == Transform::kNone) {
    AppendListItem(resource_, pair.value, pair.mod_revision, out);
  } else if (form_.transform != Transform::kTable) {
    AppendMetadata(pair, out);
  } else {
    KUBE_ASSIGN_OR_RETURN(const Json decoded, DecodeStored(resource_, pair));
    out += Dump(TableRow(resource_, form_, decoded, now_));
  }
  return Done{};
}

Result<Done> ObjectText::AppendAlone(const kv::KeyValueView& pair, bool first,
                                     std::string& out) const {
  if (form_.transform == Transform::kNone) {
    AppendObject(resource_, pair.value, pair.mod_revision, out);
  } else if (form_.transform != Transform::kTable) {
    AppendMetadata(pair, out);
  } else {
    KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource_, pair));
    out += Dump(RenderEventObject(resource_, form_, std::move(object), first, now_));
  }
  return Done{};
}

}  // namespace pintle::server::kube
