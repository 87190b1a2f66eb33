#include "server/etcd/kv/kv_service.h"

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/check.h"
#include "base/status_macros.h"
#include "kv/auth/authorize.h"
#include "kv/request_parser.h"
#include "kv/validate.h"
#include "proto/etcd/rpc.pb.h"
#include "server/etcd/auth/auth_caller.h"
#include "server/etcd/kv/planned_read.h"
#include "server/etcd/kv/planned_write_response.h"
#include "server/etcd/kv/range_stream.h"
#include "server/etcd/kv/replies.h"

namespace pintle::server::etcd {
namespace {

using CallPtr = std::shared_ptr<net::GrpcCall>;
using kv::auth::Caller;
using replica::RequestKind;

absl::Status CheckCaller(const kv::ReadView& view, const Caller& caller,
                         const kv::RangeRequest& range) {
  return view.auth().CheckRead(caller, range.range);
}

absl::Status CheckCaller(const kv::ReadView& view, const Caller& caller,
                         const kv::TxnRequest& txn) {
  const auto no_leases = [](kv::LeaseId) { return std::vector<std::string>(); };
  return AuthorizeTxn(view.auth(), caller, txn, no_leases);
}

absl::Duration ElapsedSince(std::chrono::steady_clock::time_point begun) {
  return absl::FromChrono(std::chrono::steady_clock::now() - begun);
}

void CountRead(const Service& service, const absl::StatusOr<kv::RangeResult>& result,
               absl::Duration took) {
  (result.ok() ? service.counters->ranges : service.counters->failed_ranges).Observe(took);
}

void CountRead(const Service& service, const absl::StatusOr<kv::TxnResult>& result,
               absl::Duration) {
  if (!result.ok()) return;
  const uint64_t ranges = result->comparisons + result->responses.size();
  service.counters->other_ranges.Add(ranges);
  if (ranges > 1) service.counters->read_txns.Add();
}

// With what was read, unless the caller's permissions have changed meanwhile.
void RespondToRead(const Service& service, net::GrpcCall& call, const Caller& caller,
                   const absl::Status& read, std::string& response) {
  absl::Status status = Recheck(service, caller);
  status.Update(read);
  if (!status.ok()) return call.Finish(status);
  call.Reply(std::move(response));
}

template <typename Request, typename Result>
class LargeRead final : public PlannedRead {
 public:
  LargeRead(const Service& service, CallPtr call, Caller caller, Request request,
            absl::StatusOr<Result> result)
      : PlannedRead(service, std::move(call)),
        caller_(std::move(caller)),
        request_(std::move(request)),
        result_(std::move(result)) {}

 private:
  absl::Status Plan(const kv::ReadView& view, kv::ReadLimits limits,
                    kv::ReadPlanPtr& plan) override {
    PINTLE_RETURN_IF_ERROR(CheckCaller(view, caller_, request_));
    const auto begun = std::chrono::steady_clock::now();
    result_ = view.Plan(request_, limits, plan);
    took_ += ElapsedSince(begun);
    return result_.status();
  }

  absl::Status Read(kv::ReadPlan* plan) override {
    const auto begun = std::chrono::steady_clock::now();
    if (plan != nullptr) PINTLE_RETURN_IF_ERROR(plan->Read(&*result_));
    CountRead(service(), result_, took_ + ElapsedSince(begun));
    AppendResponse(FactsOf(service().member, result_->term), *result_, response_);
    DropResult();
    return absl::OkStatus();
  }

  void DropResult() override { result_ = Result(); }

  void Respond(const absl::Status& status) override {
    if (!status.ok()) CountRead(service(), absl::StatusOr<Result>(status), took_);
    RespondToRead(service(), call(), caller_, status, response_);
  }

  const Caller caller_;
  const Request request_;
  absl::StatusOr<Result> result_;
  absl::Duration took_;
  std::string response_;
};

template <typename Result>
class WriteResponse final : public PlannedWriteResponse {
 public:
  WriteResponse(const Service& service, CallPtr call, uint64_t term, Result result)
      : PlannedWriteResponse(service, std::move(call)), term_(term), result_(std::move(result)) {}

 private:
  absl::Status Read(kv::ReadPlan& plan) override {
    PINTLE_RETURN_IF_ERROR(plan.Read(&result_));
    if (plan.memory_bytes() > net::Room::kSmallAnswerBytes) Encode();
    return absl::OkStatus();
  }

