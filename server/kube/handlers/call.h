// Call: one request of the façade while it is being answered, and what all calls share.
//
// Owner: whoever continues the work holds the shared_ptr. Thread: the exchange's.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/record/value_cache.h"
#include "net/http/http.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/policy/policy_set.h"
#include "server/kube/admission/webhook/webhook_set.h"
#include "server/kube/allocator/address_repair.h"
#include "server/kube/allocator/service_addresses.h"
#include "server/kube/apiextensions/converted_objects.h"
#include "server/kube/apiextensions/custom_kinds.h"
#include "server/kube/authentication/authenticator.h"
#include "server/kube/authentication/service_account_tokens.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/flowcontrol/flow_controller.h"
#include "server/kube/handlers/node_clients.h"
#include "server/kube/handlers/options.h"
#include "server/kube/handlers/remote_apis.h"
#include "server/kube/handlers/unreconciled.h"
#include "server/kube/openapi/schema.h"
#include "server/kube/request/media.h"
#include "server/kube/request/request.h"
#include "server/kube/response/reply.h"
#include "server/kube/response/shared_events.h"
#include "server/kube/storage/shared_leases.h"
#include "server/kube/storage/stored_form.h"
#include "server/kube/webhook/callee_client.h"
#include "server/replica/local_member.h"

namespace pintle::server::kube {

class ApiMetrics;
class ImagePolicy;
class IndexSet;
class MeasuredExchange;

struct Call;
using CallPtr = std::shared_ptr<Call>;

// The steps before a request's handler, for repeating them (recheck.h).
class RequestFilters {
 public:
  virtual ~RequestFilters() = default;
  // Authenticates and authorizes. Calls `next`, or responds with the error.
  virtual void Reauthorize(const CallPtr& call, absl::AnyInvocable<void()> next) = 0;
  // Resolves the resource again, and serves the request as a new Call.
  virtual void Restart(const CallPtr& call) = 0;
};

struct FaceContext {
  replica::LocalMember& member;
  RequestFilters& filters;
  const KubeOptions options;
  const ServiceAddresses addresses;
  const Schema& schema;
  SharedLeases leases;
  CustomKinds kinds;
  AdmissionPlugins admission;
  WebhookSet webhooks;
  CalleeClient callees;
  PolicySet policies;
  RemoteApis apis;
  const NodeClients nodes;
  const std::shared_ptr<IndexSet> indexes;
  const std::shared_ptr<ApiMetrics> metrics;
  AddressRepair address_repair{member, addresses, options.now};
  UpstreamControllers upstream_controllers{};
  SharedEvents events{};
  kv::ValueCache messages{options.message_cache_bytes};  // object_messages.h
  ConvertedObjects converted{messages};
  FlowController flow{member, options.flow};
  // Writes that change the same keys would only break each other's guards. Held only while a write
  // waits for the store.
  FairSemaphore address_lock{};
  std::array<FairSemaphore, 64> quota_locks{};  // by the hash of the namespace
  std::unique_ptr<ServiceAccountTokens> tokens{};
  std::shared_ptr<ImagePolicy> image_policy{};  // null: the plugin is off
  const absl::Time started = options.now();
  std::atomic<bool> is_stopping{false};  // it still serves, but is not ready
  std::atomic<uint64_t> unreadable_guard_rejections{0};
  std::atomic<int64_t> unreadable_guard_logged_at{0};  // Unix seconds
  // Null, both: everybody may do everything (access.h).
  std::unique_ptr<Authenticator> authenticator{};
  std::unique_ptr<Authorizer> authorizer{};
};

// When a request's authentication began, and whether the member was in step then.
struct AuthorizationTime {
  absl::Time at;
  bool in_step = false;
};

struct Call {
  FaceContext& face;
  RegistryPtr registry;  // keeps the resource of `info`
  net::HttpRequest request;
  RequestInfo info;
  ResponseForm form;
  Reply reply;
  AuthorizationTime authorized{};
  int restarts = 0;
  TicketPtr ticket{};
  std::shared_ptr<AuditRecord> audit{};  // null: nobody wants to know
  std::shared_ptr<MeasuredExchange> measured{};
  std::shared_ptr<void> presence{};  // UpstreamControllers::NoteWatch

  const Resource& resource() const { return *info.resource; }
  absl::Time now() const { return face.options.now(); }
};

// --- Reads. Each answers the exchange exactly once, now or later. Writes: write/pipeline.h.
void HandleGet(CallPtr call);    // reads.cc
void HandleList(CallPtr call);   // list.cc
void HandleMade(CallPtr call);   // made_objects.cc: get and list
void HandleWatch(CallPtr call);  // watch_stream.cc

// A view for reading, on the call's thread: the newest local one, or one confirmed by a quorum.
// Reads that were confirmed together each wait for room of their own (net/io/room.h).
using ViewPtr = std::shared_ptr<const kv::ReadView>;
using UseView = absl::AnyInvocable<void(absl::StatusOr<ViewPtr>)>;
void WithView(const CallPtr& call, bool newest_local, UseView use);  // reads.cc

// The object that the call names, as it is now.
void WithObject(const CallPtr& call, absl::AnyInvocable<void(Result<Json>)> use);  // reads.cc

// Sends one object in the form that was asked for.
void SendObject(const Call& call, int http_status, Json object);

}  // namespace pintle::server::kube
