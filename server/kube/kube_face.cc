#include "server/kube/kube_face.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "object/text.h"
#include "server/kube/admission/image_policy.h"
#include "server/kube/allocator/service_ranges.h"
#include "server/kube/authentication/request_authenticator.h"
#include "server/kube/authorization/authorizer_chain.h"
#include "server/kube/authorization/default_policy.h"
#include "server/kube/authorization/node_authorizer.h"
#include "server/kube/controlplane/availability.h"
#include "server/kube/controlplane/bootstrap.h"
#include "server/kube/controlplane/crd_keeper.h"
#include "server/kube/controlplane/quota_keeper.h"
#include "server/kube/handlers/access.h"
#include "server/kube/handlers/aggregation/proxy.h"
#include "server/kube/handlers/call.h"
#include "server/kube/handlers/filters/flow_control.h"
#include "server/kube/handlers/filters/impersonation.h"
#include "server/kube/handlers/filters/offload.h"
#include "server/kube/handlers/recheck.h"
#include "server/kube/health_pages.h"
#include "server/kube/meta/random.h"
#include "server/kube/meta/status_error.h"
#include "server/kube/meta_pages.h"
#include "server/kube/metrics/measured_exchange.h"
#include "server/kube/request/runtime_config.h"
#include "server/kube/request/websocket.h"
#include "server/kube/routes.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/status_pages.h"
#include "server/kube/storage/encryption/open_member.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxAuditIdBytes = 256;
constexpr int kMaxRestarts = 20;  // of one request, because its CRD has changed

// "/api/v1/pods" → {"", "v1", "pods"}; "/apis/apps/v1/deployments/x" → {"apps", "v1", …}.
struct ApiPath {
  std::string_view group, version, rest;
};

bool SplitApiPath(std::string_view path, ApiPath& api) {
  if (path.starts_with("/apis/")) {
    path.remove_prefix(6);
    const size_t slash = path.find('/');
    if (slash == std::string_view::npos) return false;
    api.group = path.substr(0, slash);
    path.remove_prefix(slash + 1);
  } else if (path.starts_with("/api/")) {
    path.remove_prefix(5);
  } else {
    return false;
  }
  const size_t slash = path.find('/');
  if (slash == std::string_view::npos || (api.group.empty() && path.substr(0, slash) != "v1"))
    return false;
  api.version = path.substr(0, slash);
  api.rest = path.substr(slash + 1);
  return !api.rest.empty();
}

bool IsHealthPath(std::string_view path) {
  const std::string_view page = path.substr(0, path.find('/', 1));
  return page == "/livez" || page == "/readyz" || page == "/healthz" || page == "/version";
}

// Whether a CRD or an APIService could make the path exist.
bool MayBeAdded(std::string_view path) {
  return path.starts_with("/apis/") || path.starts_with("/openapi/v3/apis/");
}

absl::StatusOr<ServiceAddresses> AddressesOf(const KubeOptions& options,
                                             const replica::LocalMember* member) {
  constexpr uint32_t kLevelWithoutBitmap = 4;
  PINTLE_ASSIGN_OR_RETURN(std::vector<IpPrefix> ranges,
                          ParseServiceRanges(options.service_cluster_ip_range));
  const std::optional<PortRange> ports = PortRange::Parse(options.service_node_port_range);
  if (!ports)
    return absl::InvalidArgumentError(StrCat("service-node-port-range '",
                                             options.service_node_port_range,
                                             "' is not a port range like 30000-32767"));
  return ServiceAddresses{std::move(ranges), *ports,
                          [member] { return member->feature_level() < kLevelWithoutBitmap; }};
}

absl::StatusOr<AdmissionPlugins> PluginsOf(const KubeOptions& options) {
  return AdmissionPlugins::Create(options.enabled_admission_plugins,
                                  options.disabled_admission_plugins,
                                  options.authorization == Authorization::kRbac, options.admission);
}

}  // namespace

