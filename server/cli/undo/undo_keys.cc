#include "server/cli/undo/undo_keys.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/client/live_keys.h"
#include "server/cli/core/terminal.h"
#include "server/cli/inspect/printable.h"
#include "server/cli/undo/versions/choices.h"

namespace pintle::server::cli {
namespace {

struct PastKey {
  enum class Action : uint8_t {
    kCreate,
    kOverwrite,
    kKeepEqual,
    kKeepDifferent,
    kLeaseEnded,
    kLeave
  };

  std::string value;
  kv::LeaseId lease;
  Action action = Action::kCreate;
  std::string why_left{};
  int64_t live_revision = 0;

  bool is_written() const { return action == Action::kCreate || action == Action::kOverwrite; }
};
using PastKeys = std::map<std::string, PastKey>;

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
  if (keys.empty()) return absl::OkStatus();
  const kv::KeyRange range{keys.begin()->first,
                           keys.size() == 1 ? "" : keys.rbegin()->first + '\0'};
  const auto compare = [&](const kv::KeyValueView& pair) {
    const auto known = keys.find(std::string(pair.key));
    if (known == keys.end() || !known->second.why_left.empty()) return;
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
  constexpr std::array<std::array<const char*, 2>, 6> kTexts = {
      {{"create", ""},
       {"overwrite", ""},
       {"keep", "exists, with the same value"},
       {"keep", "exists, with another value; --overwrite replaces it"},
       {"skip", "cannot return: its lease has ended"},
       {"leave", ""}}};
  TableRows rows = {{"ACTION", "KEY", "NOTE"}};
  for (size_t action = 0; action < kTexts.size(); ++action) {
    int64_t count = 0;
    for (const auto& [key, past] : keys) {
      if (static_cast<size_t>(past.action) == action && ++count <= kMaxRowsPerAction)
        rows.push_back(
            {kTexts[action][0], inspect::Printable(key), kTexts[action][1] + past.why_left});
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
  const Target& target = request.target();
  if (target.key().starts_with(kObjectsPrefix) ||
      target.key().starts_with(request.selection.keys.prefix())) {
    return Obstacle(
        target.text() + " belongs to Kubernetes objects, whose old UIDs must not return",
        "Name the object instead, as TYPE/NAME.");
  }
  uint64_t cluster_id = 0;
  const auto live_revision = [&]() -> absl::StatusOr<int64_t> {
    PINTLE_ASSIGN_OR_RETURN(const LiveState now,
                            ForEachLiveKey(live, {target.key().empty() ? "-" : target.key(), ""},
                                           [](const kv::KeyValueView&) {}));
    cluster_id = now.cluster_id;
    return now.revision;
  };
  PINTLE_ASSIGN_OR_RETURN(UndoStart start, FindUndoStart(past, request, nullptr, live_revision));
  PINTLE_ASSIGN_OR_RETURN(const uint64_t past_id, past.ClusterId());
  if (past_id != 0 && past_id != cluster_id) {
    start.doubt = "the keys come from a cluster with another ID";
    if (start.moment) start.has_later_changes = false;  // a copy takes the whole state
  }
  PINTLE_ASSIGN_OR_RETURN(const UndoScope scope, ReadUndoScope(past, request, start, nullptr));
  PINTLE_ASSIGN_OR_RETURN(const UndoChoices choices, ChooseVersions(request, scope));
  Plan plan{.warnings = choices.warnings};
  if (!scope.left_out.empty()) {
    const std::string advice = "For those, pass --kubeconfig, and no --prefix.";
    if (choices.all.empty()) return Obstacle("the selection has only Kubernetes objects", advice);
    plan.warnings.push_back("Kubernetes objects are left out. " + advice);
  }
  PINTLE_RETURN_IF_ERROR(CheckDoubt(start.doubt, request, "--endpoint", plan.warnings));
  const auto keys = std::make_shared<PastKeys>();
  for (const UndoChoice& choice : choices.all) {
    const auto action =
        choice.why_left.empty() ? PastKey::Action::kCreate : PastKey::Action::kLeave;
    (*keys)[choice.life->key] = {choice.version->value, choice.version->lease, action,
                                 choice.why_left};
  }
  PINTLE_RETURN_IF_ERROR(DecideKeys(request, live, *keys));
  Say(absl::StrCat(start.Heading(request), "\n\n", KeyPlanTable(*keys)));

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
