#include "server/cli/undo/undo_keys.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "proto/etcd/rpc.pb.h"
#include "server/activity/printable.h"
#include "server/cli/client/live_keys.h"
#include "server/cli/core/terminal.h"

namespace pintle::server::cli {
namespace {

struct PlannedKey : undo::UndoRow {
  undo::VersionPtr version;
  undo::VersionPtr basis;
  bool may_create = true;
  int64_t live_revision = 0;
};
using PlannedKeys = std::map<std::string, PlannedKey, std::less<>>;

std::string ValueOfVersion(const undo::LifeVersion& version) {
  return std::string(Str(version.object.Unpack(), "value"));
}

void DecideExistingKey(const undo::UndoRequest& request, const kv::KeyValueView& live,
                       PlannedKey& key) {
  key.live_revision = live.mod_revision;
  const bool is_same = ValueOfVersion(*key.version) == live.value;
  if (key.action == undo::UndoAction::kCreate && is_same) {
    key.action = key.is_partial && !key.conflicts.empty() ? undo::UndoAction::kLeave
                                                          : undo::UndoAction::kKeep;
    if (key.action == undo::UndoAction::kKeep) key.AddNote("exists, with the same value");
  } else if (const undo::VersionPtr& known =
                 key.action == undo::UndoAction::kDelete ? key.version : key.basis;
             known != nullptr && ValueOfVersion(*known) != live.value && !request.forces) {
    key.action = undo::UndoAction::kLeave;
    key.AddNote("changed since; --force-conflicts reverses it anyway");
  } else if (key.action == undo::UndoAction::kCreate) {
    key.action = request.overwrites ? undo::UndoAction::kOverwrite : undo::UndoAction::kKeep;
    key.is_partial |= !request.overwrites;
    if (!request.overwrites) key.AddNote("exists, with another value; --overwrite replaces it");
  }
}

absl::Status DecideKeys(const undo::UndoRequest& request, Client& live, PlannedKeys& keys) {
  if (keys.empty()) return absl::OkStatus();
  const kv::KeyRange range{keys.begin()->first,
                           keys.size() == 1 ? "" : keys.rbegin()->first + '\0'};
  const auto compare = [&](const kv::KeyValueView& pair) {
    const auto known = keys.find(pair.key);
    if (known != keys.end() && known->second.needs_write())
      DecideExistingKey(request, pair, known->second);
  };
  PINTLE_RETURN_IF_ERROR(ForEachLiveKey(live, range, compare).status());
  std::map<kv::LeaseId, bool> is_alive;
  for (auto& [name, key] : keys) {
    const kv::LeaseId lease = key.version->lease;
    if (key.needs_write() && key.live_revision == 0 &&
        (key.action == undo::UndoAction::kDelete || !key.may_create)) {
      key.action = key.action == undo::UndoAction::kDelete ? undo::UndoAction::kSkip
                                                           : undo::UndoAction::kLeave;
      key.AddNote("deleted since");
    }
    if (!lease || !key.needs_write() || key.action == undo::UndoAction::kDelete) continue;
    if (!is_alive.contains(lease)) {
      etcdserverpb::LeaseTimeToLiveRequest ask;
      ask.set_id(lease.value());
      PINTLE_ASSIGN_OR_RETURN(const auto response, live.Call<etcdserverpb::LeaseTimeToLiveResponse>(
                                                       "Lease/LeaseTimeToLive", ask));
      is_alive[lease] = response.ttl() > 0;
    }
    if (is_alive[lease]) continue;
    // Without its lease, a lock or a registration would stay for ever.
    key.action = undo::UndoAction::kSkip;
    key.is_partial = true;
    key.AddNote("cannot return: its lease has ended");
  }
  return absl::OkStatus();
}

void AddGuardedWrite(const PlannedKey& key, etcdserverpb::TxnRequest& txn) {
  etcdserverpb::Compare& unchanged = *txn.add_compare();
  unchanged.set_key(key.key);
  unchanged.set_target(etcdserverpb::Compare::MOD);
  unchanged.set_mod_revision(key.live_revision);
  if (key.action == undo::UndoAction::kDelete)
    return txn.add_success()->mutable_request_delete_range()->set_key(key.key);
  etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(key.key);
  put.set_value(ValueOfVersion(*key.version));
  put.set_lease(key.version->lease.value());
}

absl::Status WriteKeys(Client& live, const std::vector<PlannedKey*>& keys, UndoReport& report) {
  constexpr int kMaxWritesPerBatch = 16;  // below any sensible --max-txn-ops
  constexpr size_t kMaxBatchBytes = size_t{256} << 10;
  int64_t changed = 0;
  for (size_t next = 0; next < keys.size();) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    etcdserverpb::TxnRequest batch;
    for (size_t end = next; end < keys.size() && batch.success_size() < kMaxWritesPerBatch; ++end) {
      AddGuardedWrite(*keys[end], *batch.add_success()->mutable_request_txn());
      if (batch.ByteSizeLong() <= kMaxBatchBytes) continue;
      if (end > next) batch.mutable_success()->RemoveLast();
      break;
    }
    PINTLE_ASSIGN_OR_RETURN(const auto response, live.Call<etcdserverpb::TxnResponse>(
                                                     "KV/Txn", batch, absl::Seconds(30)));
    if (response.responses_size() != batch.success_size())
      return absl::DataLossError("invalid response to KV/Txn");
    for (const etcdserverpb::ResponseOp& each : response.responses()) {
      PlannedKey& key = *keys[next++];
      if (each.response_txn().succeeded()) {
        key.action = undo::UndoAction::kKeep;
        report.has_written = true;
      } else {
        key.result = absl::AbortedError("it was written meanwhile");
        ++changed;
      }
    }
  }
  if (changed == 0) return absl::OkStatus();
  return absl::AbortedError(StrCat(changed, " keys were written meanwhile, and were left alone"));
}

void ReportKeys(const std::shared_ptr<PlannedKeys>& keys, Client& live, UndoReport& report) {
  constexpr int kMaxRowsPerAction = 20;
  std::vector<const undo::UndoRow*> rows;
  std::map<std::string, std::vector<PlannedKey*>, std::greater<>> writes;  // "put" comes first
  std::map<undo::UndoAction, int> counts;
  for (auto& [name, key] : *keys) {
    key.label = activity::Printable(name);
    if (++counts[key.action] > kMaxRowsPerAction && key.action != undo::UndoAction::kLeave)
      key.group = "other keys";
    rows.push_back(&key);
    if (key.needs_write())
      writes[key.action == undo::UndoAction::kDelete ? "delete " : "put "].push_back(&key);
  }
  std::ranges::stable_sort(rows, {}, &undo::UndoRow::action);
  report.SetRows(std::move(rows), keys);
  report.PrintPlan();
  for (const auto& [verb, each] : writes) {
    report.plan.steps.push_back(
        {StrCat(verb, each.size(), each.size() == 1 ? " key" : " keys"),
         [&live, &report, written = each] { return WriteKeys(live, written, report); }});
  }
}

}  // namespace

