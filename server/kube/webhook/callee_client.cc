#include "server/kube/webhook/callee_client.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "net/io/connect_failure.h"
#include "net/tls/memory_file.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/random.h"
#include "server/kube/request/media.h"
#include "server/kube/request/url_path.h"
#include "server/kube/storage/read_range.h"
#include "server/kube/storage/stored_form.h"
#include "server/kube/webhook/environment_proxy.h"
#include "server/kube/webhook/redirect.h"
#include "server/kube/webhook/webhook_token.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxTlsPolicies = 100;

// It is not the callee's fault, so no failure policy may ignore it.
absl::Status UnreadableService(const StatusError& error) {
  return absl::ResourceExhaustedError("cannot read its Service: " + error.message);
}

// One of the Service's ready endpoints, at random.
absl::Status ChooseEndpoint(const Json& service, const StoreView& view, net::HttpOrigin& origin) {
  static const Resource& slices = *FindResource("discovery.k8s.io", "v1", "endpointslices");
  const Json& ports = At(service, {"spec", "ports"});
  const auto port = std::find_if(ports.begin(), ports.end(), [&origin](const Json& each) {
    return IntAt(each, {"port"}) == origin.port;
  });
  std::vector<std::pair<std::string, int64_t>> ready;
  const auto add = [&](const Json& slice, const Json& target) {
    for (const Json& endpoint : At(slice, {"endpoints"})) {
      const Json& addresses = At(endpoint, {"addresses"});
      if (!addresses.empty() && At(endpoint, {"conditions", "ready"}) != false)
        ready.emplace_back(StringAt(addresses.front(), {}), IntAt(target, {"port"}));
    }
  };
  // Controllers name a slice after its Service, which saves reading the whole namespace.
  const kv::KeyRange all = CollectionRange(slices, StringAt(service, {"metadata", "namespace"}));
  const std::string stem = std::string(all.key) + Name(service);
  for (const kv::KeyRange& range : {kv::KeyRange{stem, stem + "."}, all}) {
    if (!ready.empty() || port == ports.end()) break;
    const Result<std::vector<Stored>> found = ReadRange(view, slices, range);
    if (!found.ok()) return UnreadableService(found.error());
    for (const Stored& each : *found) {
      const Json& slice = each.object;
      if (At(slice, {"metadata", "labels", "kubernetes.io/service-name"}) != Name(service))
        continue;
      for (const Json& target : At(slice, {"ports"})) {
        if (StringAt(target, {"name"}) == StringAt(*port, {"name"})) add(slice, target);
      }
    }
  }
  if (ready.empty())
    return absl::UnavailableError(
        StrCat("no endpoints available for service ", Quoted(Name(service))));
  const auto& [address, number] = ready[RandomBelow(ready.size())];
  origin.host = address;
  origin.port = static_cast<uint16_t>(number);
  return absl::OkStatus();
}

// As upstream: the Service's own address, or the name that it stands for.
absl::StatusOr<net::HttpOrigin> OriginOfService(const Callee& callee, bool routes_to_endpoints,
                                                const StoreView& view) {
  const std::string name = StrCat(callee.service_name, ".", callee.service_namespace, ".svc");
  const Result<std::optional<Stored>> found = ReadObject(
      view, *FindResource("", "v1", "services"), {callee.service_namespace, callee.service_name});
  if (!found.ok()) return UnreadableService(found.error());
  if (!found->has_value())
    return absl::NotFoundError(StrCat("service ", Quoted(callee.service_name), " not found"));
  const Json& service = (*found)->object;
  const bool is_external = StringAt(service, {"spec", "type"}) == "ExternalName";
  net::HttpOrigin origin{
      .host = StringAt(service, {"spec", is_external ? "externalName" : "clusterIP"}),
      .port = static_cast<uint16_t>(callee.service_port),
      .server_name = name,
      .max_body_bytes = CalleeClient::kMostAnswerBytes,
      .max_head_bytes = net::kMostHeadBytes};
  if (routes_to_endpoints && !is_external)
    PINTLE_RETURN_IF_ERROR(ChooseEndpoint(service, view, origin));
  if (origin.host.empty() || origin.host == "None")
    return absl::FailedPreconditionError(StrCat("service ", Quoted(name), " has no address"));
  return origin;
}

