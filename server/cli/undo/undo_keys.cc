#include "server/cli/undo/undo_keys.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/client/live_keys.h"
#include "server/cli/core/terminal.h"
#include "server/cli/inspect/printable.h"
#include "server/cli/undo/earlier_deletions.h"

namespace pintle::server::cli {
namespace {

struct PastKey {
  enum class Action : uint8_t { kCreate, kOverwrite, kKeepEqual, kKeepDifferent, kLeaseEnded };

  std::string value;
  kv::LeaseId lease;
  Action action = Action::kCreate;
  int64_t live_revision = 0;

  bool is_written() const { return action == Action::kCreate || action == Action::kOverwrite; }
};
using PastKeys = std::map<std::string, PastKey>;

void WarnOfMissedKeys(const EarlierDeletions& earlier, const PastKeys& restored, absl::Time time,
                      Plan& plan) {
  const EarlierDeletions::Deleted* first = nullptr;
  std::set<std::string_view> missed;
  for (const EarlierDeletions::Deleted* each : earlier.ShortlyBefore(time)) {
    if (restored.contains(each->key)) continue;
    if (first == nullptr) first = each;
    missed.insert(each->key);
  }
  if (first == nullptr) return;
  plan.warnings.push_back(
      EarlierDeletions::Warning(inspect::Printable(first->key), first->revision, missed.size()));
}

// Without its lease, a lock or a registration would stay for ever.
absl::Status SkipEndedLeases(Client& live, PastKeys& keys) {
  std::map<kv::LeaseId, bool> is_alive;
  for (auto& [key, past] : keys) {
    if (!past.lease || !past.is_written()) continue;
    if (!is_alive.contains(past.lease)) {
      etcdserverpb::LeaseTimeToLiveRequest request;
      request.set_id(past.lease.value());
      PINTLE_ASSIGN_OR_RETURN(const auto response, live.Call<etcdserverpb::LeaseTimeToLiveResponse>(
                                                       "Lease/LeaseTimeToLive", request));
      is_alive[past.lease] = response.ttl() > 0;
    }
    if (!is_alive[past.lease]) past.action = PastKey::Action::kLeaseEnded;
  }
  return absl::OkStatus();
}

absl::Status DecideKeys(const UndoRequest& request, Client& live, PastKeys& keys) {
  const Target& target = request.target;
  const kv::KeyRange range =
      target.is_single() ? kv::KeyRange{target.key(), ""} : PrefixRange(target.key());
  const auto compare = [&](const kv::KeyValueView& pair) {
    const auto known = keys.find(std::string(pair.key));
    if (known == keys.end()) return;
    using enum PastKey::Action;
    PastKey& key = known->second;
    key.action = key.value == pair.value ? kKeepEqual
                 : request.overwrites    ? kOverwrite
                                         : kKeepDifferent;
    key.live_revision = pair.mod_revision;
  };
  PINTLE_RETURN_IF_ERROR(ForEachLiveKey(live, range, compare).status());
  return SkipEndedLeases(live, keys);
}

std::string KeyPlanTable(const PastKeys& keys) {
  constexpr int64_t kMaxRowsPerAction = 20;
  constexpr std::array<std::array<const char*, 2>, 5> kTexts = {
      {{"create", ""},
       {"overwrite", ""},
       {"keep", "exists, with the same value"},
       {"keep", "exists, with another value; --overwrite replaces it"},
       {"skip", "cannot return: its lease has ended"}}};
  TableRows rows = {{"ACTION", "KEY", "NOTE"}};
  for (size_t action = 0; action < kTexts.size(); ++action) {
    int64_t count = 0;
    for (const auto& [key, past] : keys) {
      if (static_cast<size_t>(past.action) == action && ++count <= kMaxRowsPerAction)
        rows.push_back({kTexts[action][0], inspect::Printable(key), kTexts[action][1]});
    }
    if (count > kMaxRowsPerAction)
      rows.push_back(
          {kTexts[action][0], absl::StrCat("(", count - kMaxRowsPerAction, " more)"), ""});
  }
  return Aligned(rows);
}

void AddGuardedPut(const std::string& key, const PastKey& past, etcdserverpb::TxnRequest& batch) {
  etcdserverpb::TxnRequest& txn = *batch.add_success()->mutable_request_txn();
  etcdserverpb::Compare& unchanged = *txn.add_compare();
  unchanged.set_key(key);
  unchanged.set_target(etcdserverpb::Compare::MOD);
  unchanged.set_mod_revision(past.live_revision);
  etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(key);
  put.set_value(past.value);
  put.set_lease(past.lease.value());
}

absl::Status PutPastKeys(Client& live, const PastKeys& keys) {
  constexpr int kMaxPutsPerBatch = 16;  // below any sensible --max-txn-ops
  constexpr size_t kMaxBatchBytes = size_t{256} << 10;
  int64_t changed = 0;
  for (auto next = keys.begin(); next != keys.end();) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    etcdserverpb::TxnRequest batch;
    for (size_t bytes = 0; next != keys.end() && batch.success_size() < kMaxPutsPerBatch; ++next) {
      if (!next->second.is_written()) continue;
      bytes += next->first.size() + next->second.value.size();
      if (bytes > kMaxBatchBytes && batch.success_size() > 0) break;
      AddGuardedPut(next->first, next->second, batch);
    }
    PINTLE_ASSIGN_OR_RETURN(const auto response, live.Call<etcdserverpb::TxnResponse>(
                                                     "KV/Txn", batch, absl::Seconds(30)));
    changed += std::ranges::count_if(
        response.responses(), [](const auto& each) { return !each.response_txn().succeeded(); });
  }
  if (changed == 0) return absl::OkStatus();
  return absl::AbortedError(
      absl::StrCat(changed, " keys were written meanwhile, and were left alone"));
}

}  // namespace

