#include "server/kube/admission/webhook/callee_client.h"

#include <utility>

#include "base/status_macros.h"
#include "net/tls/memory_file.h"
#include "object/path.h"
#include "object/text.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/request/url_path.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxTlsPolicies = 100;

struct CalledPlace {
  HttpsUrl url;
  std::string server_name;  // that the certificate must be for
};

absl::StatusOr<CalledPlace> PlaceOfUrl(const std::string& text) {
  const std::optional<HttpsUrl> url = HttpsUrl::Parse(text);
  if (!url) return absl::InvalidArgumentError("not an https URL");
  return CalledPlace{*url, url->host};
}

// As upstream: the Service's own address, or the name that it stands for.
absl::StatusOr<CalledPlace> PlaceOfService(const Callee& callee, const kv::ReadView& view) {
  const std::string name = StrCat(callee.service_name, ".", callee.service_namespace, ".svc");
  const Result<std::optional<Stored>> found = ReadObject(
      view, *FindResource("", "v1", "services"), {callee.service_namespace, callee.service_name});
  if (!found.ok() || !found->has_value())
    return absl::NotFoundError(StrCat("service ", Quoted(callee.service_name), " not found"));
  const Json& service = (*found)->object;
  CalledPlace place{.server_name = name};
  place.url.port = static_cast<uint16_t>(callee.service_port);
  if (!callee.service_path.empty()) place.url.path = callee.service_path;
  place.url.host = StringAt(service, {"spec", "type"}) == "ExternalName"
                       ? StringAt(service, {"spec", "externalName"})
                       : StringAt(service, {"spec", "clusterIP"});
  if (place.url.host.empty() || place.url.host == "None")
    return absl::FailedPreconditionError(StrCat("service ", Quoted(name), " has no address"));
  return place;
}

std::string AuthorityOf(const CalledPlace& place, bool is_service) {
  const std::string& name = place.server_name;
  std::string host = Contains(name, ":") ? StrCat("[", name, "]") : name;
  if (!is_service && place.url.port == 443) return host;
  return StrCat(host, ":", int{place.url.port});
}

// As client-go: the path is cleaned, and the webhook is told how long it has.
absl::StatusOr<std::string> WebhookTarget(std::string_view written, absl::Duration timeout) {
  written = written.substr(0, written.find_first_of("?#"));
  const std::optional<std::string> path = CleanUrlPath(written);
  if (!path) return absl::InvalidArgumentError(StrCat("invalid URL escape in ", Quoted(written)));
  return StrCat(*path, "?timeout=", absl::ToInt64Seconds(absl::Ceil(timeout, absl::Seconds(1))),
                "s");
}

absl::StatusOr<Json> AnswerOf(const std::string& url,
                              const absl::StatusOr<net::HttpClientResponse>& response) {
  const auto failed = [&url](absl::StatusCode code, std::string_view why) {
    return absl::Status(code, StrCat("Post ", Quoted(url), ": ", why));
  };
  const absl::Status& status = response.status();
  if (absl::IsDeadlineExceeded(status)) return failed(status.code(), "context deadline exceeded");
  if (!status.ok()) return failed(status.code(), std::string(status.message()));
  if (response->status > 206)  // the range that client-go takes for success
    return failed(absl::StatusCode::kUnavailable, StrCat("HTTP status ", response->status));
  Json answer = ParseBoundedJson(response->body);
  if (!answer.is_object())
    return failed(absl::StatusCode::kUnavailable, "the response is not a JSON object");
  return answer;
}

}  // namespace

absl::StatusOr<std::shared_ptr<net::TlsPolicy>> CalleeClient::PolicyFor(const Callee& callee,
                                                                        bool shows_certificate) {
  const std::string name = StrCat(callee.takes_any_certificate ? "any" : "",
                                  shows_certificate ? "/shown/" : "//", callee.authorities);
  const std::lock_guard lock(mutex_);
  const auto known = policies_.find(name);
  if (known != policies_.end()) return known->second;
  net::TlsOptions options;
  options.http2 = false;
  options.verify_server = !callee.takes_any_certificate;
  if (shows_certificate) {
    options.client_cert_file = certificate_file_;
    options.client_key_file = key_file_;
  }
  std::shared_ptr<net::MemoryFile> bundle;
  if (!callee.authorities.empty()) {
    bundle = net::MemoryFile::Of(callee.authorities);
    if (bundle == nullptr) return absl::ResourceExhaustedError("out of memory");
    options.trusted_ca_file = bundle->path();
  }
  // The policy owns the bundle: it rereads that path, which another bundle could take over.
  PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<net::TlsPolicy> policy,
                          net::TlsPolicy::Create(std::move(options), [bundle](auto, auto) {}));
  if (policies_.size() == kMaxTlsPolicies) policies_.clear();
  return policies_.emplace(name, std::move(policy)).first->second;
}

absl::StatusOr<CalleeClient::Destination> CalleeClient::Resolve(const Callee& callee,
                                                                bool shows_certificate,
                                                                const kv::ReadView& view) {
  const bool is_service = callee.url.empty();
  PINTLE_ASSIGN_OR_RETURN(const CalledPlace place,
                          is_service ? PlaceOfService(callee, view) : PlaceOfUrl(callee.url));
  PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<net::TlsPolicy> policy,
                          PolicyFor(callee, shows_certificate));
  return Destination{.origin = {.host = place.url.host,
                                .port = place.url.port,
                                .tls = std::move(policy),
                                .server_name = place.server_name,
                                .max_body_bytes = kMostAnswerBytes},
                     .authority = AuthorityOf(place, is_service),
                     .path = place.url.path};
}

void CalleeClient::Send(const Callee& callee, bool shows_certificate,
                        net::HttpClientRequest request, const kv::ReadView& view,
                        net::Executor& executor, Answered done) {
  absl::StatusOr<Destination> to = Resolve(callee, shows_certificate, view);
  if (!to.ok()) return done(to.status());
  if (request.target.empty()) request.target = to->path;
  // An old connection would hide from an availability check that new ones fail.
  to->origin.keep_alive = false;
  net::SendPooled(executor, std::move(to->origin), std::move(request), std::move(done));
}

void CalleeClient::Ask(const Callee& callee, absl::Duration timeout, const Json& question,
                       const kv::ReadView& view, net::Executor& executor, Done done) {
  absl::StatusOr<Destination> to = Resolve(callee, /*shows_certificate=*/false, view);
  if (!to.ok()) return done(to.status());
  const absl::StatusOr<std::string> target = WebhookTarget(to->path, timeout);
  if (!target.ok()) return done(target.status());
  net::HttpClientRequest request{
      .method = "POST", .target = *target, .body = Dump(question), .timeout = timeout};
  request.headers.Add("host", to->authority);
  request.headers.Add("content-type", "application/json");
  request.headers.Add("accept", "application/json");
  net::SendPooled(executor, std::move(to->origin), std::move(request),
                  [url = StrCat("https://", to->authority, *target), done = std::move(done)](
                      const absl::StatusOr<net::HttpClientResponse>& response) mutable {
                    done(AnswerOf(url, response));
                  });
}

}  // namespace pintle::server::kube
