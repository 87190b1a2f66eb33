#include "server/kube/kube_face.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "base/error_list.h"
#include "base/status_macros.h"
#include "net/io/guarded_executor.h"
#include "object/model/kinds/status_error.h"
#include "object/text.h"
#include "server/kube/admission/plugins/image_policy.h"
#include "server/kube/admission/static_manifests.h"
#include "server/kube/allocator/service_ranges.h"
#include "server/kube/audit/audit_webhook.h"
#include "server/kube/authentication/request_authenticator.h"
#include "server/kube/authorization/authorizer_chain.h"
#include "server/kube/authorization/default_policy.h"
#include "server/kube/controlplane/control_plane.h"
#include "server/kube/controlplane/face_addresses.h"
#include "server/kube/filters.h"
#include "server/kube/handlers/filters/large_body.h"
#include "server/kube/handlers/filters/resolve.h"
#include "server/kube/meta_pages.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/request/runtime_config.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/encryption/encryption.h"

namespace pintle::server::kube {
namespace {

absl::StatusOr<ServiceAddresses> AddressesOf(const KubeOptions& options) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<IpPrefix> ranges,
                          ParseServiceRanges(options.service_cluster_ip_range));
  const std::optional<PortRange> ports = PortRange::Parse(options.service_node_port_range);
  if (!ports)
    return absl::InvalidArgumentError(StrCat("service-node-port-range '",
                                             options.service_node_port_range,
                                             "' is not a port range like 30000-32767"));
  return ServiceAddresses{std::move(ranges), *ports};
}

absl::StatusOr<AdmissionPlugins> PluginsOf(const KubeOptions& options) {
  return AdmissionPlugins::Create(options.enabled_admission_plugins,
                                  options.disabled_admission_plugins,
                                  options.authorization == Authorization::kRbac, options.admission);
}

}  // namespace

class KubeFace::Impl final : public net::HttpHandler {
 public:
  Impl(std::unique_ptr<Store> store, const KubeOptions& options, ServiceAddresses addresses,
       std::vector<const Resource*> served, AdmissionPlugins admission, NodeClients nodes)
      : store_(std::move(store)),
        face_{
            *store_,
            options,
            std::move(addresses),
            BuiltInSchema(),
            SharedLeases(*store_),
            CustomKinds(*store_, std::move(served)),
            admission,
            WebhookSet(*store_, "mutatingwebhookconfigurations"),
            WebhookSet(*store_, "validatingwebhookconfigurations"),
            CalleeClient(options.proxy_client_cert_file, options.proxy_client_key_file,
                         options.routes_to_endpoints, options.egress, options.webhook_start_wait),
            PolicySet(*store_, "mutatingadmissionpolicies", "mutatingadmissionpolicybindings"),
            PolicySet(*store_, "validatingadmissionpolicies", "validatingadmissionpolicybindings"),
            RemoteApis(*store_),
            std::move(nodes),
            std::make_shared<IndexSet>(*store_, options.index_bytes),
            std::make_shared<ApiMetrics>(options.activity)} {
    face_.control_plane = &control_plane_;
    face_.pages = &pages_;
    if (options.is_read_only) face_.callees.Isolate();
  }

  FaceContext& face() { return face_; }

  // KubeFace::local_copy.
  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override {
    Receive(face_, std::move(request), std::move(exchange), Origin::kOutageView);
  }

  // `authenticator`: instead of the one that the options ask for; may be null.
  absl::Status SetUpAccess(std::unique_ptr<Authenticator> authenticator) {
    const AuthenticationOptions& options = face_.options.authentication;
    PINTLE_ASSIGN_OR_RETURN(
        face_.tokens,
        ServiceAccountTokens::Create(options.service_accounts, face_.store, face_.options.now));
    if (face_.options.authorization == Authorization::kRbac) {
      auto chain = std::make_unique<AuthorizerChain>(face_.options.authorizers, face_.store,
                                                     *face_.indexes, face_.options.monotonic_now);
      chain_ = chain.get();
      face_.authorizer = std::move(chain);
    }
    if (face_.admission.Has(AdmissionPlugin::kImagePolicyWebhook))
      face_.image_policy = std::make_shared<ImagePolicy>(*face_.admission.config().image_policy,
                                                         face_.options.monotonic_now);
    face_.authenticator = std::move(authenticator);
    if (face_.authenticator != nullptr || !options.enabled) return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(
        face_.authenticator,
        RequestAuthenticator::Create(options, *face_.tokens, face_.store, face_.options.now));
    return absl::OkStatus();
  }

