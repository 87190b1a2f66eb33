#include "client/controllers/framework/discovery.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace pintle::client::controllers {
namespace {

struct Discovered {
  std::vector<ApiResource> resources;
  std::vector<std::string> failures;  // "metrics.k8s.io/v1beta1: stale GroupVersion discovery"
};

ApiRequest DiscoveryRequest(std::string path) {
  ApiRequest request;
  request.path = std::move(path);
  request.accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
  return request;
}

// Versions are listed by preference. CRDs of one group need not share any version.
void ReadGroup(const Json& group, Discovered& out) {
  std::set<std::string_view> seen;
  for (const Json& version : Array(group, "versions")) {
    ResourceType type{.group = std::string(Name(group)),
                      .version = std::string(Str(version, "version"))};
    if (Str(version, "freshness") == "Stale") {
      out.failures.push_back(type.ApiVersion() + ": stale GroupVersion discovery");
      continue;
    }
    for (const Json& entry : Array(version, "resources")) {
      type.resource = Str(entry, "resource");
      type.kind = Str(entry, "responseKind.kind");
      type.namespaced = Str(entry, "scope") == "Namespaced";
      if (type.kind.empty() || !seen.insert(Str(entry, "resource")).second) continue;
      ApiResource& resource = out.resources.emplace_back(ApiResource{.type = type});
      for (const Json& verb : Array(entry, "verbs")) {
        if (verb.is_string()) resource.verbs.push_back(verb.get<std::string>());
      }
    }
  }
}

void ReadGroups(const char* path, const ApiReply& reply, Discovered& out) {
  if (Str(reply.body, "kind") != "APIGroupDiscoveryList") {
    out.failures.push_back(absl::StrCat(
        path, ": ",
        reply.ok() ? "the server does not support aggregated discovery" : reply.message));
  }
  for (const Json& group : Array(reply.body, "items")) ReadGroup(group, out);
}

}  // namespace

bool MayHide(const std::string& failure, const ResourceType& type) {
  return absl::StrContains(failure, " /api") || absl::StrContains(failure, " " + type.group + "/");
}

void Discover(KubeClient& client, DiscoveryDone done) {
  client.Send(DiscoveryRequest("/api"), [&client, done = std::move(done)](ApiReply core) {
    client.Send(DiscoveryRequest("/apis"), [done, core = std::move(core)](const ApiReply& groups) {
      Discovered found;
      ReadGroups("/api", core, found);
      ReadGroups("/apis", groups, found);
      std::sort(found.failures.begin(), found.failures.end());
      const std::string failures = absl::StrJoin(found.failures, ", ");
      done(failures.empty() ? ""
                            : "unable to retrieve the complete list of server APIs: " + failures,
           std::move(found.resources));
    });
  });
}

}  // namespace pintle::client::controllers