// As client-go: the path is cleaned, and the webhook is told how long it has.
absl::StatusOr<std::string> WebhookTarget(std::string_view written, absl::Duration timeout) {
  written = written.substr(0, written.find_first_of("?#"));
  const std::optional<std::string> path = CleanUrlPath(written);
  if (!path) return absl::InvalidArgumentError(StrCat("invalid URL escape in ", Quoted(written)));
  return StrCat(*path, "?timeout=", absl::ToInt64Seconds(absl::Ceil(timeout, absl::Seconds(1))),
                "s");
}

// Upstream goes by the first character, and ignores the Content-Type.
Json ParseReview(std::string_view body) {
  Json review = ParseBoundedJson(body);
  if (review.is_object() || Trim(body).starts_with('{')) return review;
  Result<Json> yaml = ParseYaml(body, nullptr);
  return yaml.ok() ? *std::move(yaml) : Json();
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
    return failed(absl::StatusCode::kUnavailable,
                  StrCat("HTTP status ", response->status,
                         response->status == 400 || response->status == 422
                             ? ": the server rejected our request"
                             : ""));
  Json answer = ParseReview(response->body);
  if (!answer.is_object())
    return failed(absl::StatusCode::kUnavailable, "the response is not a JSON object");
  return answer;
}

// As client-go's webhooks. A refused connection and a timeout of ours are not.
bool IsTransient(const absl::StatusOr<net::HttpClientResponse>& response) {
  if (!response.ok()) {
    const std::string why(response.status().message());
    return Contains(why, "connection closed") || Contains(why, "connection reset");
  }
  const int status = response->status;
  return status == 429 ||
         (status >= 500 && (status != 503 || response->headers.Has("retry-after")));
}

std::optional<absl::Duration> RetryAfterOf(const net::HttpClientResponse& response) {
  int64_t seconds = 0;
  if ((response.status != 429 && response.status < 500) ||
      !ParseInteger(response.headers.Get("retry-after"), seconds))
    return std::nullopt;
  return absl::Seconds(std::max<int64_t>(seconds, 0));
}

}  // namespace

// One call, with its redirects and the repetitions that the callee asks for, within one timeout.
class CalleeClient::Review : public std::enable_shared_from_this<Review> {
 public:
  struct Question {
    Callee callee;
    std::string body;
    absl::Duration timeout;
    std::string_view user_agent = kApiServerUserAgent;
    std::function<bool(size_t)> may_keep{};
  };

  static net::CancelRequest Start(CalleeClient& client, Question question,
                                  absl::StatusOr<Destination> to, net::Executor& executor,
                                  ReviewDone done) {
    const auto review =
        std::make_shared<Review>(client, std::move(question), executor, std::move(done));
    review->Send(std::move(to), review->question_.timeout);
    return [weak = std::weak_ptr(review)] {
      if (const std::shared_ptr<Review> self = weak.lock()) self->Cancel();
    };
  }

  Review(CalleeClient& client, Question question, net::Executor& executor, ReviewDone done)
      : client_(client),
        question_(std::move(question)),
        deadline_(base::MonotonicNow() + question_.timeout),
        executor_(executor.Share()),
        done_(std::move(done)) {}

 private:
  static constexpr int kMaxRedirects = 10, kMaxRepetitions = 10;

  void Cancel() {
    timer_.reset();
    cancel_();
  }

