// A node's role lets it write nodes, pods and more. Here it is held to its own, so that who has one
// node has neither the others nor secrets that no pod of that node uses.
// Source: kube-apiserver, plugin/pkg/admission/noderestriction.
#include "server/kube/admission/plugins/node_restriction.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/kinds/typed_equal.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/steps.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/authorization/node_authorizer.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/selection/references.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kNodePrefix = "system:node:";
constexpr std::string_view kClaimKind = "persistentvolumeclaims";
constexpr std::string_view kPodCertificateKind = "podcertificaterequests.certificates.k8s.io";
constexpr std::string_view kSliceKind = "resourceslices.resource.k8s.io";
// Kubernetes' own labels that a node may set, besides those of two domains.
constexpr std::string_view kLabelsOfNodes[] = {"beta.kubernetes.io/arch",
                                               "beta.kubernetes.io/instance-type",
                                               "beta.kubernetes.io/os",
                                               "failure-domain.beta.kubernetes.io/region",
                                               "failure-domain.beta.kubernetes.io/zone",
                                               "kubernetes.io/arch",
                                               "kubernetes.io/hostname",
                                               "kubernetes.io/os",
                                               "topology.kubernetes.io/region",
                                               "topology.kubernetes.io/zone"};

// These say why not; empty: the node may.

// Of kinds of which a node has one object.
std::string AgainstName(const std::string& node, const PlanContext& context,
                        const std::string& name) {
  const std::string kind = context.info.resource->qualified();
  if (kind == "leases.coordination.k8s.io" && context.info.name_space != "kube-node-lease")
    return "can only access leases in the \"kube-node-lease\" system namespace";
  if (name == node) return {};
  if (kind == "nodes")
    return StrCat("node ", Quoted(node), " is not allowed to modify node ", Quoted(name));
  if (kind == "leases.coordination.k8s.io")
    return "can only access node lease with the same name as the requesting node";
  if (kind == "csinodes.storage.k8s.io")
    return "can only access CSINode with the same name as the requesting node";
  return {};
}

bool IsWithinDomain(std::string_view domain, std::string_view outer) {
  if (!domain.ends_with(outer)) return false;
  domain.remove_suffix(outer.size());
  return domain.empty() || domain.ends_with('.');
}

// By such labels pods are told which nodes they may trust.
bool IsProtectedLabel(std::string_view label) {
  const size_t slash = label.find('/');
  if (slash == std::string_view::npos) return false;
  const std::string_view domain = label.substr(0, slash);
  if (IsWithinDomain(domain, "node-restriction.kubernetes.io")) return true;
  if (!IsWithinDomain(domain, "kubernetes.io") && !IsWithinDomain(domain, "k8s.io")) return false;
  if (IsWithinDomain(domain, "kubelet.kubernetes.io") ||
      IsWithinDomain(domain, "node.kubernetes.io"))
    return false;
  return std::find(std::begin(kLabelsOfNodes), std::end(kLabelsOfNodes), label) ==
         std::end(kLabelsOfNodes);
}

// Set, changed or taken away.
std::string ProtectedChanges(const Json& labels, const Json& before) {
  std::set<std::string> changed;
  const auto compare = [&](const Json& some, const Json& others) {
    for (const auto& [label, value] : some.items()) {
      if (IsProtectedLabel(label) && value != At(others, {label})) changed.insert(label);
    }
  };
  compare(labels, before);
  compare(before, labels);
  return Join({changed.begin(), changed.end()}, ", ");
}