absl::StatusOr<Plan> PlanKeyUndo(Past& past, const UndoRequest& request, Client& live) {
  const Target& target = request.target;
  if (target.key().starts_with(kObjectsPrefix)) {
    return Obstacle(
        target.text() + " belongs to Kubernetes objects, whose old UIDs must not return",
        "Name the object instead, as in `pintle undo namespace/NAME`.");
  }
  uint64_t cluster_id = 0;
  const auto live_revision = [&]() -> absl::StatusOr<int64_t> {
    PINTLE_ASSIGN_OR_RETURN(const LiveState now,
                            ForEachLiveKey(live, {target.key().empty() ? "-" : target.key(), ""},
                                           [](const kv::KeyValueView&) {}));
    cluster_id = now.cluster_id;
    return now.revision;
  };
  PINTLE_ASSIGN_OR_RETURN(UndoMoment found, FindUndoMoment(past, request, {}, live_revision));
  const auto keys = std::make_shared<PastKeys>();
  EarlierDeletions earlier;
  const auto visit = [&](const archive::Change& change) {
    const kv::KeyValueView& pair = change.pair;
    if (!target.Matches(pair.key)) return absl::OkStatus();
    if (pair.key.starts_with(kObjectsPrefix))
      return Obstacle(target.text() + " includes Kubernetes objects", "Use a longer prefix.");
    const auto before = keys->extract(std::string(pair.key));
    if (change.id.tombstone && before && !before.mapped().lease) earlier.Add(change);
    if (!change.id.tombstone) keys->emplace(pair.key, PastKey{std::string(pair.value), pair.lease});
    return absl::OkStatus();
  };
  PINTLE_ASSIGN_OR_RETURN(const archive::Replayed state, past.Replay(found.moment, false, visit));
  if (keys->empty()) {
    return absl::NotFoundError(absl::StrCat("at ", DescribeState(found.moment.revision, state.time),
                                            ", nothing matches ", target.text()));
  }
  if (state.origin.cluster_id != 0 && state.origin.cluster_id != cluster_id)
    found.doubt = "the keys come from a cluster with another ID";
  Plan plan;
  PINTLE_RETURN_IF_ERROR(CheckDoubt(found.doubt, request, "--endpoint", plan));
  WarnOfMissedKeys(earlier, *keys, state.time, plan);
  PINTLE_RETURN_IF_ERROR(DecideKeys(request, live, *keys));
  Say(absl::StrCat(found.Describe(target, state.time), "\n\n", KeyPlanTable(*keys)));

  const auto count =
      std::ranges::count_if(*keys, [](const auto& each) { return each.second.is_written(); });
  plan.notes = {count == 0 ? "There is nothing to restore." : "Done. The keys have new revisions."};
  if (count == 0) return plan;
  plan.is_dangerous = true;
  plan.steps.push_back({absl::StrCat("put ", count, count == 1 ? " key" : " keys"),
                        [&live, keys] { return PutPastKeys(live, *keys); }});
  return plan;
}

}  // namespace pintle::server::cli