  void Send(absl::StatusOr<Destination> to, absl::Duration timeout) {
    if (!to.ok()) return done_({to.status()});
    to_ = *std::move(to);
    // A Location is taken as it is: servers redirect to add the slash that cleaning would remove.
    const absl::StatusOr<std::string> target =
        redirects_ == 0 ? WebhookTarget(to_.path, timeout) : to_.path.substr(0, to_.path.find('#'));
    if (!target.ok()) return done_({target.status()});
    net::HttpClientRequest request{.method = is_get_ ? "GET" : "POST",
                                   .target = *target,
                                   .body = is_get_ ? "" : question_.body,
                                   .timeout = timeout,
                                   .may_keep = question_.may_keep,
                                   .accepts_gzip = true};
    request.headers.Add("host", to_.authority);
    request.headers.Add("user-agent", std::string(question_.user_agent));
    if (!is_get_) request.headers.Add("content-type", "application/json");
    request.headers.Add("accept", "application/json, */*");
    const std::shared_ptr<WebhookToken>& source = question_.callee.token;
    if (const std::string token = source == nullptr ? "" : source->Current(); !token.empty())
      request.headers.Add("authorization", "Bearer " + token);
    cancel_ = net::SendPooled(
        *executor_, to_.origin, std::move(request),
        [self = shared_from_this(),
         url = UrlOf(*target)](const absl::StatusOr<net::HttpClientResponse>& response) {
          if (response.ok() ? self->Continues(*response) : self->Redials(response.status())) return;
          self->done_({AnswerOf(url, response), IsTransient(response),
                       response.ok() && response->status / 100 == 2});
        });
  }

  // Whether the response has led to another request.
  bool Continues(const net::HttpClientResponse& response) {
    const absl::Duration left = deadline_ - base::MonotonicNow();
    const std::string location(response.headers.Get("location"));
    if (IsRedirectStatus(response.status) && !location.empty()) {
      if (++redirects_ > kMaxRedirects || left <= absl::ZeroDuration()) return false;
      is_get_ = is_get_ || response.status < 307;  // only 307 and 308 repeat a POST
      Send(Redirect(location), left);
      return true;
    }
    const std::optional<absl::Duration> delay = RetryAfterOf(response);
    if (!delay || *delay >= left || ++repetitions_ > kMaxRepetitions) return false;
    SendAfter(*delay, left);
    return true;
  }

  // Whether the callee gets more time to start listening. It has not seen the request.
  bool Redials(const absl::Status& failure) {
    constexpr absl::Duration kInterval = absl::Milliseconds(5);
    const absl::Duration left = deadline_ - base::MonotonicNow();
    if (question_.callee.is_optional || question_.timeout - left >= client_.start_wait_ ||
        kInterval >= left || net::ConnectFailureOf(failure) != net::ConnectFailure::kRefused)
      return false;
    SendAfter(kInterval, left);
    return true;
  }

  void SendAfter(absl::Duration delay, absl::Duration left) {
    timer_ = executor_->After(
        delay, [self = shared_from_this(), rest = left - delay] { self->Send(self->to_, rest); });
  }

  absl::StatusOr<Destination> Redirect(const std::string& location) {
    Callee& callee = question_.callee;
    // A workload must not lead the call out of its proxy, into the control plane's network.
    if (callee.url.empty()) callee.proxy = client_.egress_.cluster;
    callee.url = UrlOf(to_.path);
    callee = Redirected(callee, location);
    absl::StatusOr<Destination> there = client_.ResolveUrl(callee, /*shows_certificate=*/false);
    if (there.ok() &&
        (there->authority == to_.authority || there->authority + ":443" == to_.authority))
      there->origin = to_.origin;  // a Service's
    return there;
  }

  std::string UrlOf(std::string_view target) const {
    return StrCat(to_.origin.tls == nullptr ? "http://" : "https://", to_.authority, target);
  }

  CalleeClient& client_;
  Question question_;
  const absl::Time deadline_;
  const std::shared_ptr<net::Executor> executor_;
  ReviewDone done_;
  Destination to_;
  net::CancelRequest cancel_ = [] {};
  std::unique_ptr<net::Executor::Timer> timer_;
  bool is_get_ = false;
  int redirects_ = 0, repetitions_ = 0;
};

