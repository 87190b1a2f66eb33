// Attributes: what somebody wants to do, as one decision sees it. A value; any thread.
//
// Those of a resource come from the request as it will be carried out (request.h), never from the
// text of its path, so that no spelling of a path is decided on as one thing and done as another.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/kube/meta/user.h"
#include "server/kube/request/request.h"

namespace pintle::server::kube {

// What a list, a watch or a deletecollection selects. Only webhooks need it parsed.
struct RequestSelectors {
  std::string fields{}, labels{};
  // Instead, from an access review.
  Json field_requirements{}, label_requirements{};
};
// Null if both are empty.
std::shared_ptr<const RequestSelectors> SelectorsOf(std::string_view fields,
                                                    std::string_view labels);

struct Attributes {
  UserPtr user;
  std::string verb;  // "get", "list", "deletecollection"; of a path: the method in lower case
  // Of a resource.
  std::string group{};
  std::string version{};
  std::string resource{};  // empty: a path
  std::string subresource{};
  std::string name_space{};
  std::string name{};
  std::string path{};  // of what is no resource: "/healthz"
  // It is about the resource named "", and no path: the API's own token audience is one.
  bool has_empty_resource = false;
  std::shared_ptr<const RequestSelectors> selectors{};
  // Whose share a call to a webhook takes, if not the user's.
  UserPtr asked_by{};

  bool is_path() const { return resource.empty() && !has_empty_resource; }
};

Attributes AttributesOf(const RequestInfo& info);
// Of kinds that another server has: "/apis/<group>/<version>/<rest>".
Attributes AttributesOfUnknown(UserPtr user, const net::HttpRequest& request,
                               std::string_view group, std::string_view version,
                               std::string_view rest);
Attributes AttributesOfPath(UserPtr user, std::string_view method, std::string_view path);

// "pods is forbidden: User "u" cannot list resource "pods" in API group "" in the namespace "x"".
StatusError ForbiddenTo(const Attributes& attributes, std::string_view reason);

}  // namespace pintle::server::kube
