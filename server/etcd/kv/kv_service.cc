#include "server/etcd/kv/kv_service.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/time/clock.h"
#include "kv/auth/authorize.h"
#include "kv/validate.h"
#include "proto/etcd/rpc.pb.h"
#include "server/etcd/auth/auth_caller.h"
#include "server/etcd/kv/range_stream.h"
#include "server/etcd/kv/replies.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

using CallPtr = std::shared_ptr<net::GrpcCall>;
using kv::auth::Caller;
using replica::RequestKind;
using replica::ToKv;

void CountRange(FaceCounters& counters, absl::Time begun, bool answered) {
  (answered ? counters.ranges : counters.failed_ranges).Observe(absl::Now() - begun);
}

// What was read, unless the caller's rights have changed meanwhile. An answer that is too large for
// now is not kept: `again` reads once more when there is room for it.
template <typename Again>
void Answer(const Service& service, net::GrpcCall& call, const Caller& caller,
            absl::StatusOr<std::string> message, const Again& again) {
  absl::Status status = Recheck(service, caller);
  status.Update(message.status());
  if (!status.ok()) return call.Finish(status);
  if (!call.HasRoom(message->size())) return call.OnRoom(message->size(), again);
  call.Reply(*std::move(message));
}

// On a thread of its own. False: too many wait there already.
template <typename Encoded, typename Again>
bool ReadElsewhere(const ServicePtr& service, const kv::ReadView& confirmed, const CallPtr& call,
                   const Caller& caller, const Encoded& encoded, const Again& again) {
  return service->long_reads->Do(call->executor(), [=, least = confirmed.sequence()] {
    // The newest: an old one would be kept for it. Unless the store has been made anew meanwhile.
    const auto view = service->member.view();
    absl::StatusOr<std::string> message = replica::ErrStoreUnderRepair();
    if (service->member.store_usable() && view->sequence() >= least) message = encoded(*view);
    call->executor().Post([=, message = std::move(message)]() mutable {
      Answer(*service, *call, caller, std::move(message), again);
    });
  });
}

template <typename Encoded, typename Again>
void Read(const ServicePtr& service, const kv::ReadView& view, bool is_long, const CallPtr& call,
          const Caller& caller, const Encoded& encoded, const Again& again) {
  if (is_long && ReadElsewhere(service, view, call, caller, encoded, again)) return;
  Answer(*service, *call, caller, encoded(view), again);
}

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

absl::StatusOr<std::string> EncodedRange(const Service& service, const kv::ReadView& view,
                                         const kv::RangeRequest& range) {
  const absl::Time begun = absl::Now();
  const auto result = view.Range(range);
  CountRange(*service.counters, begun, result.ok());
  if (!result.ok()) return result.status();
  return EncodeRangeResponse(FactsOf(service.member), *result);
}

using RangePtr = std::shared_ptr<const kv::RangeRequest>;

void ReadRange(const ServicePtr& service, bool serializable, const RangePtr& range,
               const CallPtr& call) {
  ReadAs(
      *service, serializable, call,
      [service, call, range](const kv::ReadView& view, const Caller& caller) {
        if (absl::Status refused = view.auth().CheckRead(caller, range->range); !refused.ok()) {
          return call->Finish(refused);
        }
        Read(
            service, view, IsLong(view, *range), call, caller,
            [service, range](const kv::ReadView& at) { return EncodedRange(*service, at, *range); },
            // A view that is newer than one that was confirmed is as good.
            [service, range, call] { ReadRange(service, /*serializable=*/true, range, call); });
      });
}

void Range(const ServicePtr& service, const etcdserverpb::RangeRequest& request, std::string,
           CallPtr call) {
  if (!request.serializable() && service->member.is_learner()) {
    RefuseAsLearner(*call);
    return;
  }
  kv::RangeRequest range = ToKv(request);
  if (absl::Status bad = kv::ValidateRange(range); !bad.ok()) {
    call->Finish(bad);
    return;
  }
  ReadRange(service, request.serializable(),
            std::make_shared<const kv::RangeRequest>(std::move(range)), call);
}

// ProposeThen keeps the call alive, so the callback is two references and needs no allocation.
template <typename Result, std::string (*kEncode)(const HeaderFacts&, const Result&)>
void ProposeAndReply(const Service& service, RequestKind kind, std::string bytes, CallPtr call) {
  UseApplied reply = [&member = service.member, &call = *call](const replica::Applied& applied) {
    call.Reply(kEncode(FactsOf(member), std::get<Result>(applied.result)));
  };
  ProposeThen(service, kind, std::move(bytes), std::move(call), std::move(reply));
}

