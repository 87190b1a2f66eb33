#include "server/undo/history/object_facts.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/storage/stored_decoder.h"
#include "server/undo/history/helm_record.h"

namespace pintle::server::undo {
namespace {

// The order of members, which differs between API servers, does not count.
uint64_t HashOfContent(const kube::Json& value) {
  if (value.is_string()) return base::Hash64(value.get_ref<const std::string&>(), 1);
  if (!value.is_structured()) return base::Hash64(value.dump(), 2);
  uint64_t hash = value.is_array() ? 3 : 4;
  for (const auto& member : value.items())
    hash += base::Hash64(member.key(), HashOfContent(member.value()));
  return hash;
}

void EraseReportedState(const ObjectKey& key, kube::Json& object) {
  object.erase("status");
  kube::Json& metadata = object["metadata"];
  metadata.erase("resourceVersion");
  metadata.erase("managedFields");
  // Without the status subresource, a custom resource's status is data, and raises the generation.
  if (key.CrdName().empty()) metadata.erase("generation");
  const kube::Json& finalizers = kube::At(metadata, {"finalizers"});
  if (finalizers.size() == 1 && finalizers.front() == "batch.kubernetes.io/job-tracking")
    metadata.erase("finalizers");
  if (!kube::At(metadata, {"annotations"}).is_object()) return;
  kube::Json& annotations = metadata["annotations"];
  annotations.erase("control-plane.alpha.kubernetes.io/leader");
  annotations.erase("deployment.kubernetes.io/revision");
  if (annotations.empty()) metadata.erase("annotations");
}

bool ListsEndpoints(const ObjectKey& key, const kube::Json& object) {
  if (key.resource == "endpointslices")
    return !kube::At(object, {"metadata", "ownerReferences"}).empty();
  if (key.resource != "services/endpoints") return false;
  for (const kube::Json& subset : kube::At(object, {"subsets"})) {
    for (const char* const list : {"addresses", "notReadyAddresses"}) {
      const kube::Json& addresses = kube::At(subset, {list});
      if (!addresses.empty()) return kube::At(addresses.front(), {"targetRef"}).is_object();
    }
  }
  return false;
}

bool IsEvictedPod(const kube::Json& pod) {
  if (kube::At(pod, {"metadata", "deletionTimestamp"}).is_null()) return false;
  for (const kube::Json& condition : kube::At(pod, {"status", "conditions"})) {
    if (kube::StringAt(condition, {"type"}) == "DisruptionTarget")
      return kube::StringAt(condition, {"status"}) == "True";
  }
  return false;
}

}  // namespace

absl::StatusOr<ObjectFacts> ReadObjectFacts(const ObjectDecoder& decoder, const std::string& key,
                                            const ObjectKey& object, const std::string& stored) {
  PINTLE_ASSIGN_OR_RETURN(const std::string plaintext, decoder.Plaintext(key, stored));
  // ObjectDecoder::Decode would parse it twice, and this runs for every write of a status.
  absl::StatusOr<kube::DecodedValue> decoded = kube::DecodeValue(plaintext, kube::Parsing::kLazy);
  if (!decoded.ok() || !kube::At(decoded->object, {"metadata"}).is_object())
    return absl::DataLossError(StrCat(key, " cannot be decoded"));
  kube::Json& content = decoded->object;
  const bool is_evicted = object.resource == "pods" && IsEvictedPod(content);
  const bool counts_pods =
      (object.resource == "replicasets" || object.resource == "statefulsets") &&
      kube::At(content, {"spec"}).is_object();
  EraseReportedState(object, content);
  const kube::Json& metadata = kube::At(content, {"metadata"});
  ObjectFacts facts{
      .uid = kube::StringAt(metadata, {"uid"}),
      .content_hash = HashOfContent(metadata),
      .replicas =
          counts_pods ? static_cast<int32_t>(kube::IntAt(content, {"spec", "replicas"})) : 0,
      .is_terminating = !kube::At(metadata, {"deletionTimestamp"}).is_null(),
      .is_evicted = is_evicted,
      .is_manual_job = kube::StringAt(metadata, {"annotations",
                                                 "cronjob.kubernetes.io/instantiate"}) == "manual",
      .has_node = !kube::StringAt(content, {"spec", "nodeName"}).empty(),
      .lists_endpoints = ListsEndpoints(object, content)};
  if (HelmRecord::Of(object)) facts.helm_status = kube::StringAt(metadata, {"labels", "status"});
  const std::string release = kube::StringAt(metadata, {"annotations", kHelmReleaseName});
  if (!release.empty())
    facts.helm_release =
        StrCat(kube::StringAt(metadata, {"annotations", kHelmReleaseNamespace}), "/", release);
  for (const kube::Json& owner : kube::At(metadata, {"ownerReferences"}))
    facts.owners.push_back(kube::StringAt(owner, {"uid"}));
  for (const kube::Json& finalizer : kube::At(metadata, {"finalizers"}))
    facts.orphans_dependents |= finalizer == "orphan";
  content.erase("metadata");
  if (counts_pods) content["spec"].erase("replicas");
  facts.spec_hash = HashOfContent(content);
  facts.content_hash += facts.spec_hash + static_cast<uint64_t>(facts.replicas);
  return facts;
}

bool IsNoiseByKey(const ObjectKey& object) {
  const std::string_view resource = object.resource;
  return resource == "events" || resource == "leases" || resource == "leasecandidates" ||
         resource == "ipaddresses" || resource == "csistoragecapacities" ||
         (resource == "configmaps" && object.name == "cluster-autoscaler-status");
}

}  // namespace pintle::server::undo