  void Encode() {
    AppendResponse(FactsOf(service().member, term_), result_, response_);
    result_ = Result();
  }

  void Respond(const absl::Status& status) override {
    if (!status.ok()) return call().Finish(status);
    // Small responses do not wait for reservations, so any number were admitted for the same room.
    if (!response_.empty() || call().HasRoom(0)) return Reply();
    call().OnRoom(0, [this, self = shared_from_this()] { Reply(); });
  }

  void Reply() {
    if (response_.empty()) Encode();
    call().Reply(std::move(response_));
  }

  const uint64_t term_;
  Result result_;
  std::string response_;
};

// A range or a read-only transaction. It has a copy of the request, since it may have to wait.
template <typename Request>
class KvRead {
 public:
  static void Start(const ServicePtr& service, bool serializable, const Request& request,
                    const CallPtr& call) {
    ReadAs(*service, serializable, call, KvRead(service, request, call));
  }

  void operator()(const kv::ReadView& view, const Caller& caller) const {
    if (absl::Status refused = CheckCaller(view, caller, request_); !refused.ok())
      return call_->Finish(refused);
    if (!call_->HasRoom(0)) return WaitForRoom();
    const auto begun = std::chrono::steady_clock::now();
    kv::ReadPlanPtr plan;
    auto result = view.Plan(request_, kOnTheSpot, plan);
    if (result.ok() ? plan != nullptr : absl::IsCancelled(result.status()))
      return ReadLater(view, caller, std::move(result), std::move(plan));
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - begun;
    CountRead(*service_, result, absl::FromChrono(took));
    call_->trace().spent[net::GrpcTrace::kRead] += took;
    ResponseBuffer response;
    if (result.ok())
      AppendResponse(FactsOf(service_->member, result->term), *result, response.text);
    RespondToRead(*service_, *call_, caller, result.status(), response.text);
  }

 private:
  KvRead(ServicePtr service, const Request& request, CallPtr call)  // NOLINT(*-pass-by-value)
      : service_(std::move(service)), request_(request), call_(std::move(call)) {}

  // A view that is newer than the confirmed one is as good.
  void WaitForRoom() const {
    call_->OnRoom(0, [again = *this] {
      Start(again.service_, /*serializable=*/true, again.request_, again.call_);
    });
  }

  template <typename Result>
  void ReadLater(const kv::ReadView& view, const Caller& caller, absl::StatusOr<Result> result,
                 kv::ReadPlanPtr plan) const {
    const auto read = std::make_shared<LargeRead<Request, Result>>(*service_, call_, caller,
                                                                   request_, std::move(result));
    read->StopWithCall();
    read->ContinueRead(view, std::move(plan));
  }