std::string AgainstNode(const std::string& node, const Json& object, const Json* old) {
  const Json none;
  const Json& before = old == nullptr ? none : *old;
  const std::string who = StrCat("node ", Quoted(node), " is not allowed to ");
  // A kubelet would get to read the ConfigMap that it names.
  if (const Json& source = At(object, {"spec", "configSource"});
      !source.is_null() && source != At(before, {"spec", "configSource"}))
    return StrCat(who, old == nullptr ? "create pods with a non-nil configSource"
                                      : "update configSource to a new non-nil configSource");
  if (old != nullptr &&
      !TypedFieldEqual("core.v1.NodeSpec", "taints", At(object, {"spec"}), At(before, {"spec"})))
    return StrCat(who, "modify taints");
  if (old != nullptr && !TypedFieldEqual(kObjectMetaType, "ownerReferences",
                                         At(object, {"metadata"}), At(before, {"metadata"})))
    return StrCat(who, "modify ownerReferences");
  const std::string labels =
      ProtectedChanges(At(object, {"metadata", "labels"}), At(before, {"metadata", "labels"}));
  if (labels.empty()) return {};
  return old == nullptr ? StrCat(who, "set the following labels: ", labels)
                        : StrCat("is not allowed to modify labels: ", labels);
}

std::string AgainstOwners(const std::string& node, const Json& owners) {
  const std::string who = StrCat("node ", Quoted(node), " can only create pods with ");
  if (owners.size() > 1) return StrCat(who, "a single owner reference set to itself");
  const Json none;
  const Json& owner = owners.empty() ? none : owners[0];
  if (StringAt(owner, {"apiVersion"}) != "v1" || StringAt(owner, {"kind"}) != "Node" ||
      StringAt(owner, {"name"}) != node)
    return StrCat(who, "an owner reference set to itself");
  if (At(owner, {"controller"}) != true)
    return StrCat(who, "a controller owner reference set to itself");
  if (At(owner, {"blockOwnerDeletion"}) == true)
    return StrCat("node ", Quoted(node), " must not set blockOwnerDeletion on an owner reference");
  return {};
}

std::string AgainstNewPod(const std::string& node, const Json& pod) {
  const std::string who = StrCat("node ", Quoted(node));
  if (!IsMirror(pod))
    return StrCat("pod does not have \"kubernetes.io/config.mirror\" annotation, ", who,
                  " can only create mirror pods");
  if (StringAt(pod, {"spec", "nodeName"}) != node)
    return StrCat(who, " can only create pods with spec.nodeName set to itself");
  return AgainstOwners(node, At(pod, {"metadata", "ownerReferences"}));
}

std::string AgainstReferences(const std::string& node, const Json& pod) {
  if (const std::string reference = FirstReferenceOf(pod); !reference.empty())
    return StrCat("node ", Quoted(node), " can not create pods that reference ", reference);
  for (const Json& volume : At(pod, {"spec", "volumes"})) {
    for (const Json& source : At(volume, {"projected", "sources"})) {
      if (!source.contains("downwardAPI"))
        return "error checking mirror pod for API references: unknown source for projected "
               "volume " +
               Quoted(StringAt(volume, {"name"}));
    }
  }
  return {};
}

std::string AgainstPodStatus(const std::string& node, const Json& pod, const Json& old) {
  const std::string who = StrCat("node ", Quoted(node));
  if (StringAt(old, {"spec", "nodeName"}) != node)
    return StrCat(who, " can only update pod status for pods with spec.nodeName set to itself");
  if (!StringMapsEqual(At(pod, {"metadata", "labels"}), At(old, {"metadata", "labels"})))
    return StrCat(who, " cannot update labels through pod status");
  // By its claims a pod gets devices, and its node sees them. The first text is upstream's as it
  // is.
  constexpr std::pair<const char*, const char*> kClaimFields[] = {
      {"resourceClaimStatuses", "resource claim statues"},
      {"extendedResourceClaimStatus", "extended resource claim status"},
      {"nodeAllocatableResourceClaimStatuses", "node allocatable resource claim statuses"}};
  for (const auto& [field, called] : kClaimFields) {
    if (!TypedFieldEqual("core.v1.PodStatus", field, At(pod, {"status"}), At(old, {"status"})))
      return StrCat(who, " cannot update ", called);
  }
  return {};
}

