// The fields by which pods and PersistentVolumes refer to objects that a kubelet needs.
// Source: kube-apiserver, plugin/pkg/auth/authorizer/node/graph.go and the visitors in pkg/api.
// Pure; any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/document/json_projection.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct ReferenceField {
  enum class Target {
    kNamed,           // the field has its name
    kNamedElsewhere,  // the same, but its namespace has no default
    kOfVolume,        // it is named after the pod and the volume
    kOfTemplate,      // the pod's status has its name
    kNoEdge,          // the reference gives a node no access
  };

  std::string_view resource;
  std::string_view path;  // dotted; it continues into every item of a list
  Target target = Target::kNamed;
  std::string_view via{};  // for messages
};

// Empty for all other kinds.
std::span<const ReferenceField> ReferenceFieldsOf(const Resource& resource);
// What the pod needs from the API, in upstream's words ("secrets"); empty: nothing.
std::string FirstReferenceOf(const Json& pod);

// Pods have edges from their node's name to what they use. Volumes have edges from their Secrets to
// their claim.
struct GraphEdges {
  std::vector<std::string> from, to;  // from each to each
};
GraphEdges EdgesOf(const Resource& resource, const Json& object);
// The parts of a stored object that EdgesOf reads.
JsonProjection EdgeProjection(const Resource& resource);
// "secrets/default/a".
std::string GraphVertex(std::string_view resource, std::string_view name_space,
                        std::string_view name);

}  // namespace pintle::server::kube
