#include "server/kube/selection/references.h"

#include <algorithm>
#include <map>

#include "absl/functional/function_ref.h"
#include "object/model/document/path.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

using RefTarget = ReferenceField::Target;

// In the order in which upstream reports them for a mirror pod.
constexpr ReferenceField kPodReferences[] = {
    {"serviceaccounts", "spec.serviceAccountName"},
    {"secrets", "spec.imagePullSecrets.name"},
    {"secrets", "spec.containers.env.valueFrom.secretKeyRef.name"},
    {"secrets", "spec.containers.envFrom.secretRef.name"},
    {"secrets", "spec.initContainers.env.valueFrom.secretKeyRef.name"},
    {"secrets", "spec.initContainers.envFrom.secretRef.name"},
    {"secrets", "spec.ephemeralContainers.env.valueFrom.secretKeyRef.name"},
    {"secrets", "spec.ephemeralContainers.envFrom.secretRef.name"},
    {"secrets", "spec.volumes.azureFile.secretName"},
    {"secrets", "spec.volumes.cephfs.secretRef.name"},
    {"secrets", "spec.volumes.cinder.secretRef.name"},
    {"secrets", "spec.volumes.csi.nodePublishSecretRef.name"},
    {"secrets", "spec.volumes.flexVolume.secretRef.name"},
    {"secrets", "spec.volumes.iscsi.secretRef.name"},
    {"secrets", "spec.volumes.projected.sources.secret.name"},
    {"secrets", "spec.volumes.rbd.secretRef.name"},
    {"secrets", "spec.volumes.scaleIO.secretRef.name"},
    {"secrets", "spec.volumes.secret.secretName"},
    {"secrets", "spec.volumes.storageos.secretRef.name"},
    {"configmaps", "spec.containers.env.valueFrom.configMapKeyRef.name"},
    {"configmaps", "spec.containers.envFrom.configMapRef.name"},
    {"configmaps", "spec.initContainers.env.valueFrom.configMapKeyRef.name"},
    {"configmaps", "spec.initContainers.envFrom.configMapRef.name"},
    {"configmaps", "spec.ephemeralContainers.env.valueFrom.configMapKeyRef.name"},
    {"configmaps", "spec.ephemeralContainers.envFrom.configMapRef.name"},
    {"configmaps", "spec.volumes.configMap.name"},
    {"configmaps", "spec.volumes.projected.sources.configMap.name"},
    {"resourceclaims", "spec.resourceClaims", RefTarget::kNoEdge},
    {"resourceclaims", "spec.resourceClaims.resourceClaimName"},
    {"resourceclaims", "spec.resourceClaims.resourceClaimTemplateName", RefTarget::kOfTemplate},
    {"resourceclaims", "status.extendedResourceClaimStatus.resourceClaimName"},
    {"csidrivers", "spec.volumes.csi", RefTarget::kNoEdge, "CSI"},
    {"endpoints", "spec.volumes.glusterfs", RefTarget::kNoEdge, "glusterFS"},
    {"persistentvolumeclaims", "spec.volumes.persistentVolumeClaim.claimName"},
    {"persistentvolumeclaims", "spec.volumes.ephemeral", RefTarget::kOfVolume, "ephemeral"},
    {"serviceaccounts", "spec.volumes.projected.sources.serviceAccountToken", RefTarget::kNoEdge,
     "projected"},
    {"clustertrustbundles", "spec.volumes.projected.sources.clusterTrustBundle",
     RefTarget::kNoEdge},
    {"podcertificates", "spec.volumes.projected.sources.podCertificate", RefTarget::kNoEdge},
};

// A node does not get the Secrets of a CSI driver's controller.
constexpr ReferenceField kVolumeReferences[] = {
    {"secrets", "spec.azureFile.secretName"},
    {"secrets", "spec.cephfs.secretRef.name"},
    {"secrets", "spec.cinder.secretRef.name", RefTarget::kNamedElsewhere},
    {"secrets", "spec.csi.nodeExpandSecretRef.name", RefTarget::kNamedElsewhere},
    {"secrets", "spec.csi.nodePublishSecretRef.name", RefTarget::kNamedElsewhere},
    {"secrets", "spec.csi.nodeStageSecretRef.name", RefTarget::kNamedElsewhere},
    {"secrets", "spec.flexVolume.secretRef.name"},
    {"secrets", "spec.iscsi.secretRef.name"},
    {"secrets", "spec.rbd.secretRef.name"},
    {"secrets", "spec.scaleIO.secretRef.name"},
    {"secrets", "spec.storageos.secretRef.name", RefTarget::kNamedElsewhere},
};