  void DropQueuedRequests() {
    face_.flow.DropWaiting();
    face_.address_lock.DropWaiting();
    for (FairSemaphore& lock : face_.quota_locks) lock.DropWaiting();
    face_.indexes->DropWaiters();
    if (face_.options.encryption != nullptr) face_.options.encryption->kms().Stop();
  }

  void ConfigureListener(net::ServerOptions& options) {
    options.answer_large_body = [this](const net::HttpRequest& request, uint64_t /*bytes*/) {
      RecordLargeBody(request);
      return AnswerToLargeBody();
    };
    options.streams_body = [this](const net::HttpRequest& head) {
      bool is_relayed = false;
      net::InvokeGuarded("routing a request's body",
                         [&] { is_relayed = IsBodyRelayed(face_, head); });
      return is_relayed;
    };
    options.account = face_.flow.AccountOf(User::Anonymous());
    if (face_.authenticator == nullptr) return;
    options.find_account = [this](const net::HttpRequest& head, net::Executor& executor,
                                  auto done) {
      if (!store_->serves_objects()) return;
      // No exchange exists yet, whose end would cancel a webhook's call. So these have one share.
      net::HttpRequest upload = head;
      upload.peer = "uploads";
      face_.authenticator->Authenticate(upload, executor,
                                        [this, done](const Result<UserPtr>& user) {
                                          if (user.ok() && *user != nullptr)
                                            done(face_.flow.AccountOf(**user));
                                        });
    };
  }

  void KeepUp(net::Executor& executor) {
    background_ = &executor;
    face_.indexes->SetHome(executor);
    if (!face_.options.is_read_only) control_plane_.Start(executor);
    if (face_.authenticator != nullptr) face_.authenticator->KeepUp(executor);
  }

  absl::Status ReloadAuthentication(const AuthenticationOptions& options) {
    const AuthenticationOptions& own = face_.options.authentication;
    if (face_.authenticator == nullptr || options.anonymous != own.anonymous ||
        options.anonymous_paths != own.anonymous_paths)
      return absl::InvalidArgumentError("anonymous access cannot change without a restart");
    return face_.authenticator->ReplaceIssuers(options.oidc);
  }

  absl::Status ReloadAuthorizers(const std::vector<AuthorizerOptions>& authorizers) {
    if (chain_ == nullptr) return absl::InvalidArgumentError("authorization is off");
    return chain_->Replace(authorizers);
  }

 private:
  void RecordLargeBody(const net::HttpRequest& request) {
    net::HttpRequest head{request.method, request.path, request.query,  request.headers,
                          /*body=*/{},    request.peer, request.secure, request.certificate};
    net::Executor* const executor = background_;
    const auto exchange = executor == nullptr ? nullptr : DetachedExchange(face_, *executor, head);
    if (exchange == nullptr) {
      if (face_.options.audit != nullptr) ++face_.options.audit->lost_events;
      return;
    }
    exchange->executor().Post([this, head = std::move(head), exchange]() mutable {
      Receive(face_, std::move(head), exchange, Origin::kLargeBody);
    });
  }

  std::atomic<net::Executor*> background_ = nullptr;
  const std::unique_ptr<Store> store_;
  FaceContext face_;
  AuthorizerChain* chain_ = nullptr;  // face_.authorizer
  ControlPlane control_plane_{face_, [this] { pages_.DropOutdated(); }};
  MetaPages pages_{face_};
};

absl::StatusOr<std::unique_ptr<KubeFace>> KubeFace::Create(replica::LocalMember& member,
                                                           KubeOptions options) {
  return Create(member, std::move(options), nullptr);
}

