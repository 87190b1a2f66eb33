// Call: one request, from its first byte to its last. The filters (server/kube/filters.cc) fill it
// in, in the order of its fields, and a handler responds.
//
// Owner: whoever continues the work holds the shared_ptr. Thread: its executor's. It waits with
// Await (await.h).
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/http/http.h"
#include "server/kube/handlers/face_context.h"
#include "server/kube/meta/needs.h"
#include "server/kube/request/media.h"
#include "server/kube/request/request.h"
#include "server/kube/response/reply.h"

namespace pintle::server::kube {

class CompressingExchange;
class MeasuredExchange;

// When a request got its last verdicts, and whether the member was in step when it asked for them.
struct Verdicts {
  // About what replication takes anyway. Most requests are quicker, and are checked only once.
  static constexpr absl::Duration kLifetime = absl::Milliseconds(100);

  bool Holds(absl::Time verdict, absl::Time now) const {
    return in_step && now - verdict < kLifetime;
  }

  absl::Time authenticated, authorized;  // monotonic
  bool in_step = false;
};

enum class Origin {
  kClient,
  kOutageView,  // KubeFace::local_copy
  kLargeBody,   // only its head, for the audit log (filters/large_body.h)
};

// What is checked again after a wait.
enum class Rechecks {
  kEverything,     // its CRD, its credentials and its permission
  kAuthorization,  // it has begun to delete, perhaps its own credentials
  kNothing,        // it has had its effect, and the client must learn that
};

struct Call {
  FaceContext& face;
  net::HttpRequest request;
  Origin origin = Origin::kClient;
  Reply reply{};
  std::shared_ptr<MeasuredExchange> measured{};
  std::shared_ptr<CompressingExchange> compressing{};  // null: the client does not accept gzip
  std::shared_ptr<AuditRecord> audit{};                // null: there is no audit log
  std::shared_ptr<net::Charge> body_charge{};          // to the connection, until there is a ticket

  // What it is for: a resource, another server's API, what does not exist, or else a page.
  RegistryPtr registry{};  // keeps the resource of `info`; null once a watch has begun
  std::shared_ptr<const Resource> watched_resource{};  // which this then keeps, if it is custom
  RequestInfo info{};
  std::shared_ptr<const RemoteApi> remote{};
  std::optional<StatusError> refusal{};  // sent once it is authorized
  Attributes attributes{};
  UserPtr impersonator{};  // null: the user acts as itself
  Needs routing{};         // the CRDs and APIServices that could not be read

  ResponseForm form{};
  TicketPtr ticket{};
  absl::Time deadline = absl::InfiniteFuture();  // monotonic
  Verdicts verdicts{};
  Rechecks rechecks = Rechecks::kEverything;
  int restarts = 0;
  bool has_requester = false;  // the audit log and the metrics have been told of its user
  bool is_gathered = false;    // it has waited to share a Raft round
  bool is_confirmed = false;   // it has restarted after a linearizable read
  bool has_documents = false;  // their memory is reserved, and it is on its final thread
  bool is_ended = false;       // it has failed or restarted: whatever still waits is dropped

  bool has_resource() const { return info.resource != nullptr; }
  const Resource& resource() const { return *info.resource; }
  net::Executor& executor() const { return reply.exchange->executor(); }
  absl::Time now() const { return face.options.now(); }
  absl::Time monotonic_now() const { return face.options.monotonic_now(); }
  // Only the first error is sent.
  void Fail(const StatusError& error) {
    if (!std::exchange(is_ended, true)) reply.SendError(error);
  }
};
using CallPtr = std::shared_ptr<Call>;

// It refers to the call.
inline replica::Author AuthorOf(const Call& call) {
  if (call.info.user == nullptr) return {};
  const net::Headers& headers = call.request.headers;
  return {
      .user = call.info.user->name,
      .impersonator = call.impersonator == nullptr ? std::string_view() : call.impersonator->name,
      .agent = headers.Get("user-agent"),
      .session = headers.Get(replica::kSessionHeader),
      .command = headers.Get(replica::kCommandHeader)};
}

// A load balancer or a port scan must not make a store the members' own (storage/store_owner.h).
inline bool IsProbeOfUnclaimedStore(const Call& call) {
  const UserPtr& user = call.attributes.user;
  return (user == nullptr || user->InGroup(kUnauthenticatedGroup)) && call.face.store.IsUnclaimed();
}

// --- Reads. Each answers the exchange exactly once, now or later. Writes: write/pipeline.h.
void HandleGet(CallPtr call);    // reads.cc
void HandleList(CallPtr call);   // list.cc
void HandleMade(CallPtr call);   // made_objects.cc: get and list
void HandleWatch(CallPtr call);  // watch_stream.cc

// A view for reading, on the call's thread: the newest local one, or one confirmed by a quorum.
// Reads that were confirmed together each wait for room of their own (net/io/room.h).
using UseView = absl::AnyInvocable<void(absl::StatusOr<StoreView>)>;
void WithView(const CallPtr& call, bool newest_local, UseView use);  // reads.cc

// The object that the call names, as it is now.
void WithObject(const CallPtr& call, absl::AnyInvocable<void(Result<Json>)> use);  // reads.cc

// Sends one object in the form that was asked for.
void SendObject(const Call& call, int http_status, Json object);

}  // namespace pintle::server::kube