  ServicePtr service_;
  Request request_;
  CallPtr call_;
};

// The callback is one reference, and so needs no allocation.
template <typename Result>
void ProposeAndReply(const Service& service, RequestKind kind, std::string_view bytes,
                     CallPtr call) {
  UseApplied reply = [&service](const replica::Applied& applied, const CallPtr& called) {
    const auto& result = std::get<Result>(applied.result);
    if (applied.unread != nullptr) {
      const auto read =
          std::make_shared<WriteResponse<Result>>(service, called, applied.raft_term, result);
      read->StopWithCall();
      return read->ContinueWrite(applied.unread);
    }
    ResponseBuffer response;
    AppendResponse(FactsOf(service.member, applied.raft_term), result, response.text);
    called->Reply(std::move(response.text));
  };
  ProposeThen(service, kind, bytes, std::move(call), std::move(reply));
}

void Serve(const ServicePtr& service, const kv::RangeRequest& range, std::string_view,
           CallPtr call) {
  if (!range.serializable && service->member.is_learner()) return RefuseAsLearner(*call);
  if (absl::Status bad = kv::ValidateRange(range); !bad.ok()) return call->Finish(bad);
  KvRead<kv::RangeRequest>::Start(service, range.serializable, range, call);
}

void Serve(const ServicePtr& service, const kv::PutRequest& put, std::string_view bytes,
           CallPtr call) {
  absl::Status bad = service->member.CheckRoom(RequestKind::kPut, bytes);
  if (bad.ok()) bad = kv::ValidatePut(put);
  if (!bad.ok()) return call->Finish(bad);
  ProposeAndReply<kv::PutResult>(*service, RequestKind::kPut, bytes, std::move(call));
}

void Serve(const ServicePtr& service, const kv::DeleteRangeRequest& deletion,
           std::string_view bytes, CallPtr call) {
  if (absl::Status bad = kv::ValidateDeleteRange(deletion); !bad.ok()) return call->Finish(bad);
  ProposeAndReply<kv::DeleteRangeResult>(*service, RequestKind::kDeleteRange, bytes,
                                         std::move(call));
}

// As in etcd, a transaction whose both branches are plain ranges does not go through the log;
// it may be answered locally when all of them allow that (one without operations does).
void Serve(const ServicePtr& service, const kv::TxnRequest& txn, std::string_view bytes,
           CallPtr call) {
  absl::Status bad = service->member.CheckRoom(RequestKind::kTxn, bytes);
  if (bad.ok()) bad = kv::ValidateTxn(txn, service->options.max_txn_ops);
  if (!bad.ok()) return call->Finish(bad);
  bool serializable = true;
  for (const kv::TxnOps* branch : {&txn.success, &txn.failure}) {
    for (const kv::TxnOp& op : *branch) {
      const auto* range = std::get_if<kv::RangeRequest>(&op);
      if (range == nullptr)
        return ProposeAndReply<kv::TxnResult>(*service, RequestKind::kTxn, bytes, std::move(call));
      serializable = serializable && range->serializable;
    }
  }
  KvRead<kv::TxnRequest>::Start(service, serializable, txn, call);
}

void TraceKey(const kv::PutRequest& put, net::GrpcTrace& trace) {
  trace.SetKey(put.key, /*is_range=*/false);
}

template <typename Request>
void TraceKey(const Request& request, net::GrpcTrace& trace) {
  trace.SetKey(request.range.key, !request.range.single());
}

void TraceKey(const std::shared_ptr<kv::TxnRequest>& /*nested*/, net::GrpcTrace& /*trace*/) {}

void TraceKey(const kv::TxnRequest& txn, net::GrpcTrace& trace) {
  if (!txn.success.empty())
    return std::visit([&](const auto& op) { TraceKey(op, trace); }, txn.success.front());
  if (!txn.compares.empty()) TraceKey(txn.compares.front(), trace);
}

// As AddUnary, with a request that points into the message.
template <typename Request>
void AddKvMethod(net::GrpcRouter& router, const std::string& path, ServicePtr service) {
  PINTLE_CHECK(AuthRuleOf(path) == AuthRule::kInside, "the method itself checks who calls");
  router.Unary(path, [service = std::move(service), by_learners = LearnersAnswer(path)](
                         std::string_view bytes, CallPtr call) {
    Request request;
    if (!kv::ParseRequest(bytes, request)) return call->Finish(ErrNotAMessage());
    TraceKey(request, call->trace());
    if (AcceptUnary(*service, *call, by_learners)) Serve(service, request, bytes, std::move(call));
  });
}

// `physical` is part of the proposal: the applier answers it when the records are deleted.
void Compact(const ServicePtr& service, const etcdserverpb::CompactionRequest&, std::string bytes,
             CallPtr call) {
  ProposeThen(*service, RequestKind::kCompaction, std::move(bytes), call,
              [service, call](const replica::Applied& applied, const auto&) {
                call->Reply(EncodeHeaderOnly(service->member, applied));
              });
}

}  // namespace

void RegisterKv(net::GrpcRouter& router, ServicePtr service) {
  AddKvMethod<kv::RangeRequest>(router, "/etcdserverpb.KV/Range", service);
  AddKvMethod<kv::PutRequest>(router, "/etcdserverpb.KV/Put", service);
  AddKvMethod<kv::DeleteRangeRequest>(router, "/etcdserverpb.KV/DeleteRange", service);
  AddKvMethod<kv::TxnRequest>(router, "/etcdserverpb.KV/Txn", service);
  AddUnary<etcdserverpb::CompactionRequest>(router, "/etcdserverpb.KV/Compact", service, Compact);
  RegisterRangeStream(router, service);
}

}  // namespace pintle::server::etcd