absl::StatusOr<std::unique_ptr<KubeFace>> KubeFace::Create(
    replica::LocalMember& member, KubeOptions options,
    std::unique_ptr<Authenticator> authenticator) {
  auto store = std::make_unique<Store>(member, options.encryption, options.is_implied,
                                       options.derived_cache_bytes);
  PINTLE_ASSIGN_OR_RETURN(ServiceAddresses addresses, AddressesOf(options));
  if (options.bookmark_interval <= absl::ZeroDuration() ||
      options.default_watch_timeout <= absl::ZeroDuration())
    return absl::InvalidArgumentError("bookmark interval and watch timeout must be positive");
  // History is kept for one compaction interval. A quiet watch can resume only from a bookmark
  // that is younger than that.
  if (const absl::Duration kept = options.compaction.interval; kept > absl::ZeroDuration())
    options.bookmark_interval =
        std::min(options.bookmark_interval, std::max(kept / 2, absl::Seconds(5)));
  PINTLE_ASSIGN_OR_RETURN(const AdmissionPlugins admission, PluginsOf(options));
  PINTLE_ASSIGN_OR_RETURN(std::vector<const Resource*> served,
                          ServedResources(options.runtime_config));
  PINTLE_ASSIGN_OR_RETURN(NodeClients nodes,
                          NodeClients::Create(options.kubelet, options.egress.cluster));
  options.flow.knows_users = authenticator != nullptr || options.authentication.enabled;
  auto impl = std::make_unique<Impl>(std::move(store), std::move(options), std::move(addresses),
                                     std::move(served), admission, std::move(nodes));
  PINTLE_RETURN_IF_ERROR(impl->SetUpAccess(std::move(authenticator)));
  std::unique_ptr<KubeFace> face(new KubeFace(std::move(impl)));
  for (const auto& [plugin, directory] : admission.config().manifest_directories)
    PINTLE_RETURN_IF_ERROR(face->ReloadManifests(plugin));
  return face;
}

absl::Status KubeFace::Check(const KubeOptions& options) {
  absl::Status errors = AddressesOf(options).status();
  base::AddErrors(errors, PluginsOf(options).status());
  base::AddErrors(errors, ServedResources(options.runtime_config).status());
  for (const auto& [plugin, directory] : options.admission.manifest_directories)
    base::AddErrors(errors, StaticManifests::Read(plugin, directory).status());
  base::AddErrors(errors, NodeClients::Create(options.kubelet).status());
  return errors;
}

KubeFace::KubeFace(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
KubeFace::~KubeFace() = default;

void KubeFace::Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) {
  Receive(impl_->face(), std::move(request), std::move(exchange), Origin::kClient);
}

net::HttpHandler& KubeFace::local_copy() { return *impl_; }

void KubeFace::KeepUp(net::Executor& executor) { impl_->KeepUp(executor); }

absl::Status KubeFace::ReloadAuthentication(const AuthenticationOptions& options) {
  return impl_->ReloadAuthentication(options);
}

absl::Status KubeFace::ReloadAuthorizers(const std::vector<AuthorizerOptions>& authorizers) {
  return impl_->ReloadAuthorizers(authorizers);
}

absl::Status KubeFace::ReloadManifests(const std::string& plugin) {
  FaceContext& face = impl_->face();
  PINTLE_ASSIGN_OR_RETURN(
      const StaticManifests manifests,
      StaticManifests::Read(plugin, face.admission.config().manifest_directories.at(plugin)));
  const bool mutating = plugin.starts_with("Mutating");
  if (plugin.ends_with("Webhook")) {
    (mutating ? face.mutating_webhooks : face.validating_webhooks).SetStatic(manifests);
  } else {
    (mutating ? face.mutating_policies : face.validating_policies).SetStatic(manifests);
  }
  return absl::OkStatus();
}

void KubeFace::FlushAudit(absl::Duration timeout) {
  if (const auto& webhook = impl_->face().options.audit_webhook) webhook->Flush(timeout);
}

void KubeFace::Publish(PublishedCas cas) { impl_->face().control_plane->Publish(std::move(cas)); }

void KubeFace::BeginStop() {
  impl_->face().is_stopping = true;
  impl_->face().control_plane->RunSoon();
}

bool KubeFace::IsInService() const { return IsAnnounced(impl_->face()); }

bool KubeFace::HasRequestsInFlight() const { return impl_->face().metrics->HasRequestsInFlight(); }

bool KubeFace::HasWritesInFlight() const { return impl_->face().metrics->HasWritesInFlight(); }

const EgressSelector& KubeFace::egress() const { return impl_->face().options.egress; }

const activity::ResponseTotals& KubeFace::response_totals() const {
  return impl_->face().metrics->totals();
}

void KubeFace::DropQueuedRequests() { impl_->DropQueuedRequests(); }

uint64_t KubeFace::unreadable_guard_rejections() const {
  return impl_->face().unreadable_guard_rejections;
}

void KubeFace::Preload() {
  BuiltInSchema();
  DefaultPolicy();
}

void KubeFace::ConfigureListener(net::ServerOptions& options) { impl_->ConfigureListener(options); }

net::LargeBodyAnswer KubeFace::AnswerToLargeBody() {
  const StatusError error = TooLargeBody(net::kMostHttpBodyBytes);
  return {error.code, std::string(kJsonType), Dump(error.ToJson())};
}

}  // namespace pintle::server::kube