// Visits each object that sets the path's last field, with the value if that is a string.
void VisitReferences(const Json& holder, std::string_view path,
                     absl::FunctionRef<void(const Json& holder, std::string name)> visit) {
  const size_t dot = path.find('.');
  const Json& value = At(holder, {path.substr(0, dot)});
  if (dot == std::string_view::npos) {
    if (value.is_object() || (!value.empty() && value != "")) visit(holder, StringAt(value, {}));
  } else if (value.is_array()) {
    for (const Json& item : value) VisitReferences(item, path.substr(dot + 1), visit);
  } else if (value.is_object()) {
    VisitReferences(value, path.substr(dot + 1), visit);
  }
}

GraphEdges EdgesOfPod(const Json& pod) {
  GraphEdges edges{{StringAt(pod, {"spec", "nodeName"})}, {}};
  // A node writes its mirror pods itself, so they give it no access.
  if (edges.from[0].empty() || At(pod, {"metadata", "annotations"}).contains(kMirrorAnnotation))
    return {};
  const std::string name_space = StringAt(pod, {"metadata", "namespace"});
  std::map<std::string, std::string> generated;
  for (const Json& claim : At(pod, {"status", "resourceClaimStatuses"}))
    generated.emplace(StringAt(claim, {"name"}), StringAt(claim, {"resourceClaimName"}));
  for (const ReferenceField& field : kPodReferences) {
    if (field.target == RefTarget::kNoEdge) continue;
    VisitReferences(pod, field.path, [&](const Json& holder, std::string name) {
      if (field.target == RefTarget::kOfTemplate) name = generated[StringAt(holder, {"name"})];
      if (field.target == RefTarget::kOfVolume)
        name = StrCat(StringAt(pod, {"metadata", "name"}), "-", StringAt(holder, {"name"}));
      if (!name.empty()) edges.to.push_back(GraphVertex(field.resource, name_space, name));
    });
  }
  // Many variables often come from one Secret.
  std::ranges::sort(edges.to);
  edges.to.erase(std::unique(edges.to.begin(), edges.to.end()), edges.to.end());
  return edges;
}

GraphEdges EdgesOfVolume(const Json& volume) {
  const Json& claim = At(volume, {"spec", "claimRef"});
  if (claim.is_null()) return {};
  const std::string of_claim = StringAt(claim, {"namespace"});
  GraphEdges edges{{},
                   {GraphVertex("persistentvolumeclaims", of_claim, StringAt(claim, {"name"}))}};
  for (const ReferenceField& field : kVolumeReferences) {
    VisitReferences(volume, field.path, [&](const Json& holder, const std::string& name) {
      std::string name_space =
          StringAt(holder, {field.path.ends_with(".name") ? "namespace" : "secretNamespace"});
      if (name_space.empty() && field.target == RefTarget::kNamed) name_space = of_claim;
      edges.from.push_back(GraphVertex(field.resource, name_space, name));
    });
  }
  return edges;
}

}  // namespace

std::span<const ReferenceField> ReferenceFieldsOf(const Resource& resource) {
  if (resource.qualified() == "pods") return kPodReferences;
  if (resource.qualified() == "persistentvolumes") return kVolumeReferences;
  return {};
}

std::string FirstReferenceOf(const Json& pod) {
  bool found = false;
  for (const ReferenceField& field : kPodReferences) {
    if (field.path.starts_with("spec."))
      VisitReferences(pod, field.path, [&](const Json&, const std::string&) { found = true; });
    if (found)
      return StrCat(field.resource,
                    field.via.empty() ? "" : StrCat(" (via ", field.via, " volumes)"));
  }
  return {};
}

GraphEdges EdgesOf(const Resource& resource, const Json& object) {
  return resource.plural == "pods" ? EdgesOfPod(object) : EdgesOfVolume(object);
}

JsonProjection EdgeProjection(const Resource& resource) {
  JsonProjection projection(JsonProjection::Empty::kDrop);  // few variables refer to anything
  for (const ReferenceField& field : ReferenceFieldsOf(resource)) projection.Add(field.path);
  for (const char* path : {"metadata.annotations", "metadata.name", "metadata.namespace",
                           "spec.nodeName", "spec.volumes.name", "status.resourceClaimStatuses"})
    projection.Add(path);
  if (resource.plural != "pods") projection.Add("spec");
  return projection;
}

std::string GraphVertex(std::string_view resource, std::string_view name_space,
                        std::string_view name) {
  return StrCat(resource, "/", name_space, "/", name);
}

}  // namespace pintle::server::kube