class KubeFace::Impl final : public RequestFilters, public net::HttpHandler {
 public:
  Impl(replica::LocalMember& member, const KubeOptions& options, ServiceAddresses addresses,
       std::vector<const Resource*> served, AdmissionPlugins admission, NodeClients nodes)
      : open_member_(options.encryption == nullptr ? nullptr
                                                   : MakeOpenMember(member, options.encryption)),
        member_(open_member_ == nullptr ? member : *open_member_),
        face_{member_,
              *this,
              options,
              std::move(addresses),
              BuiltInSchema(),
              SharedLeases(member_),
              CustomKinds(member_, std::move(served)),
              admission,
              WebhookSet(member_),
              CalleeClient(options.proxy_client_cert_file, options.proxy_client_key_file,
                           options.routes_to_endpoints),
              PolicySet(member_),
              RemoteApis(member_),
              std::move(nodes),
              std::make_shared<IndexSet>(member_, options.index_bytes),
              std::make_shared<ApiMetrics>()},
        bootstrap_(face_),
        quotas_(member_, face_.kinds),
        crds_(member_, face_.kinds),
        availability_(face_),
        pages_(face_) {}

  void Receive(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange,
               bool local_copy) {
    auto asked = std::make_shared<Asked>();
    asked->reply.encoding = EncodingOfPages(request);
    asked->measured =
        std::make_shared<MeasuredExchange>(std::move(exchange), face_.metrics, request);
    asked->reply.exchange = asked->measured;
    if (face_.options.audit != nullptr) BeginAudit(request, *asked);
    asked->request = std::move(request);
    if (!HoldBody(*asked)) return asked->reply.SendError(Overloaded());
    const std::optional<replica::Access> access = AccessOf(asked->request.path, local_copy);
    if (!access || member_.Serves(*access)) return Authenticate(asked);
    member_.WhenServing(*access, [this, asked = std::move(asked)](absl::Status status) mutable {
      AuthenticateOnOwnThread(std::move(asked), std::move(status));
    });
  }

  // KubeFace::local_copy.
  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override {
    Receive(std::move(request), std::move(exchange), /*local_copy=*/true);
  }

  void Reauthorize(const CallPtr& call, absl::AnyInvocable<void()> next) override {
    // Either step may call a webhook.
    next = [pause = call->ticket->BeginPause(), then = std::move(next)]() mutable {
      pause.reset();
      then();
    };
    call->authorized = Now();
    Identify(face_, call->request, call->reply,
             [this, call, next = std::move(next)](UserPtr requester) mutable {
               auto authorize = [this, call, next = std::move(next)](UserPtr user) mutable {
                 Attributes wanted = AttributesOf(call->info);
                 wanted.user = std::move(user);
                 Authorize(face_, std::move(wanted), call->reply, std::move(next));
               };
               if (!HasImpersonationHeaders(call->request)) return authorize(std::move(requester));
               Attributes asked = AttributesOf(call->info);
               asked.user = std::move(requester);
               Impersonate(face_, call->request, std::move(asked), call->reply,
                           std::move(authorize));
             });
  }

  void Restart(const CallPtr& old) override {
    Reply reply = old->reply;
    reply.warnings.clear();
    if (old->restarts == kMaxRestarts)
      return reply.SendError(TooManyRequests("The CustomResourceDefinition keeps changing."));
    RegistryPtr registry = face_.kinds.registry();
    ApiPath path;
    SplitApiPath(old->request.path, path);
    Result<RequestInfo> info =
        ParseResourceRequest(*registry, path.group, path.version, path.rest, old->request);
    if (!info.ok()) return reply.SendError(info.error());
    info->user = old->info.user;
    const CallPtr call =
        MakeCall(std::move(registry), old->request, *std::move(info), old->form, std::move(reply));
    call->restarts = old->restarts + 1;
    call->ticket = old->ticket;
    call->audit = old->audit;
    call->measured = old->measured;
    Reauthorize(call, [call] { Dispatch(call); });
  }

  // `authenticator`: instead of the one that the options ask for; may be null.
  absl::Status SetUpAccess(std::unique_ptr<Authenticator> authenticator) {
    const AuthenticationOptions& options = face_.options.authentication;
    PINTLE_ASSIGN_OR_RETURN(
        face_.tokens,
        ServiceAccountTokens::Create(options.service_accounts, face_.member, face_.options.now));
    if (face_.options.authorization == Authorization::kRbac) {
      auto chain = std::make_unique<AuthorizerChain>(face_.options.authorizers, face_.member,
                                                     *face_.indexes, face_.options.now);
      chain_ = chain.get();
      face_.authorizer = std::move(chain);
    }
    if (face_.admission.Has(AdmissionPlugin::kImagePolicyWebhook))
      face_.image_policy =
          std::make_shared<ImagePolicy>(*face_.admission.config().image_policy, face_.options.now);
    face_.authenticator = std::move(authenticator);
    if (face_.authenticator != nullptr || !options.enabled) return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(
        face_.authenticator,
        RequestAuthenticator::Create(options, *face_.tokens, face_.member, face_.options.now));
    return absl::OkStatus();
  }