absl::StatusOr<std::shared_ptr<net::TlsPolicy>> CalleeClient::PolicyFor(const Callee& callee,
                                                                        bool shows_certificate) {
  const std::string name =
      StrCat(callee.takes_any_certificate ? "any" : "", shows_certificate ? "/shown/" : "//",
             callee.client_cert_file, "/", callee.authorities);
  const base::MutexLock lock(mutex_);
  const auto known = policies_.find(name);
  if (known != policies_.end()) return known->second;
  net::TlsOptions options;
  options.http2 = false;
  options.verify_server = !callee.takes_any_certificate;
  options.client_cert_file = shows_certificate ? certificate_file_ : callee.client_cert_file;
  options.client_key_file = shows_certificate ? key_file_ : callee.client_key_file;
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
                                                                const StoreView& view) {
  if (is_isolated_)
    return absl::FailedPreconditionError("a read-only server calls no other server");
  if (!callee.url.empty()) return ResolveUrl(callee, shows_certificate);
  PINTLE_ASSIGN_OR_RETURN(net::HttpOrigin origin,
                          OriginOfService(callee, routes_to_endpoints_, view));
  PINTLE_ASSIGN_OR_RETURN(origin.tls, PolicyFor(callee, shows_certificate));
  // Also for the Service kubernetes, since the cluster's users can make it lead anywhere.
  origin.proxy = egress_.cluster;
  std::string authority = StrCat(origin.server_name, ":", callee.service_port);
  return Destination{std::move(origin), std::move(authority),
                     callee.service_path.empty() ? "/" : callee.service_path};
}

absl::StatusOr<CalleeClient::Destination> CalleeClient::ResolveUrl(const Callee& callee,
                                                                   bool shows_certificate) {
  const std::optional<HttpsUrl> url = HttpsUrl::Parse(callee.url, callee.allows_http);
  if (!url) return absl::InvalidArgumentError("not an https URL");
  net::HttpOrigin origin{.host = url->host,
                         .port = url->port,
                         .server_name = callee.server_name.empty() ? url->host : callee.server_name,
                         .max_body_bytes = kMostAnswerBytes,
                         .max_head_bytes = net::kMostHeadBytes};
  if (url->is_secure) {
    PINTLE_ASSIGN_OR_RETURN(origin.tls, PolicyFor(callee, shows_certificate));
    origin.proxy = ProxyFromEnvironment(url->host, url->port);
  }
  if (const net::HttpProxy& selected = callee.proxy.is_set() ? callee.proxy : egress_.control_plane;
      selected.is_set())
    origin.proxy = selected;
  std::string authority = Contains(url->host, ":") ? StrCat("[", url->host, "]") : url->host;
  if (url->port != 443) StrAppend(&authority, ":", int{url->port});
  return Destination{std::move(origin), std::move(authority), url->path};
}

void CalleeClient::Send(const Callee& callee, bool shows_certificate,
                        net::HttpClientRequest request, const StoreView& view,
                        net::Executor& executor, Answered done) {
  absl::StatusOr<Destination> to = Resolve(callee, shows_certificate, view);
  if (!to.ok()) return done(to.status());
  if (request.target.empty()) request.target = to->path;
  request.headers.Add("user-agent", kApiServerUserAgent);
  request.accepts_gzip = true;
  // An old connection would hide from an availability check that new ones fail.
  to->origin.keep_alive = false;
  net::SendPooled(executor, std::move(to->origin), std::move(request), std::move(done));
}

void CalleeClient::Ask(const Callee& callee, absl::Duration timeout, std::string question,
                       const StoreView& view, net::Executor& executor,
                       std::function<bool(size_t)> may_keep, Done done) {
  // Upstream's User-Agent, also for conversions.
  Review::Start(
      *this,
      {callee, std::move(question), timeout, "kube-apiserver-admission", std::move(may_keep)},
      Resolve(callee, /*shows_certificate=*/false, view), executor,
      [done = std::move(done)](ReviewResponse response) mutable {
        done(std::move(response.review));
      });
}

net::CancelRequest CalleeClient::Ask(const Callee& callee, absl::Duration timeout,
                                     const Json& question, net::Executor& executor,
                                     ReviewDone done) {
  return Review::Start(*this, {callee, Dump(question), timeout},
                       ResolveUrl(callee, /*shows_certificate=*/false), executor, std::move(done));
}

void CalleeClient::Post(const Callee& callee, absl::Duration timeout, std::string body,
                        net::Executor& executor,
                        absl::AnyInvocable<void(const absl::Status&)> done) {
  Review::Start(*this, {callee, std::move(body), timeout},
                ResolveUrl(callee, /*shows_certificate=*/false), executor,
                [done = std::move(done)](const ReviewResponse& response) mutable {
                  done(response.is_accepted ? absl::OkStatus() : response.review.status());
                });
}

}  // namespace pintle::server::kube
