// DefaultPolicy: the roles and bindings that every cluster has, made of a text:
//
//   view gathers view joins edit    a ClusterRole, made of those that join "view"; it joins "edit"
//   kube-system/reader              a Role
//   controller NAME                 the ClusterRole of a controller, bound to its account
//     read,create core pods         verbs, groups, resources
//     get core secrets a,b          and names
//     get /healthz,/livez           verbs and paths
//     events                        may tell events
//     to user:jane,account:x as Y   bound by Y, or by a binding of the role's name, to these;
//                                   accounts are kube-system's
//
// `read` is get, list and watch; `write` all that changes; `core` the group "". A comma at the end
// of a line continues it. Made once; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct PolicyObject {
  const Resource* row = nullptr;
  std::string name_space;
  Json object;  // with defaults
};
const std::vector<PolicyObject>& DefaultPolicy();
// Whether its role system:public-info-viewer shows the path to everybody.
bool IsPublicInfo(std::string_view path);

extern const std::string_view kDefaultPolicyText;  // default_policy_text.cc

}  // namespace pintle::server::kube