absl::Status PlanKeyUndo(Past& past, const undo::UndoRequest& request, Client& live,
                         UndoReport& report) {
  const undo::Target& target = request.target();
  if (target.key().starts_with(undo::kObjectsPrefix) ||
      target.key().starts_with(request.selection.keys.prefix())) {
    return Obstacle(
        target.text() + " belongs to Kubernetes objects, whose old UIDs must not return",
        "Name the object instead, as TYPE/NAME.");
  }
  uint64_t cluster_id = 0;
  const auto live_revision = [&]() -> absl::StatusOr<int64_t> {
    // It reads no key, because the user may be allowed only a few.
    PINTLE_ASSIGN_OR_RETURN(
        const auto now, live.Call<etcdserverpb::TxnResponse>("KV/Txn", etcdserverpb::TxnRequest()));
    cluster_id = now.header().cluster_id();
    return now.header().revision();
  };
  PINTLE_ASSIGN_OR_RETURN(undo::Selector selector,
                          FindSelector(past, request, nullptr, live_revision));
  PINTLE_ASSIGN_OR_RETURN(const uint64_t past_id, past.ClusterId());
  if (past_id != 0 && past_id != cluster_id) {
    selector.doubt = "the keys come from a cluster with another ID";
    if (selector.moment) selector.has_later_changes = false;  // a copy takes the whole state
  }
  PINTLE_ASSIGN_OR_RETURN(const undo::UndoScope scope,
                          ReadUndoScope(past, request, selector, nullptr, nullptr));
  std::vector<std::string>& warnings = report.plan.warnings = scope.warnings;
  PINTLE_ASSIGN_OR_RETURN(const std::vector<undo::UndoChoice> choices,
                          PlanUndo(request, scope, warnings));
  const auto keys = std::make_shared<PlannedKeys>();
  for (const undo::UndoChoice& choice : choices) {
    if (!scope.left_out.contains(choice.life->key))
      (*keys)[choice.life->key] = {undo::UndoRow::Of(choice), choice.version, choice.basis,
                                   choice.may_create};
  }
  if (!scope.left_out.empty()) {
    const std::string advice = "For those, pass --kubeconfig, and no --prefix.";
    if (keys->empty()) return Obstacle("the selection has only Kubernetes objects", advice);
    warnings.push_back("Kubernetes objects are left out. " + advice);
  }
  PINTLE_RETURN_IF_ERROR(CheckDoubt(selector.doubt, request, "--endpoint", warnings));
  PINTLE_RETURN_IF_ERROR(DecideKeys(request, live, *keys));
  report.heading = selector.Heading(request);
  report.misses_changes = scope.misses_changes || !scope.left_out.empty();
  ReportKeys(keys, live, report);
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