  void DropQueuedRequests() {
    face_.flow.DropWaiting();
    face_.address_lock.DropWaiting();
    for (FairSemaphore& lock : face_.quota_locks) lock.DropWaiting();
    face_.indexes->DropWaiters();
  }

  void ConfigureListener(net::ServerOptions& options) {
    options.account = face_.flow.AccountOf(User::Anonymous());
    if (face_.authenticator == nullptr) return;
    options.find_account = [this](const net::HttpRequest& head, net::Executor& executor,
                                  auto done) {
      if (!member_.Serves(replica::Access::kObjects)) return;
      face_.authenticator->Authenticate(head, executor, [this, done](const Result<UserPtr>& user) {
        if (user.ok() && *user != nullptr) done(face_.flow.AccountOf(**user));
      });
    };
  }

  void KeepUp(net::Executor& executor) {
    bootstrap_.KeepUp(executor);
    if (face_.authenticator != nullptr) face_.authenticator->KeepUp(executor);
    if (face_.admission.Has(AdmissionPlugin::kResourceQuota)) quotas_.Start(executor);
    crds_.Start(executor);
    availability_.KeepUp(executor);
    face_.indexes->KeepUp(executor);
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

  void Publish(PublishedCas cas) { bootstrap_.Publish(std::move(cas)); }

  void BeginStop() {
    face_.is_stopping = true;
    bootstrap_.LookSoon();
  }

  const ResponseTotals& response_totals() const { return face_.metrics->totals(); }
  uint64_t unreadable_guard_rejections() const { return face_.unreadable_guard_rejections; }

 private:
  // A request until it is a Call, or a page.
  struct Asked {
    net::HttpRequest request;
    Reply reply;
    std::shared_ptr<MeasuredExchange> measured;
    std::shared_ptr<AuditRecord> audit;  // null: nobody wants to know
    bool confirmed = false;              // it has waited for a linearizable read
    AuthorizationTime authorized;
    net::Charge body;  // to the connection, until there is a ticket
    TicketPtr ticket;
  };
  using AskedPtr = std::shared_ptr<Asked>;

  // Authentication may have to wait.
  static bool HoldBody(Asked& asked) {
    if (asked.request.body.size() <= net::Room::kSmallAnswerBytes) return true;
    asked.body.MoveTo(asked.reply.exchange->account());
    return asked.body.TryAdd(asked.request.body.capacity());
  }

  // False: it has been rejected.
  bool Admit(const Attributes& wanted, Asked& asked) {
    asked.body.Set(0);
    if (asked.audit != nullptr) asked.audit->wanted = wanted;
    if (asked.ticket == nullptr)
      asked.ticket = AdmitRequest(face_, wanted, asked.request, asked.reply, asked.measured);
    if (face_.flow.TakeChange() && bootstrap_.done()) bootstrap_.LookSoon();
    return asked.ticket != nullptr;
  }

  // Admits and authorizes a request that does not become a Call, and gives it a seat.
  void AskAndSeat(Attributes wanted, const AskedPtr& asked, absl::AnyInvocable<void()> next) {
    if (!Admit(wanted, *asked)) return;
    Ask(std::move(wanted), *asked, asked->reply, [this, asked, next = std::move(next)]() mutable {
      TakeSeat(face_, *asked->ticket, asked->reply, asked->measured, std::move(next));
    });
  }

  // nullopt: served in every state.
  std::optional<replica::Access> AccessOf(std::string_view path, bool local_copy) const {
    using enum replica::Access;
    if (path.starts_with("/api")) return local_copy ? kLocalCopy : kObjects;
    if (IsHealthPath(path)) return std::nullopt;
    if (!local_copy && path != "/metrics") return kObjects;
    if (face_.authorizer == nullptr) return std::nullopt;
    return kStatus;
  }

  AuthorizationTime Now() const { return {face_.options.now(), member_.in_step()}; }

  // From a callback of the member's.
  void AuthenticateOnOwnThread(AskedPtr asked, absl::Status status) {
    net::Executor& executor = asked->reply.exchange->executor();
    executor.Post([this, asked = std::move(asked), status = std::move(status)] {
      if (!status.ok()) return asked->reply.SendError(FromMember(status, /*was_write=*/false));
      Authenticate(asked);
    });
  }

  // Controllers take a 404 as proof that an object is gone, but this member may just not have the
  // CRD yet. True: the request starts again after a linearizable read.
  bool ConfirmNotFound(const AskedPtr& asked) {
    if (!MayBeAdded(asked->request.path) || std::exchange(asked->confirmed, true)) return false;
    member_.LinearizableRead([this, asked = asked](const auto& view) mutable {
      AuthenticateOnOwnThread(std::move(asked), view.status());
    });
    return true;
  }

  void Authenticate(const AskedPtr& asked) {
    asked->authorized = Now();
    Identify(face_, asked->request, asked->reply, [this, asked](UserPtr requester) {
      if (asked->audit != nullptr) {
        asked->audit->user = requester;
        NoteReceived(*asked->audit, *face_.options.audit);
      }
      if (!asked->confirmed && requester->name != User::Anonymous().name)
        asked->reply.exchange->AssignConnection(face_.flow.AccountOf(*requester));
      if (const auto& shown = asked->request.certificate; shown != nullptr && !asked->confirmed)
        face_.metrics->RecordClientCertificate(shown->not_after - asked->authorized.at);
      if (!HasImpersonationHeaders(asked->request)) return HandleFor(std::move(requester), asked);
      Impersonate(face_, asked->request, AttributesOfRequest(requester, asked->request),
                  asked->reply, [this, asked, requester](UserPtr user) {
                    if (asked->audit != nullptr && user != requester)
                      asked->audit->impersonated = user;
                    HandleFor(std::move(user), asked);
                  });
    });
  }

  // As HandleFor will see them.
  Attributes AttributesOfRequest(UserPtr user, const net::HttpRequest& request) {
    ApiPath path;
    if (!SplitApiPath(request.path, path))
      return AttributesOfPath(std::move(user), request.method, request.path);
    const RegistryPtr registry = face_.kinds.registry();
    Result<RequestInfo> info =
        ParseResourceRequest(*registry, path.group, path.version, path.rest, request);
    if (!info.ok() || face_.apis.Find(request.path) != nullptr)
      return AttributesOfUnknown(std::move(user), request, path.group, path.version, path.rest);
    info->user = std::move(user);
    return AttributesOf(*info);
  }

  void BeginAudit(const net::HttpRequest& request, Asked& asked) {
    asked.audit = std::make_shared<AuditRecord>();
    AuditRecord& record = *asked.audit;
    record.id = request.headers.Get("audit-id").substr(0, kMaxAuditIdBytes);
    if (record.id.empty()) record.id = RandomUid();
    record.uri = request.query.empty() ? request.path : StrCat(request.path, "?", request.query);
    record.user_agent = request.headers.Get("user-agent");
    record.source = request.peer;
    record.received = face_.options.now();
    record.policy = face_.options.audit_policy.get();
    if (record.policy != nullptr) {
      record.wanted = AttributesOfRequest(nullptr, request);
      record.forwarded_for = ForwardedFor(request.headers);
    }
    asked.reply.exchange = Audited(std::move(asked.reply.exchange), asked.audit,
                                   face_.options.audit, face_.options.now);
  }

  // Nobody is refused before the rights are there that every cluster gives.
  void Ask(Attributes wanted, const Asked& asked, const Reply& reply,
           absl::AnyInvocable<void()> next) {
    const bool is_sure = face_.authorizer == nullptr || bootstrap_.done() ||
                         face_.authorizer->Authorize(wanted).allowed;
    if (is_sure) return Authorize(face_, std::move(wanted), reply, std::move(next), asked.audit);
    bootstrap_.Ensure(reply.exchange, [this, wanted = std::move(wanted), reply, audit = asked.audit,
                                       next = std::move(next)](const Result<Done>&) mutable {
      Authorize(face_, std::move(wanted), reply, std::move(next), std::move(audit));
    });
  }

  void HandleFor(UserPtr user, const AskedPtr& asked) {
    if (IsCrossSiteWebSocket(asked->request, face_.authenticator != nullptr))
      return asked->reply.SendError(
          {.code = 403,
           .reason = "Forbidden",
           .message = "WebSocket connections are only accepted from local origins"});
    ApiPath path;
    const bool is_resource = SplitApiPath(asked->request.path, path);
    if (const std::shared_ptr<const RemoteApi> api = face_.apis.Find(asked->request.path)) {
      Attributes wanted =
          is_resource
              ? AttributesOfUnknown(user, asked->request, path.group, path.version, path.rest)
              : AttributesOfPath(user, asked->request.method, asked->request.path);
      const bool streams = IsLongRunning(wanted);
      return AskAndSeat(
          std::move(wanted), asked, [this, asked, api, streams, user = std::move(user)] {
            if (streams) asked->ticket->Leave();
            availability_.EnsureKnown(
                api, asked->reply.exchange->executor(),
                [this, asked, api, user, pause = asked->ticket->BeginPause()] {
                  PassOn(face_, *api, *user, asked->request, asked->reply, asked->ticket);
                });
          });
    }
    if (is_resource) return HandleResource(path, std::move(user), asked);
    Attributes wanted =
        AttributesOfPath(std::move(user), asked->request.method, asked->request.path);
    AskAndSeat(std::move(wanted), asked, [this, asked] {
      if (HandleHealthPage(face_, bootstrap_, asked->request, asked->reply, *asked->measured) ||
          HandleStatusPage(face_, asked->request, asked->reply))
        return;
      if (pages_.Handle(asked->request, asked->reply, asked->ticket) || ConfirmNotFound(asked))
        return;
      asked->reply.SendError(UnknownResource());
    });
  }

  void HandleResource(const ApiPath& path, UserPtr user, const AskedPtr& asked) {
    RegistryPtr registry = face_.kinds.registry();
    const Reply& reply = asked->reply;
    Result<RequestInfo> info =
        ParseResourceRequest(*registry, path.group, path.version, path.rest, asked->request);
    if (!info.ok()) return Refuse(path, std::move(user), asked, info.error());
    Result<ResponseForm> form = NegotiateForm(asked->request, *info);
    if (!form.ok()) return reply.SendError(form.error());
    info->user = std::move(user);
    Attributes wanted = AttributesOf(*info);
    asked->reply.encoding = form->encoding;
    if (!Admit(wanted, *asked)) return;
    if (asked->audit != nullptr) asked->audit->relayed = IsRelayed(info->handler());
    const CallPtr call = MakeCall(std::move(registry), std::move(asked->request), *std::move(info),
                                  *std::move(form), reply);
    call->authorized = asked->authorized;
    call->audit = asked->audit;
    call->measured = asked->measured;
    call->ticket = asked->ticket;
    const auto serve = [this, call] {
      call->measured->Label(call->request, call->info);
      TakeSeat(face_, *call->ticket, call->reply, call->measured, [this, call] { Serve(call); });
    };
    if (!NeedsPodIndex(wanted)) return Ask(std::move(wanted), *asked, call->reply, serve);
    AfterPodIndex(face_, reply.exchange->executor(),
                  [this, wanted, asked, call, serve] { Ask(wanted, *asked, call->reply, serve); });
  }

  // A request for what does not exist, or cannot be done, is authorized like any other first.
  void Refuse(const ApiPath& path, UserPtr user, const AskedPtr& asked, StatusError error) {
    if (error.code == 404 && ConfirmNotFound(asked)) return;
    Attributes wanted =
        AttributesOfUnknown(std::move(user), asked->request, path.group, path.version, path.rest);
    AskAndSeat(std::move(wanted), asked,
               [asked, error = std::move(error)] { asked->reply.SendError(error); });
  }

  CallPtr MakeCall(RegistryPtr registry, net::HttpRequest request, RequestInfo info,
                   ResponseForm form, Reply reply) {
    auto call = std::make_shared<Call>(Call{face_, std::move(registry), std::move(request),
                                            std::move(info), std::move(form), std::move(reply)});
    call->reply.pretty = call->form.pretty;
    call->reply.encoding = call->form.encoding;
    if (!call->resource().deprecation.empty())
      call->reply.warnings.push_back(call->resource().deprecation);
    return call;
  }

  void Serve(const CallPtr& call) {
    bootstrap_.NoteApiUse();
    if (bootstrap_.done() || !member_.Serves(replica::Access::kObjects)) return Run(call);
    // Until the namespaces are there each request makes them; when that fails, so will the request.
    bootstrap_.Ensure(call->reply.exchange, [this, call](const Result<Done>&) { Run(call); });
  }

  void Run(const CallPtr& call) {
    const WriteCost cost = CostOfWrite(*call);
    call->ticket->ReserveDocuments(
        call->reply.exchange->executor(), cost.text_bytes,
        [this, call, cost](const Result<Done>& reserved) {
          if (!reserved.ok()) return call->reply.SendError(reserved.error());
          if (call->measured->is_terminated()) return;
          AfterWait(call, [this, call, cost] { cost.is_heavy ? Offload(call) : Dispatch(call); });
        });
  }

  void Offload(const CallPtr& call) {
    const std::vector<net::Executor*>& workers = face_.options.workers;
    if (workers.empty()) return Dispatch(call);
    std::shared_ptr<net::HttpExchange>& exchange = call->reply.exchange;
    exchange = OffloadExchange(std::move(exchange), *workers[next_worker_++ % workers.size()],
                               StrCat(call->request.method, " ", call->request.path));
    exchange->executor().Post([call] { Dispatch(call); });
  }

  const std::unique_ptr<replica::LocalMember> open_member_;  // null: nothing is encrypted
  replica::LocalMember& member_;                             // with plain values
  FaceContext face_;
  AuthorizerChain* chain_ = nullptr;  // face_.authorizer
  Bootstrap bootstrap_;
  QuotaKeeper quotas_;
  CrdKeeper crds_;
  Availability availability_;
  MetaPages pages_;
  std::atomic<size_t> next_worker_ = 0;
};

absl::StatusOr<std::unique_ptr<KubeFace>> KubeFace::Create(replica::LocalMember& member,
                                                           KubeOptions options) {
  return Create(member, std::move(options), nullptr);
}

absl::StatusOr<std::unique_ptr<KubeFace>> KubeFace::Create(
    replica::LocalMember& member, KubeOptions options,
    std::unique_ptr<Authenticator> authenticator) {
  PINTLE_ASSIGN_OR_RETURN(ServiceAddresses addresses, AddressesOf(options, &member));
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
  PINTLE_ASSIGN_OR_RETURN(NodeClients nodes, NodeClients::Create(options.kubelet));
  options.flow.knows_users = authenticator != nullptr || options.authentication.enabled;
  auto impl = std::make_unique<Impl>(member, std::move(options), std::move(addresses),
                                     std::move(served), admission, std::move(nodes));
  PINTLE_RETURN_IF_ERROR(impl->SetUpAccess(std::move(authenticator)));
  return std::unique_ptr<KubeFace>(new KubeFace(std::move(impl)));
}

absl::Status KubeFace::Check(const KubeOptions& options) {
  PINTLE_RETURN_IF_ERROR(AddressesOf(options, nullptr).status());
  PINTLE_RETURN_IF_ERROR(PluginsOf(options).status());
  PINTLE_RETURN_IF_ERROR(ServedResources(options.runtime_config).status());
  return NodeClients::Create(options.kubelet).status();
}

KubeFace::KubeFace(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
KubeFace::~KubeFace() = default;

void KubeFace::Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) {
  impl_->Receive(std::move(request), std::move(exchange), /*local_copy=*/false);
}

net::HttpHandler& KubeFace::local_copy() { return *impl_; }

void KubeFace::KeepUp(net::Executor& executor) { impl_->KeepUp(executor); }

absl::Status KubeFace::ReloadAuthentication(const AuthenticationOptions& options) {
  return impl_->ReloadAuthentication(options);
}

absl::Status KubeFace::ReloadAuthorizers(const std::vector<AuthorizerOptions>& authorizers) {
  return impl_->ReloadAuthorizers(authorizers);
}

void KubeFace::Publish(PublishedCas cas) { impl_->Publish(std::move(cas)); }

void KubeFace::BeginStop() { impl_->BeginStop(); }

const ResponseTotals& KubeFace::response_totals() const { return impl_->response_totals(); }

void KubeFace::DropQueuedRequests() { impl_->DropQueuedRequests(); }

uint64_t KubeFace::unreadable_guard_rejections() const {
  return impl_->unreadable_guard_rejections();
}

void KubeFace::Preload() {
  BuiltInSchema();
  DefaultPolicy();
}

void KubeFace::ConfigureListener(net::ServerOptions& options) {
  options.answer_large_body = [](const net::HttpRequest&, uint64_t) { return AnswerToLargeBody(); };
  impl_->ConfigureListener(options);
}

net::LargeBodyAnswer KubeFace::AnswerToLargeBody() {
  const StatusError error = TooLargeBody(net::kMostHttpBodyBytes);
  return {error.code, std::string(kJsonType), Dump(error.ToJson())};
}

}  // namespace pintle::server::kube
