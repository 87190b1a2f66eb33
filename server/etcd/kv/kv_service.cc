#include "server/etcd/kv/kv_service.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/check.h"
#include "kv/auth/authorize.h"
#include "kv/request_parser.h"
#include "kv/validate.h"
#include "proto/etcd/rpc.pb.h"
#include "server/etcd/auth/auth_caller.h"
#include "server/etcd/kv/range_stream.h"
#include "server/etcd/kv/replies.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

using CallPtr = std::shared_ptr<net::GrpcCall>;
using kv::auth::Caller;
using replica::RequestKind;

// More than the others of this thread should wait for.
bool IsLong(const kv::ReadView& view, const kv::RangeRequest& range) {
  constexpr int64_t kMostKeys = 500;
  if (range.range.single()) return false;
  // At an older revision the keys must be looked at to be counted.
  const bool now = range.revision <= 0 || range.revision >= view.revision();
  if (now && range.count_only) return false;
  // What is sorted otherwise is read whole.
  const bool in_order = range.sort_order == kv::SortOrder::kNone || range.in_key_order();
  const bool first_are_enough = in_order && !range.filtered();
  if (now && range.limit > 0 && range.limit <= kMostKeys && first_are_enough) return false;
  const auto counted = view.Range({.range = range.range, .count_only = true});
  return counted.ok() && counted->count > kMostKeys;
}

bool IsLong(const kv::ReadView& view, const kv::TxnRequest& txn) {
  const auto is_long = [&](const kv::TxnOp& op) {
    const auto* range = std::get_if<kv::RangeRequest>(&op);
    return range != nullptr && IsLong(view, *range);
  };
  return std::ranges::any_of(txn.success, is_long) || std::ranges::any_of(txn.failure, is_long);
}

absl::Status CheckCaller(const kv::ReadView& view, const Caller& caller,
                         const kv::RangeRequest& range) {
  return view.auth().CheckRead(caller, range.range);
}

absl::Status CheckCaller(const kv::ReadView& view, const Caller& caller,
                         const kv::TxnRequest& txn) {
  const auto no_leases = [](kv::LeaseId) { return std::vector<std::string>(); };
  return AuthorizeTxn(view.auth(), caller, txn, no_leases);
}

absl::Status Evaluate(const Service& service, const kv::ReadView& view,
                      const kv::RangeRequest& range, std::string& response) {
  const auto begun = std::chrono::steady_clock::now();
  const auto result = view.Range(range);
  FaceCounters& counters = *service.counters;
  (result.ok() ? counters.ranges : counters.failed_ranges)
      .Observe(absl::FromChrono(std::chrono::steady_clock::now() - begun));
  if (result.ok()) AppendResponse(FactsOf(service.member), *result, response);
  return result.status();
}

absl::Status Evaluate(const Service& service, const kv::ReadView& view, const kv::TxnRequest& txn,
                      std::string& response) {
  const auto result = view.ReadOnlyTxn(txn);
  if (!result.ok()) return result.status();
  service.counters->ranges_in_txns.Add(result->responses.size());
  AppendResponse(FactsOf(service.member), *result, response);
  return absl::OkStatus();
}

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
    if (IsLong(view, request_) && ReadElsewhere(view.sequence(), caller)) return;
    ResponseBuffer response;
    Respond(caller, Evaluate(*service_, view, request_, response.text), response.text);
  }

 private:
  KvRead(ServicePtr service, const Request& request, CallPtr call)  // NOLINT(*-pass-by-value)
      : service_(std::move(service)), request_(request), call_(std::move(call)) {}

  // On a thread of its own. False: too many wait there already.
  bool ReadElsewhere(kv::Sequence confirmed, const Caller& caller) const {
    return service_->long_reads->Do(call_->executor(), [read = *this, confirmed, caller] {
      // The newest: an old one would be kept for it. Unless the store has been made anew meanwhile.
      const replica::LocalMember& member = read.service_->member;
      const auto view = member.view();
      std::string response;
      absl::Status status = replica::ErrStoreUnderRepair();
      if (member.store_usable() && view->sequence() >= confirmed)
        status = Evaluate(*read.service_, *view, read.request_, response);
      read.call_->executor().Post([read, caller, status, response = std::move(response)]() mutable {
        read.Respond(caller, status, response);
      });
    });
  }

  // With what was read, unless the caller's rights have changed meanwhile. A response that is too
  // large for now is not kept, but read again when there is room, from a view that is newer than
  // the confirmed one and so as good.
  void Respond(const Caller& caller, const absl::Status& read, std::string& response) const {
    absl::Status status = Recheck(*service_, caller);
    status.Update(read);
    if (!status.ok()) return call_->Finish(status);
    if (call_->HasRoom(response.size())) return call_->Reply(std::move(response));
    call_->OnRoom(response.size(), [again = *this] {
      Start(again.service_, /*serializable=*/true, again.request_, again.call_);
    });
  }

  ServicePtr service_;
  Request request_;
  CallPtr call_;
};

// ProposeThen keeps the call alive, so the callback is two references and needs no allocation.
template <typename Result>
void ProposeAndReply(const Service& service, RequestKind kind, std::string_view bytes,
                     CallPtr call) {
  UseApplied reply = [&member = service.member, &call = *call](const replica::Applied& applied) {
    ResponseBuffer response;
    AppendResponse(FactsOf(member), std::get<Result>(applied.result), response.text);
    call.Reply(std::move(response.text));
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

// As AddUnary, with a request that points into the message.
template <typename Request>
void AddKvMethod(net::GrpcRouter& router, const std::string& path, ServicePtr service) {
  PINTLE_CHECK(AuthRuleOf(path) == AuthRule::kInside, "the method itself checks who calls");
  router.Unary(path, [service = std::move(service), by_learners = LearnersAnswer(path)](
                         std::string_view bytes, CallPtr call) {
    Request request;
    if (!kv::ParseRequest(bytes, request)) return call->Finish(ErrNotAMessage());
    if (AcceptUnary(*service, *call, by_learners)) Serve(service, request, bytes, std::move(call));
  });
}

// `physical` is part of the proposal: the applier answers it when the records are deleted.
void Compact(const ServicePtr& service, const etcdserverpb::CompactionRequest&, std::string bytes,
             CallPtr call) {
  ProposeThen(*service, RequestKind::kCompaction, std::move(bytes), call,
              [service, call](const replica::Applied& applied) {
                call->Reply(EncodeHeaderOnly(FactsOf(service->member),
                                             std::get<kv::CompactResult>(applied.result).revision));
              });
}

}  // namespace

void RegisterKv(net::GrpcRouter& router, ServicePtr service) {
  AddKvMethod<kv::RangeRequest>(router, "/etcdserverpb.KV/Range", service);
  AddKvMethod<kv::PutRequest>(router, "/etcdserverpb.KV/Put", service);
  AddKvMethod<kv::DeleteRangeRequest>(router, "/etcdserverpb.KV/DeleteRange", service);
  AddKvMethod<kv::TxnRequest>(router, "/etcdserverpb.KV/Txn", service);
  AddUnary<etcdserverpb::CompactionRequest>(router, "/etcdserverpb.KV/Compact", service, Compact);
  router.Stream("/etcdserverpb.KV/RangeStream",
                [service](CallPtr call) { return OpenRangeStream(service, std::move(call)); });
}

}  // namespace pintle::server::etcd
