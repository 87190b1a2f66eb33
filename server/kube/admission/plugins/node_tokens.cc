// NodeRestriction for token requests: a node gets tokens only for its own pods, and only for the
// audiences that their volumes need or a role allows.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

// Volume sources that a CSI driver has taken over.
constexpr std::pair<const char*, const char*> kMigratedDrivers[] = {
    {"awsElasticBlockStore", "ebs.csi.aws.com"},
    {"azureDisk", "disk.csi.azure.com"},
    {"azureFile", "file.csi.azure.com"},
    {"cinder", "cinder.csi.openstack.org"},
    {"gcePersistentDisk", "pd.csi.storage.gke.io"},
    {"portworxVolume", "pxd.portworx.com"},
    {"vsphereVolume", "csi.vsphere.vmware.com"}};

std::string AgainstToken(const std::string& node, const Json& reference, const Json& pod) {
  const std::string uid = StringAt(reference, {"uid"});
  if (uid != Uid(pod))
    return StrCat("the UID in the bound object reference (", uid,
                  ") does not match the UID in record. The object might have been deleted and then "
                  "recreated");
  if (StringAt(pod, {"spec", "nodeName"}) != node)
    return "node requested token bound to a pod scheduled on a different node";
  return {};
}

Result<Json> ReadExisting(const StoreView& view, const char* group, const char* plural,
                          const ObjectKey& key) {
  const Resource& resource = *FindResource(group, "v1", plural);
  KUBE_ASSIGN_OR_RETURN(std::optional<Stored> found, ReadObject(view, resource, key));
  if (found) return std::move(found->object);
  StatusError error = NotFound(resource, key.name);
  error.message.replace(0, resource.plural.size(), resource.singular);  // as upstream's listers do
  return error;
}

// `sources`: a pod's volume, or the spec of a PersistentVolume. Empty: it has no CSI driver.
std::string DriverOfSource(const Json& sources) {
  for (const auto& [source, driver] : kMigratedDrivers) {
    if (!At(sources, {source}).is_null()) return driver;
  }
  return StringAt(sources, {"csi", "driver"});
}

Result<std::string> DriverOfVolume(const StoreView& view, const Json& pod, const Json& volume) {
  const std::string claim_name = At(volume, {"ephemeral"}).is_null()
                                     ? StringAt(volume, {"persistentVolumeClaim", "claimName"})
                                     : StrCat(Name(pod), "-", StringAt(volume, {"name"}));
  if (claim_name.empty()) return DriverOfSource(volume);
  KUBE_ASSIGN_OR_RETURN(const Json claim,
                        ReadExisting(view, "", "persistentvolumeclaims",
                                     {StringAt(pod, {"metadata", "namespace"}), claim_name}));
  KUBE_ASSIGN_OR_RETURN(
      const Json bound,
      ReadExisting(view, "", "persistentvolumes", {"", StringAt(claim, {"spec", "volumeName"})}));
  return DriverOfSource(At(bound, {"spec"}));
}

Result<bool> VolumeHasAudience(const StoreView& view, const Json& pod, const Json& volume,
                               const std::string& audience) {
  const auto is_for_audience = [&](const Json& token) {
    return !token.is_null() && StringAt(token, {"audience"}) == audience;
  };
  for (const Json& source : At(volume, {"projected", "sources"})) {
    if (is_for_audience(At(source, {"serviceAccountToken"}))) return true;
  }
  KUBE_ASSIGN_OR_RETURN(const std::string name, DriverOfVolume(view, pod, volume));
  if (name.empty()) return false;
  KUBE_ASSIGN_OR_RETURN(const Json driver,
                        ReadExisting(view, "storage.k8s.io", "csidrivers", {"", name}));
  const Json& requests = At(driver, {"spec", "tokenRequests"});
  return std::any_of(requests.begin(), requests.end(), is_for_audience);
}

// The empty audience is that of the API.
std::string AgainstAudience(const PlanContext& context, const Json& spec, const Json& pod,
                            const StoreView& view) {
  const Json& wanted = At(spec, {"audiences"});
  if (wanted.size() > 1) return "node may only request 0 or 1 audiences";
  const std::string audience = wanted.empty() ? "" : wanted[0].get<std::string>();
  std::string problem;
  for (const Json& volume : At(pod, {"spec", "volumes"})) {
    const Result<bool> has = VolumeHasAudience(view, pod, volume, audience);
    if (has.ok() && *has) return {};
    if (!has.ok()) problem = has.error().message;
  }
  if (!problem.empty())
    return StrCat("error validating audience ", Quoted(audience), ": ", problem);
  const Attributes attributes{.user = context.info.user,
                              .verb = "request-serviceaccounts-token-audience",
                              .version = "v1",
                              .resource = audience,
                              .name_space = context.info.name_space,
                              .name = context.info.name,
                              .has_empty_resource = audience.empty()};
  if (context.authorizer != nullptr && context.authorizer->Authorize(attributes).allowed) return {};
  return StrCat("audience ", Quoted(audience), " not found in pod spec volume, ",
                context.info.user->name, " is not authorized to request tokens for this audience");
}

}  // namespace

Result<Done> CheckNodeToken(const PlanContext& context, const std::string& node, const Json& spec,
                            const StoreView& view) {
  const std::string& account = context.info.name;
  const Json& reference = At(spec, {"boundObjectRef"});
  const std::string pod = StringAt(reference, {"name"});
  if (StringAt(reference, {"apiVersion"}) != "v1" || StringAt(reference, {"kind"}) != "Pod" ||
      pod.empty())
    return Forbidden(*context.info.resource, account, "node requested token not bound to a pod");
  if (StringAt(reference, {"uid"}).empty())
    return Forbidden(*context.info.resource, account,
                     "node requested token with a pod binding without a uid");
  KUBE_ASSIGN_OR_RETURN(const Json bound,
                        ReadExisting(view, "", "pods", {context.info.name_space, pod}));
  std::string why = AgainstToken(node, reference, bound);
  if (why.empty()) why = AgainstAudience(context, spec, bound, view);
  if (why.empty()) return Done{};
  return Forbidden(*context.info.resource, account, why);
}

}  // namespace pintle::server::kube
