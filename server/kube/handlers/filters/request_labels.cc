#include "server/kube/handlers/filters/request_labels.h"

#include <algorithm>
#include <string>
#include <vector>

#include "object/text.h"
#include "server/kube/request/discovery.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kServerComponent = "apiserver";

std::string_view ScopeLabel(const Attributes& request, bool has_name) {
  if (request.is_path()) return "";
  if (has_name || request.verb == "create") return "resource";
  return request.name_space.empty() ? "cluster" : "namespace";
}

std::string_view VerbLabel(const Call& call, std::string_view scope) {
  if (call.has_resource() && IsRelayed(call.info.handler())) return "CONNECT";
  const std::string_view method = call.request.method;
  if (method == "GET" || method == "HEAD") {
    // Upstream also labels the read of one object by this parameter, which that read ignores.
    if (call.attributes.verb == "watch" || call.info.query.Flag("watch")) return "WATCH";
    return scope.empty() || scope == "resource" ? "GET" : "LIST";
  }
  if (method == "PATCH")
    return call.request.headers.Get("content-type") == "application/apply-patch+yaml" ? "APPLY"
                                                                                      : "PATCH";
  return method == "POST" || method == "PUT" || method == "DELETE" ? method : "other";
}

std::string_view DryRunLabel(std::string_view query) {
  if (!Contains(query, "dryRun")) return "";
  const std::vector<std::string> values = QueryParameters::Parse(query).All("dryRun");
  if (values.empty()) return "";
  return std::ranges::count(values, "All") == std::ssize(values) ? "All" : "invalid";
}

// A selector that names one object narrows the scope, except on the route of a built-in resource.
void LabelResource(const Call& call, RequestLabels& labels) {
  const RequestInfo& info = call.info;
  const Resource& resource = call.resource();
  const auto values = [&](bool has_name) {
    const std::string_view scope = ScopeLabel(call.attributes, has_name);
    return LabelValues({kServerComponent, resource.group, resource.version, resource.plural,
                        info.subresource_name(), scope, VerbLabel(call, scope)});
  };
  const bool is_built_in = resource.crd == nullptr, has_name = !call.attributes.name.empty();
  const bool is_route_wider = is_built_in && has_name && info.name.empty();
  labels.target = RequestLabels::Target::kResource;
  labels.of_route = values(has_name && !is_route_wider);
  if (is_route_wider) labels.of_request = values(true);
  // Upstream measures what its routes for get and list send, and the latter also serves watches.
  labels.has_size =
      info.verb == Verb::kWatch
          ? is_built_in && info.query.Flag("watch")
          : (info.verb == Verb::kGet || info.verb == Verb::kList) && !IsRelayed(info.handler());
  labels.is_mutating = info.verb != Verb::kGet && info.verb != Verb::kList;
}

// The pages that have series upstream. Their names are the label "subresource".
struct PageLabels {
  std::string_view component, name;
};

PageLabels LabelsOfPage(const Call& call) {
  const std::string_view path = call.attributes.path;
  if (path == "/readyz" || path == "/livez" || path == "/healthz") return {"", path};
  if (path == "/openapi/v3") return {"", "openapi/v3"};
  if (path.starts_with("/openapi/v3/")) return {"", "openapi/v3/"};
  if ((path == "/api" || path == "/apis") && AggregatedVersion(call.request.headers.Get("accept")))
    return {kServerComponent, path.substr(1)};
  return {};
}

}  // namespace

RequestLabels LabelsOf(const Call& call) {
  using enum RequestLabels::Target;
  RequestLabels labels{.dry_run = DryRunLabel(call.request.query)};
  labels.has_service_level = labels.dry_run.empty() && call.attributes.verb != "watch";
  if (call.has_resource()) {
    LabelResource(call, labels);
    return labels;
  }
  const std::string_view scope = ScopeLabel(call.attributes, !call.attributes.name.empty());
  const std::string_view verb = VerbLabel(call, scope);
  if (const auto& api = call.remote; api != nullptr) {
    labels.target = api->is_available ? kAggregatedApi : kUnavailableApi;
    labels.of_route =
        LabelValues({kServerComponent, api->group, api->version, "", "", scope, verb});
    labels.is_mutating = verb != "GET" && verb != "LIST";
    return labels;
  }
  labels.of_route = LabelValues({kServerComponent, "", "", "", "", scope, verb});
  if (const PageLabels page = LabelsOfPage(call); !page.name.empty()) {
    labels.target = kPage;
    labels.of_request = std::move(labels.of_route);
    labels.of_route = LabelValues({page.component, "", "", "", page.name, "", verb});
    labels.has_size = true;
  } else if (call.request.path.starts_with("/api")) {
    labels.target = kDiscovery;
  }
  return labels;
}

}  // namespace pintle::server::kube