void Put(const ServicePtr& service, etcdserverpb::PutRequest& request, std::string bytes,
         CallPtr call) {
  absl::Status bad = service->member.CheckRoom(RequestKind::kPut, bytes);
  if (bad.ok()) bad = kv::ValidatePut(ToKv(std::move(request)));
  if (!bad.ok()) return call->Finish(bad);
  ProposeAndReply<kv::PutResult, EncodePutResponse>(*service, RequestKind::kPut, std::move(bytes),
                                                    std::move(call));
}

void DeleteRange(const ServicePtr& service, const etcdserverpb::DeleteRangeRequest& request,
                 std::string bytes, CallPtr call) {
  if (absl::Status bad = kv::ValidateDeleteRange(ToKv(request)); !bad.ok()) {
    call->Finish(bad);
    return;
  }
  ProposeAndReply<kv::DeleteRangeResult, EncodeDeleteRangeResponse>(
      *service, RequestKind::kDeleteRange, std::move(bytes), std::move(call));
}

// As in etcd, a transaction whose both branches are plain ranges does not go through the log;
// it may be answered locally when all of them allow that (one without operations does).
struct ReadOnly {
  bool yes = true;
  bool serializable = true;

  explicit ReadOnly(const etcdserverpb::TxnRequest& request) {
    Look(request.success());
    Look(request.failure());
  }

 private:
  template <typename Ops>
  void Look(const Ops& ops) {
    for (const auto& op : ops) {
      yes = yes && op.has_request_range();
      serializable = serializable && op.request_range().serializable();
    }
  }
};

absl::StatusOr<std::string> EncodedTxn(const Service& service, const kv::ReadView& view,
                                       const kv::TxnRequest& txn) {
  const auto result = view.ReadOnlyTxn(txn);
  if (!result.ok()) return result.status();
  service.counters->ranges_in_txns.Add(result->responses.size());
  return EncodeTxnResponse(FactsOf(service.member), *result);
}

using TxnPtr = std::shared_ptr<const kv::TxnRequest>;

void ReadTxn(const ServicePtr& service, bool serializable, const TxnPtr& txn, const CallPtr& call) {
  ReadAs(*service, serializable, call,
         [service, call, txn](const kv::ReadView& view, const Caller& caller) {
           const auto no_leases = [](kv::LeaseId) { return std::vector<std::string>(); };
           if (absl::Status refused = AuthorizeTxn(view.auth(), caller, *txn, no_leases);
               !refused.ok()) {
             return call->Finish(refused);
           }
           Read(
               service, view, IsLong(view, *txn), call, caller,
               [service, txn](const kv::ReadView& at) { return EncodedTxn(*service, at, *txn); },
               [service, txn, call] { ReadTxn(service, /*serializable=*/true, txn, call); });
         });
}

void Txn(const ServicePtr& service, etcdserverpb::TxnRequest& request, std::string bytes,
         CallPtr call) {
  const ReadOnly read_only(request);
  kv::TxnRequest txn = ToKv(std::move(request));
  absl::Status bad = service->member.CheckRoom(RequestKind::kTxn, bytes);
  if (bad.ok()) bad = kv::ValidateTxn(txn, service->options.max_txn_ops);
  if (!bad.ok()) return call->Finish(bad);
  if (!read_only.yes) {
    return ProposeAndReply<kv::TxnResult, EncodeTxnResponse>(*service, RequestKind::kTxn,
                                                             std::move(bytes), std::move(call));
  }
  ReadTxn(service, read_only.serializable, std::make_shared<const kv::TxnRequest>(std::move(txn)),
          call);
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
  AddUnary<etcdserverpb::RangeRequest>(router, "/etcdserverpb.KV/Range", service, Range);
  AddUnary<etcdserverpb::PutRequest>(router, "/etcdserverpb.KV/Put", service, Put);
  AddUnary<etcdserverpb::DeleteRangeRequest>(router, "/etcdserverpb.KV/DeleteRange", service,
                                             DeleteRange);
  AddUnary<etcdserverpb::TxnRequest>(router, "/etcdserverpb.KV/Txn", service, Txn);
  AddUnary<etcdserverpb::CompactionRequest>(router, "/etcdserverpb.KV/Compact", service, Compact);
  router.Stream("/etcdserverpb.KV/RangeStream",
                [service](CallPtr call) { return OpenRangeStream(service, std::move(call)); });
}

}  // namespace pintle::server::etcd
