#include "server/replica/requests/cost_check.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "kv/apply_cost.h"
#include "kv/auth/authorize.h"
#include "kv/errors.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/errors.h"
#include "server/replica/requests/field_scan.h"

namespace pintle::server::replica {
namespace {

// The limit on pending requests bounds the sum of smaller plans.
constexpr int64_t kMinCountedPlanBytes = 8 << 10;
constexpr int64_t kMinPlanBudgetBytes = 16 << 20;
// Every member has the memory for the values of a smaller request.
constexpr size_t kMinCostlyRequestBytes = size_t{8} << 20;

// Field numbers: proto/etcd/rpc.proto. A put's lease, prev_kv and ignore_value follow its value.
bool PutMayBeCostly(std::string_view put) {
  return HasFieldThat(put, [](const base::WireField& field) { return field.number > 2; });
}

// Of a range or a deletion.
bool HasMoreThanKey(std::string_view request) {
  return HasFieldThat(request, [](const base::WireField& field) { return field.number != 1; });
}

bool TxnMayBeCostly(std::string_view txn) {
  int reads = 0;
  const auto in_op = [&reads](const base::WireField& field) {
    constexpr uint32_t kRange = 1, kPut = 2, kDeleteRange = 3;
    if (field.number == kRange) return ++reads > 1 || HasMoreThanKey(field.bytes);
    if (field.number == kPut) return PutMayBeCostly(field.bytes);
    return field.number != kDeleteRange || HasMoreThanKey(field.bytes);
  };
  return HasFieldThat(txn, [&](const base::WireField& field) {
    constexpr uint32_t kCompare = 1;
    return field.number == kCompare ? HasFieldThat(field.bytes, IsValueTarget)
                                    : HasFieldThat(field.bytes, in_op);
  });
}

// A response's plan, whose bytes count from before it exists until it is dropped.
struct CountedPlan {
  CountedPlan(std::shared_ptr<std::atomic<int64_t>> all, int64_t own)
      : total(std::move(all)), bytes(own), others(total->fetch_add(own)) {}
  CountedPlan(const CountedPlan&) = delete;
  CountedPlan& operator=(const CountedPlan&) = delete;
  ~CountedPlan() { total->fetch_sub(bytes); }

  const std::shared_ptr<std::atomic<int64_t>> total;
  const int64_t bytes;
  const int64_t others;  // when it was added
  kv::ReadPlanPtr plan;
};

}  // namespace

bool MayDeleteMany(RequestKind kind, std::string_view body) {
  const auto is_range = [](std::string_view deletion) {
    return HasFieldThat(deletion, [](const base::WireField& field) {
      constexpr uint32_t kRangeEnd = 2;
      return field.number == kRangeEnd;
    });
  };
  if (kind == RequestKind::kDeleteRange) return is_range(body);
  if (kind != RequestKind::kTxn) return kind == RequestKind::kLeaseRevoke;
  const auto in_op = [&](const base::WireField& field) {
    constexpr uint32_t kDeleteRange = 3, kTxn = 4;
    return field.number == kTxn || (field.number == kDeleteRange && is_range(field.bytes));
  };
  return HasFieldThat(body, [&](const base::WireField& field) {
    constexpr uint32_t kCompare = 1;
    return field.number != kCompare && HasFieldThat(field.bytes, in_op);
  });
}

bool MayBeCostly(RequestKind kind, std::string_view body) {
  if (body.size() >= kMinCostlyRequestBytes) return true;
  if (kind == RequestKind::kPut) return PutMayBeCostly(body);
  if (kind == RequestKind::kTxn) return TxnMayBeCostly(body);
  if (kind == RequestKind::kDeleteRange) return HasMoreThanKey(body);
  return kind == RequestKind::kLeaseRevoke;
}

CostCheck::CostCheck(const kv::Store& store, int64_t memory_limit_bytes, const PeerMemory& peers)
    : store_(store),
      peers_(peers),
      max_plan_bytes_(std::max(memory_limit_bytes / 16, kMinPlanBudgetBytes)) {}

absl::StatusOr<int64_t> CostCheck::CheckAllMembers(const kv::ReadView& view,
                                                   const kv::Command& command) const {
  // The peer comes first, since the advice in its error then holds for both. Only this member
  // builds a response, so it may still lack the memory.
  const std::optional<PeerMemory::Limit> lowest = peers_.Lowest();
  const absl::Status status =
      lowest ? kv::CheckApplyCost(view, command, lowest->bytes) : absl::OkStatus();
  if (status.ok()) return view.CheckCost(command);
  if (status == kv::ErrTxnReadsTooMuch()) return status;
  return absl::Status(status.code(),
                      absl::StrFormat("%s (member %x has the lowest limit, %d MiB)",
                                      status.message(), lowest->member, lowest->bytes >> 20));
}

bool CostCheck::Fits(const kv::Command& command) const {
  return CheckAllMembers(*store_.view(), command).ok();
}

absl::StatusOr<int64_t> CostCheck::PlanBytesOf(const kv::auth::Caller& caller, RequestKind kind,
                                               std::string_view body) const {
  const absl::StatusOr<kv::Command> command = DecodeCommand(kind, body);
  if (!command.ok()) return 0;  // apply rejects it
  const std::shared_ptr<const kv::ReadView> view = store_.view();
  absl::StatusOr<int64_t> bytes = CheckAllMembers(*view, *command);
  if (bytes.ok()) return bytes;
  // The error must not tell a caller about keys that it has no permission for.
  const absl::Status allowed = AuthorizeEarly(view->auth(), caller, *command);
  return allowed.ok() ? bytes.status() : allowed;
}

bool CostCheck::Admit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                      LocalMember::ProposeDone& done) {
  if (!MayBeCostly(kind, body)) return true;
  const absl::StatusOr<int64_t> bytes = PlanBytesOf(caller, kind, body);
  if (!bytes.ok()) {
    done(bytes.status());
    return false;
  }
  if (*bytes < kMinCountedPlanBytes) return true;
  auto counted = std::make_shared<CountedPlan>(plan_bytes_, *bytes);
  if (counted->others > 0 && counted->others + *bytes > max_plan_bytes_) {
    done(ErrTooManyRequests());
    return false;
  }
  done = [counted = std::move(counted),
          done = std::move(done)](absl::StatusOr<Applied> applied) mutable {
    if (applied.ok() && applied->unread != nullptr) {
      counted->plan = std::move(applied->unread);
      applied->unread = kv::ReadPlanPtr(counted, counted->plan.get());
    }
    counted.reset();
    done(std::move(applied));
  };
  return true;
}

}  // namespace pintle::server::replica
