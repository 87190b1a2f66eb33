// RequestInfo: who asks what of which resource. It is computed once per request; authorization,
// admission, the write and the audit log all read this value.
//
// Purpose: Kubernetes' rules for paths and query parameters, as pure functions from text to values.
// Threads: any.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/http/http.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/user.h"
#include "server/kube/request/registry.h"
#include "server/kube/request/write_options.h"

namespace pintle::server::kube {

// kNone: OPTIONS through a proxy, which only the verb "*" allows.
enum class Verb {
  kGet,
  kList,
  kWatch,
  kCreate,
  kUpdate,
  kPatch,
  kDelete,
  kDeleteCollection,
  kNone
};
std::string_view VerbName(Verb verb);  // "get", "deletecollection"

// Query parameters, decoded, in the order sent.
class QueryParameters {
 public:
  // Malformed escapes drop the parameter, as Go's url.Query does.
  static QueryParameters Parse(std::string_view query);

  std::string_view Get(std::string_view name) const;  // first of that name, or empty
  bool Has(std::string_view name) const;
  std::vector<std::string> All(std::string_view name) const;
  // Go's conversion: present and neither "false" nor "0".
  bool Flag(std::string_view name) const;
  // Absent or empty: nullopt. 400 with strconv's words when it is no integer.
  Result<std::optional<int64_t>> Integer(std::string_view name) const;

 private:
  std::vector<std::pair<std::string, std::string>> values_;
};

struct RequestInfo {
  Verb verb = Verb::kGet;
  const Resource* resource = nullptr;        // never null once parsed; the registry's
  const Subresource* subresource = nullptr;  // null: the resource itself
  std::string name_space;                    // empty: cluster scope, or all namespaces
  std::string name;                          // empty: the collection
  std::string proxy_path;                    // what follows ".../proxy", still percent-encoded
  QueryParameters query;
  UserPtr user;          // null: the server itself
  WriteOptions options;  // of a write, once it is authorized

  SubresourceHandler handler() const {
    return subresource == nullptr ? resource->handler : subresource->handler;
  }
  UpdateScope scope() const {
    return subresource == nullptr ? UpdateScope::kMain : subresource->scope;
  }
  std::string_view subresource_name() const {
    return subresource == nullptr ? std::string_view() : std::string_view(subresource->name);
  }
};

// A path below /api/v1 or /apis/<group>/<version>; `resource_path` is what follows it, without the
// leading slash. Refusals: 404 for what does not exist, 405 for a verb that the row does not list,
// 400 for escapes.
Result<RequestInfo> ParseResourceRequest(const Registry& registry, std::string_view group,
                                         std::string_view version, std::string_view resource_path,
                                         const net::HttpRequest& request);

}  // namespace pintle::server::kube
