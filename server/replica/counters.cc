#include "server/replica/counters.h"

#include <iterator>
#include <memory>
#include <variant>

namespace pintle::server::replica {
namespace {

struct Named {
  RequestKind kind;
  std::string_view name;
};
constexpr Named kNames[] = {
    {RequestKind::kPut, "Put"},
    {RequestKind::kDeleteRange, "DeleteRange"},
    {RequestKind::kTxn, "Txn"},
    {RequestKind::kCompaction, "Compaction"},
    {RequestKind::kLeaseGrant, "LeaseGrant"},
    {RequestKind::kLeaseRevoke, "LeaseRevoke"},
    {RequestKind::kAlarm, "Alarm"},
    {RequestKind::kAuthEnable, "AuthEnable"},
    {RequestKind::kAuthDisable, "AuthDisable"},
    {RequestKind::kAuthenticate, "Authenticate"},
    {RequestKind::kAuthUserAdd, "AuthUserAdd"},
    {RequestKind::kAuthUserDelete, "AuthUserDelete"},
    {RequestKind::kAuthUserChangePassword, "AuthUserChangePassword"},
    {RequestKind::kAuthUserGrantRole, "AuthUserGrantRole"},
    {RequestKind::kAuthUserRevokeRole, "AuthUserRevokeRole"},
    {RequestKind::kAuthRoleAdd, "AuthRoleAdd"},
    {RequestKind::kAuthRoleDelete, "AuthRoleDelete"},
    {RequestKind::kAuthRoleGrantPermission, "AuthRoleGrantPermission"},
    {RequestKind::kAuthRoleRevokePermission, "AuthRoleRevokePermission"},
};
static_assert(std::size(kNames) + 1 == ApplyTimes::kKinds);

// What etcd's store does for one request. A Txn takes two of its transactions: the first has only
// the comparisons and checks, which are ranges too.
struct StoreOperations {
  bool responds = false;  // the other members skip a transaction's ranges
  uint64_t checks = 0;
  uint64_t ranges = 0;
  uint64_t puts = 0;
  uint64_t deletes = 0;

  void Add(const kv::PutRequest& put) {
    ++puts;
    if (put.prev_kv || put.ignore_value || put.ignore_lease) ++ranges;
  }
  void Add(const kv::DeleteRangeRequest& deletion) {
    ++deletes;
    if (deletion.prev_kv) ++ranges;
  }
  void Add(const kv::TxnRequest& txn, const kv::TxnResult& result) {
    checks += result.comparisons;
    const kv::TxnOps& ops = result.succeeded ? txn.success : txn.failure;
    for (size_t i = 0; i < ops.size(); ++i) {
      if (const auto* put = std::get_if<kv::PutRequest>(&ops[i])) {
        if (put->ignore_value || put->ignore_lease) ++checks;
        Add(*put);
      } else if (const auto* deletion = std::get_if<kv::DeleteRangeRequest>(&ops[i])) {
        Add(*deletion);
      } else if (const auto* nested = std::get_if<std::shared_ptr<kv::TxnRequest>>(&ops[i])) {
        Add(**nested, *std::get<std::shared_ptr<kv::TxnResult>>(result.responses.at(i)));
      } else if (responds) {
        ++ranges;
      }
    }
  }
};

}  // namespace

void MemberCounters::CountPuts(std::span<const kv::Event> batch) {
  uint64_t count = 0;
  uint64_t bytes = 0;
  for (const kv::Event& event : batch) {
    if (event.type != kv::EventType::kPut) continue;
    ++count;
    kv::KeyValueView pair;
    if (kv::ParseKeyValue(*event.kv, pair)) bytes += pair.key.size() + pair.value.size();
  }
  puts.Add(count);
  put_bytes.Add(bytes);
}

void MemberCounters::Count(const kv::Command& command, const kv::CommandResult& result,
                           size_t events, bool responds) {
  StoreOperations done{.responds = responds};
  if (const auto* put = std::get_if<kv::PutRequest>(&command)) {
    done.Add(*put);
  } else if (const auto* txn = std::get_if<kv::TxnRequest>(&command)) {
    done.Add(*txn, std::get<kv::TxnResult>(result));
  } else if (const auto* deletion = std::get_if<kv::DeleteRangeRequest>(&command)) {
    done.Add(*deletion);
  } else if (std::holds_alternative<kv::LeaseRevokeRequest>(command)) {
    done.deletes = events;  // a lease's keys go one by one
  } else if (std::holds_alternative<kv::CompactRequest>(command)) {
    done.ranges = 1;  // etcd reads the current revision with a range
  }
  if (done.checks + done.ranges > 0) ranges.Add(done.checks + done.ranges);
  if (done.deletes > 0) deletes.Add(done.deletes);
  if (done.checks > 1) txns.Add();
  if (done.ranges + done.puts + done.deletes > 1) txns.Add();
}

std::string_view ApplyTimes::NameOf(size_t index) {
  return index < std::size(kNames) ? kNames[index].name : "unknown";
}

size_t ApplyTimes::Index(RequestKind kind) {
  for (size_t i = 0; i < std::size(kNames); ++i) {
    if (kNames[i].kind == kind) return i;
  }
  return std::size(kNames);
}

}  // namespace pintle::server::replica