std::string AgainstPodWrite(const std::string& node, const AdmissionRequest& request,
                            const Json& pod) {
  if (request.is_create()) return AgainstNewPod(node, pod);
  if (request.context.info.handler() == SubresourceHandler::kStatus)
    return AgainstPodStatus(node, pod, *request.old);
  return StrCat("unexpected operation \"UPDATE\", node ", Quoted(node),
                " can only create and delete mirror pods");
}

std::string AgainstClaimWrite(const std::string& node, const AdmissionRequest& request,
                              const Json& claim) {
  if (request.context.info.handler() != SubresourceHandler::kStatus)
    return "may only update PVC status";
  const auto rest = [](Json object) {
    object["metadata"].erase("resourceVersion");
    object["metadata"].erase("managedFields");
    for (const char* field :
         {"capacity", "conditions", "allocatedResources", "allocatedResourceStatuses"})
      MakeObject(object, "status").erase(field);
    return object;
  };
  if (TypedEqual("core.v1.PersistentVolumeClaim", rest(claim), rest(*request.old))) return {};
  return StrCat("node ", Quoted(node),
                " is not allowed to update fields other than status.quantity and "
                "status.conditions");
}

// A certificate for a node is for the one that asks.
std::string AgainstSigningRequest(const std::string& node, const AdmissionRequest& request,
                                  const Json& object) {
  const std::string signer = StringAt(object, {"spec", "signerName"});
  const bool is_for_node = signer == "kubernetes.io/kubelet-serving" ||
                           signer == "kubernetes.io/kube-apiserver-client-kubelet";
  if (!request.is_create() || !is_for_node) return {};
  const absl::StatusOr<crypto::CertificateRequest> read = ReadSigningRequest(object);
  if (!read.ok()) return StrCat("unable to parse csr: ", std::string(read.status().message()));
  if (read->common_name == StrCat(kNodePrefix, node)) return {};
  return StrCat("can only create a node CSR with CN=", kNodePrefix, node);
}

std::string AgainstWrite(const std::string& node, const AdmissionRequest& request,
                         const Json& object) {
  const std::string kind = request.context.info.resource->qualified();
  if (kind == "pods") return AgainstPodWrite(node, request, object);
  if (kind == kClaimKind) return AgainstClaimWrite(node, request, object);
  if (kind == "certificatesigningrequests.certificates.k8s.io")
    return AgainstSigningRequest(node, request, object);
  if (kind == kSliceKind && request.is_create() && StringAt(object, {"spec", "nodeName"}) != node)
    return "can only create ResourceSlice with the same NodeName as the requesting node";
  std::string why = AgainstName(node, request.context, Name(object));
  if (why.empty() && kind == "nodes") why = AgainstNode(node, object, request.old);
  return why;
}

std::string AgainstAct(const std::string& node, const PlanContext& context, const Json& stored) {
  const std::string kind = context.info.resource->qualified();
  const bool evicts = context.info.handler() == SubresourceHandler::kEviction;
  const bool is_its_own = StringAt(stored, {"spec", "nodeName"}) == node;
  if (kind == "pods" && !is_its_own)
    return StrCat("node ", evicts ? node : Quoted(node), " can only ", evicts ? "evict" : "delete",
                  " pods with spec.nodeName set to itself");
  if (kind == kClaimKind) return "may only update PVC status";
  if (kind == kPodCertificateKind) return "unexpected operation DELETE";
  if (kind == kSliceKind && !is_its_own)
    return "can only delete ResourceSlice with the same NodeName as the requesting node";
  return AgainstName(node, context, Name(stored));
}

