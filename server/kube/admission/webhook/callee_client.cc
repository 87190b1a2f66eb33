#include "server/kube/admission/webhook/callee_client.h"

#include <utility>

#include "base/status_macros.h"
#include "server/kube/meta/text.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostTrusts = 100;

struct CalledPlace {
  HttpsUrl url;
  std::string server_name;  // that the certificate must be for
};

absl::StatusOr<CalledPlace> PlaceOfUrl(const std::string& text) {
  const std::optional<HttpsUrl> url = HttpsUrl::Parse(text);
  if (!url) return absl::InvalidArgumentError("no https URL");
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

// Keeps client and request until the answer is there, and a little longer: they are not destroyed
// by their own callback.
struct CalledQuestion {
  std::unique_ptr<net::HttpClient> client;
  std::unique_ptr<net::HttpClient::Handle> request;
  CalleeClient::Answered done;
};

absl::StatusOr<Json> AnswerOf(const absl::StatusOr<net::HttpClientResponse>& response) {
  if (!response.ok()) return response.status();
  if (response->status != 200)
    return absl::UnavailableError(StrCat("it answered with the status ", response->status));
  Json answer = ParseBoundedJson(response->body);
  if (!answer.is_object()) return absl::UnavailableError("its answer is no JSON object");
  return answer;
}

}  // namespace

absl::StatusOr<std::shared_ptr<net::TlsPolicy>> CalleeClient::PolicyFor(const Callee& callee,
                                                                        bool shows_certificate) {
  const std::string name = StrCat(callee.takes_any_certificate ? "any" : "",
                                  shows_certificate ? "/shown/" : "//", callee.authorities);
  const std::lock_guard lock(mutex_);
  const auto known = trusts_.find(name);
  if (known != trusts_.end()) return known->second.policy;
  Trust trust;
  net::TlsOptions options;
  options.http2 = false;
  options.verify_server = !callee.takes_any_certificate;
  if (shows_certificate) {
    options.client_cert_file = certificate_file_;
    options.client_key_file = key_file_;
  }
  if (!callee.authorities.empty()) {
    trust.file = net::MemoryFile::Of(callee.authorities);
    if (trust.file == nullptr) return absl::ResourceExhaustedError("out of memory");
    options.trusted_ca_file = trust.file->path();
  }
  PINTLE_ASSIGN_OR_RETURN(trust.policy,
                          net::TlsPolicy::Create(std::move(options), [](auto, auto) {}));
  if (trusts_.size() == kMostTrusts) trusts_.clear();
  return trusts_.emplace(name, std::move(trust)).first->second.policy;
}

absl::StatusOr<CalleeClient::Reached> CalleeClient::Reach(const Callee& callee,
                                                          absl::Duration timeout,
                                                          bool shows_certificate,
                                                          const kv::ReadView& view,
                                                          net::Executor& executor) {
  PINTLE_ASSIGN_OR_RETURN(const CalledPlace place, callee.url.empty() ? PlaceOfService(callee, view)
                                                                      : PlaceOfUrl(callee.url));
  PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<net::TlsPolicy> policy,
                          PolicyFor(callee, shows_certificate));
  return Reached{
      std::make_unique<net::HttpClient>(executor, place.url.host, place.url.port,
                                        net::HttpClientOptions{.connect_timeout = timeout,
                                                               .max_body_bytes = kMostAnswerBytes,
                                                               .max_connections = 1,
                                                               .tls = std::move(policy),
                                                               .server_name = place.server_name}),
      place.url.path};
}

void CalleeClient::Send(const Callee& callee, bool shows_certificate,
                        net::HttpClientRequest request, const kv::ReadView& view,
                        net::Executor& executor, Answered done) {
  absl::StatusOr<Reached> reached =
      Reach(callee, request.timeout, shows_certificate, view, executor);
  if (!reached.ok()) return done(reached.status());
  if (request.target.empty()) request.target = reached->path;
  auto asked = std::make_shared<CalledQuestion>();
  asked->done = std::move(done);
  asked->client = std::move(reached->client);
  asked->request = asked->client->Send(
      std::move(request),
      [asked, &executor](const absl::StatusOr<net::HttpClientResponse>& response) {
        executor.Post([asked] {
          asked->request.reset();
          asked->client.reset();
        });
        asked->done(response);
      });
}

void CalleeClient::Ask(const Callee& callee, absl::Duration timeout, const Json& question,
                       const kv::ReadView& view, net::Executor& executor, Done done) {
  net::HttpClientRequest request{.method = "POST", .body = Dump(question), .timeout = timeout};
  request.headers.Add("content-type", "application/json");
  request.headers.Add("accept", "application/json");
  Send(callee, /*shows_certificate=*/false, std::move(request), view, executor,
       [done = std::move(done)](const absl::StatusOr<net::HttpClientResponse>& response) mutable {
         done(AnswerOf(response));
       });
}

}  // namespace pintle::server::kube
