// What the services of the etcd face share: the member, the options, the way in and the way out of
// a call.
//
// Shared by every method and by the callbacks under way (shared_ptr), so that a late answer of the
// member finds it alive. Any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "base/pool.h"
#include "net/grpc/grpc.h"
#include "proto/parse.h"
#include "server/etcd/auth/auth_rules.h"
#include "server/etcd/errors.h"
#include "server/etcd/etcd_face.h"
#include "server/etcd/face_counters.h"
#include "server/etcd/watch/watch_memory.h"
#include "server/etcd/worker_threads.h"
#include "server/replica/local_member.h"

namespace pintle::server::etcd {

struct Service {
  // A watch stream has one read waiting at most, and all streams may resume at once.
  static constexpr size_t kMaxWaitingCatchUps = 100'000;
  static constexpr size_t kMaxWaitingReads = 100'000;  // further ones run on their call's thread

  Service(replica::LocalMember& own_member, EtcdFaceOptions face_options)
      : member(own_member),
        options(std::move(face_options)),
        passwords(std::make_unique<WorkerThreads>(options.auth.password_threads)),
        long_reads(std::make_unique<WorkerThreads>(options.read_threads, kMaxWaitingReads)),
        write_responses(std::make_unique<WorkerThreads>(options.read_threads, kMaxWaitingReads)),
        catch_ups(std::make_unique<WorkerThreads>(options.read_threads, kMaxWaitingCatchUps)) {}

  replica::LocalMember& member;
  const EtcdFaceOptions options;
  const std::shared_ptr<FaceCounters> counters = std::make_shared<FaceCounters>();
  const std::unique_ptr<WatchMemory> watch_memory =
      std::make_unique<WatchMemory>(options.watch_memory_bytes);
  const std::unique_ptr<WorkerThreads> passwords;
  const std::unique_ptr<WorkerThreads> long_reads;
  const std::unique_ptr<WorkerThreads> write_responses;  // their short reads
  const std::unique_ptr<WorkerThreads> catch_ups;
};
using ServicePtr = std::shared_ptr<const Service>;

// What is refused before a handler sees the request: a client-api-version
// that is no UTF-8, "hasleader" while no leader is known.
absl::Status CheckMetadata(const Service& service, const net::GrpcCall& call, bool stream = false);
// The same for a stream, which no learner serves.
absl::Status CheckStream(const Service& service, const net::GrpcCall& call);
bool RequiresLeader(const net::GrpcCall& call);
void RefuseAsLearner(net::GrpcCall& call);
// A learner answers Status, health and Range (which refuses what is not serializable); nothing
// else.
bool LearnersAnswer(std::string_view path);

// The checks of every unary method. False: it has ended the call.
bool AcceptUnary(const Service& service, net::GrpcCall& call, bool by_learners);

// Whether Admit has anything to check.
bool MustAsk(const Service& service, AuthRule rule);
// Goes on when the rule lets the caller. kAnybody and kInside let everybody.
void Admit(const Service& service, AuthRule rule, std::shared_ptr<net::GrpcCall> call,
           absl::AnyInvocable<void()> go);

// A unary method: parses, checks the metadata, asks whether the caller may (auth_rules.h), hands
// over. The bytes come along for the log.
template <typename Proto, typename Handler>
void AddUnary(net::GrpcRouter& router, const std::string& path, ServicePtr service,
              Handler handler) {
  const bool by_learners = LearnersAnswer(path);
  const AuthRule rule = AuthRuleOf(path);
  router.Unary(path, [service = std::move(service), handler, by_learners, rule](
                         std::string_view message, std::shared_ptr<net::GrpcCall> call) {
    std::string bytes(message);
    Proto request;
    if (!proto::Parse(bytes, request)) return call->Finish(ErrNotAMessage());
    if (!AcceptUnary(*service, *call, by_learners)) return;
    if (!MustAsk(*service, rule)) {
      return handler(service, request, std::move(bytes), std::move(call));
    }
    Admit(
        *service, rule, call,
        [service, handler, call, request = std::move(request), bytes = std::move(bytes)]() mutable {
          handler(service, request, std::move(bytes), std::move(call));
        });
  });
}

// The handler of a stream that has shared ownership, because its callbacks may outlive the call.
template <typename Stream>
class SharedHandler final : public net::GrpcStreamHandler {
 public:
  explicit SharedHandler(std::shared_ptr<Stream> stream) : stream_(std::move(stream)) {}
  void OnMessage(std::string message) override { stream_->Receive(message); }
  void OnHalfClose() override { stream_->HalfClose(); }