// The mirror's owner is the node that is there now, not one that had its name. Nothing guards that:
// a node's object changes all the time, and pods of an owner that is gone are collected.
Result<Done> CheckOwnerUid(const AdmissionRequest& request, const std::string& node,
                           const Json& pod) {
  static const Resource* const nodes = FindResource("", "v1", "nodes");
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> found,
                        ReadObject(request.view, *nodes, {"", node}));
  if (!found) return NotFound(*nodes, node);
  const std::string uid = StringAt(At(pod, {"metadata", "ownerReferences"})[0], {"uid"});
  if (uid == Uid(found->object)) return Done{};
  return RefusedByAdmission(
      request, pod,
      StrCat("node ", node, " UID mismatch: expected ", uid, " got ", Uid(found->object)));
}

Result<Done> CheckNodeWrite(const AdmissionRequest& request, const std::string& node) {
  if (request.context.info.resource->qualified() == kPodCertificateKind)
    return CheckNodePodCertificate(request, node);
  std::string why = AgainstWrite(node, request, request.object);
  if (!why.empty()) return RefusedByAdmission(request, request.object, why);
  const bool is_new_pod =
      request.is_create() && request.context.info.resource->qualified() == "pods";
  if (!is_new_pod) return Done{};
  KUBE_RETURN_IF_ERROR(CheckOwnerUid(request, node, request.object));
  why = AgainstReferences(node, request.object);
  if (why.empty()) return Done{};
  return RefusedByAdmission(request, request.object, why);
}

// Of a deletion or an eviction.
Result<Done> CheckNodeAct(const PlanContext& context, const std::string& node, const Json& stored) {
  const std::string why = AgainstAct(node, context, stored);
  if (why.empty()) return Done{};
  return Forbidden(*context.info.resource, Name(stored), why);
}

Result<Done> CheckNodeEviction(const AdmissionRequest& request, const std::string& node) {
  const RequestInfo& info = request.context.info;
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> pod,
                        ReadObject(request.view, *info.resource, {info.name_space, info.name}));
  if (!pod) return NotFound(*info.resource, info.name);
  return CheckNodeAct(request.context, node, pod->object);
}

}  // namespace

Result<Done> CheckNodePatchTarget(const PlanContext& context, const Json& stored) {
  const RequestInfo& info = context.info;
  if (info.verb != Verb::kPatch || context.admission == nullptr ||
      !context.admission->Has(AdmissionPlugin::kNodeRestriction))
    return Done{};
  const std::optional<std::string> node = NodeOf(*info.user);
  if (!node || node->empty() || StringAt(stored, {"spec", "nodeName"}) == *node) return Done{};
  const bool is_pod_status =
      info.resource->qualified() == "pods" && info.handler() == SubresourceHandler::kStatus;
  const std::string why = is_pod_status ? AgainstPodStatus(*node, stored, stored)
                                        : AgainstName(*node, context, info.name);
  if (why.empty()) return Done{};
  return Forbidden(*info.resource, info.name, why);
}

Result<Done> RestrictNode(AdmissionRequest& request, Json& object) {
  const PlanContext& context = request.context;
  const std::optional<std::string> name = NodeOf(*context.info.user);
  if (!name) return Done{};
  const std::string& node = *name;
  if (node.empty())
    return RefusedByAdmission(request, object,
                              "could not determine node from user " + Quoted(kNodePrefix));
  if (request.operation == Operation::kDelete) return CheckNodeAct(context, node, *request.old);
  switch (context.info.handler()) {
    case SubresourceHandler::kEviction:
      return CheckNodeEviction(request, node);
    case SubresourceHandler::kToken:
      return CheckNodeToken(context, node, At(object, {"spec"}), request.view);
    case SubresourceHandler::kNone:
    case SubresourceHandler::kStatus:
      return CheckNodeWrite(request, node);
    default:
      if (context.info.resource->qualified() != "pods") return Done{};
      return RefusedByAdmission(
          request, object,
          StrCat("unexpected pod subresource ", Quoted(context.info.subresource_name()),
                 ", only 'status' and 'eviction' are allowed"));
  }
}

}  // namespace pintle::server::kube