 private:
  const std::shared_ptr<Stream> stream_;
};

template <typename Stream>
void AddStream(net::GrpcRouter& router, const std::string& path, ServicePtr service) {
  router.Stream(path, [service = std::move(service)](std::shared_ptr<net::GrpcCall> call) {
    auto stream = std::make_shared<Stream>(service, std::move(call));
    stream->Begin();
    return std::make_unique<SharedHandler<Stream>>(std::move(stream));
  });
}

// Runs on the call's thread: at once when this is it.
void OnCallThread(const std::shared_ptr<net::GrpcCall>& call, absl::AnyInvocable<void()> work);

// What remains of a call once the member has responded, on any thread. It runs on the call's.
class Continuation : public net::Executor::Task {
 public:
  explicit Continuation(std::shared_ptr<net::GrpcCall> call) : call_(std::move(call)) {}
  static void Resume(std::unique_ptr<Continuation> continuation);

 protected:
  virtual void Continue() = 0;
  const std::shared_ptr<net::GrpcCall>& call() const { return call_; }

 private:
  void Run() final;

  const std::shared_ptr<net::GrpcCall> call_;
};

template <typename Use>
void UseNewestView(const Service& service, net::GrpcCall& call, Use& use) {
  const auto view = service.member.ServedView(replica::Access::kKeys);
  if (!view.ok()) return call.Finish(view.status());
  use(**view);
}

template <typename Use>
class ConfirmedRead final : public Continuation, public base::Pooled<ConfirmedRead<Use>> {
 public:
  ConfirmedRead(const Service& service, std::shared_ptr<net::GrpcCall> call, Use&& use)
      : Continuation(std::move(call)), service_(service), use_(std::move(use)) {}

  absl::StatusOr<std::shared_ptr<const kv::ReadView>> view{nullptr};

 private:
  void Continue() override {
    if (!view.ok()) return call()->Finish(view.status());
    if (call()->HasRoom(0)) return use_(**view);
    // A view is not kept for a client that does not read: a newer one will do as well.
    call()->OnRoom(0, [&service = service_, call = call(), use = std::move(use_)]() mutable {
      UseNewestView(service, *call, use);
    });
  }

  const Service& service_;
  Use use_;
};

// A view for reading: the newest local one when `serializable`, else one confirmed by a quorum.
// `use(const kv::ReadView&)` is run on the call's thread; an error ends the call.
template <typename Use>
void WithView(const Service& service, bool serializable, std::shared_ptr<net::GrpcCall> call,
              Use use) {
  if (serializable) return UseNewestView(service, *call, use);
  call->trace().waits_for_cluster = true;
  auto read = std::make_unique<ConfirmedRead<Use>>(service, std::move(call), std::move(use));
  service.member.LinearizableRead([read = std::move(read)](auto&& view) mutable {
    read->view = std::forward<decltype(view)>(view);
    Continuation::Resume(std::move(read));
  });
}

// Proposes on behalf of the caller and runs `reply` with what was applied, on the call's thread; an
// error ends the call.
using UseApplied =
    absl::AnyInvocable<void(const replica::Applied&, const std::shared_ptr<net::GrpcCall>&)>;
void ProposeThen(const Service& service, replica::RequestKind kind, std::string_view body,
                 std::shared_ptr<net::GrpcCall> call, UseApplied use);
// The same when it is known already who calls.
void ProposeAs(const Service& service, const kv::auth::Caller& caller, replica::RequestKind kind,
               std::string_view body, std::shared_ptr<net::GrpcCall> call, UseApplied use);

}  // namespace pintle::server::etcd
