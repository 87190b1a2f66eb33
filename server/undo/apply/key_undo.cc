#include "server/undo/apply/key_undo.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/advice.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/plan/earlier_deletions.h"
#include "server/undo/plan/planner.h"
#include "server/undo/plan/unknown_authors.h"

namespace pintle::server::undo {
namespace {

struct PlannedKey : UndoRow {
  VersionPtr version;
  VersionPtr basis;
  bool may_create = true;
  int64_t live_revision = 0;  // 0: it does not exist
};

std::string ValueOfVersion(const LifeVersion& version) {
  return std::string(Str(version.object.Unpack(), "value"));
}

void DecideExistingKey(const UndoRequest& request, const kv::KeyValueView& live, PlannedKey& key) {
  key.live_revision = live.mod_revision;
  const bool is_same = ValueOfVersion(*key.version) == live.value;
  if (key.action == UndoAction::kCreate && is_same) {
    key.action = key.is_partial && !key.conflicts.empty() ? UndoAction::kLeave : UndoAction::kKeep;
    if (key.action == UndoAction::kKeep) key.AddNote("exists, with the same value");
  } else if (const VersionPtr& known = key.action == UndoAction::kDelete ? key.version : key.basis;
             known != nullptr && ValueOfVersion(*known) != live.value && !request.forces) {
    key.action = UndoAction::kLeave;
    key.AddNote("changed since; --force-conflicts reverses it anyway");
  } else if (key.action == UndoAction::kCreate) {
    key.action = request.overwrites ? UndoAction::kOverwrite : UndoAction::kKeep;
    key.is_partial |= !request.overwrites;
    if (!request.overwrites) key.AddNote("exists, with another value; --overwrite replaces it");
  }
}

class KeyPlanner {
 public:
  KeyPlanner(Past& past, const UndoRequest& request, LiveStore& live, KeyPlan& plan)
      : past_(past), request_(request), live_(live), plan_(plan), planner_(request) {}

  absl::Status Run(size_t keys_per_part) {
    PINTLE_ASSIGN_OR_RETURN(Selector selector, Select());
    for (const Target& part : PartsOfTarget(selector, keys_per_part))
      PINTLE_RETURN_IF_ERROR(PlanPart(part, selector));
    if (selector.moment && !has_existed_) return NothingMatchesAt(selector, request_.target());
    if (selector.moment && !request_.target().is_single()) SuggestEarlierDeletions(selector);
    if (unknown_authors_ > 0)
      plan_.warnings.push_back(UnknownAuthorsWarning(request_, unknown_authors_));
    PINTLE_RETURN_IF_ERROR(planner_.CheckMatched(plan_.warnings));
    if (has_objects_) {
      const std::string advice = "For those, pass --kubeconfig, and no --prefix.";
      if (plan_.size() == 0)
        return base::Obstacle("the selection has only Kubernetes objects", advice);
      plan_.warnings.push_back("Kubernetes objects are left out. " + advice);
      plan_.misses_changes = true;
    }
    plan_.heading = selector.Heading(request_);
    return CheckDoubt(selector.doubt, request_, "--endpoint", plan_.warnings);
  }

 private:
  absl::StatusOr<Selector> Select() {
    uint64_t cluster_id = 0;
    const auto live_revision = [&]() -> absl::StatusOr<int64_t> {
      PINTLE_ASSIGN_OR_RETURN(const LiveStore::Header header, live_.ReadHeader());
      cluster_id = header.cluster_id;
      return header.revision;
    };
    PINTLE_ASSIGN_OR_RETURN(Selector selector,
                            FindSelector(past_, request_, nullptr, live_revision));
    PINTLE_ASSIGN_OR_RETURN(const uint64_t past_id, past_.ClusterId());
    if (past_id != 0 && past_id != cluster_id) {
      selector.doubt = "the keys come from a cluster with another ID";
      if (selector.moment) selector.has_later_changes = false;  // a copy takes the whole state
    }
    return selector;
  }

  // Errors are ignored here. They only make the parts uneven, and the reads of the parts meet them
  // again if they matter.
  std::vector<Target> PartsOfTarget(const Selector& selector, size_t keys_per_part) const {
    if (request_.target().is_single()) return {request_.target()};
    KeyParts parts(request_.target(), keys_per_part);
    const archive::ChangeSource& changes = past_.changes();
    if (selector.moment) past_.ValuesAt(*selector.moment, parts.AsFilter()).IgnoreError();
    // --at also selects the keys that were created since.
    if (request_.at && selector.has_later_changes)
      changes.ValuesAt(past_.RevisionAt({}).value_or(selector.after), parts.AsFilter())
          .IgnoreError();
    if (!selector.moment) {
      const auto unreached = [](const archive::Change&) { return absl::OkStatus(); };
      changes.ReadChanges({parts.AsFilter(), selector.after, selector.until}, unreached)
          .IgnoreError();
    }
    return parts.Parts();
  }

  absl::Status PlanPart(const Target& part, Selector& selector) {
    UndoRequest request = request_;
    request.selection.targets = {part};
    PINTLE_ASSIGN_OR_RETURN(const UndoScope scope,
                            ReadUndoScope(past_, request, selector, nullptr, nullptr));
    NoteScope(scope);
    PINTLE_ASSIGN_OR_RETURN(const std::vector<UndoChoice> choices, planner_.Plan(scope));
    std::vector<PlannedKey> keys;
    keys.reserve(choices.size());
    for (const UndoChoice& choice : choices) {
      if (!scope.left_out.contains(choice.life->key))
        keys.push_back({UndoRow::Of(choice), choice.version, choice.basis, choice.may_create});
    }
    PINTLE_RETURN_IF_ERROR(CompareWithLive(keys));
    for (PlannedKey& key : keys) {
      if (key.needs_write() && key.live_revision == 0) DecideMissingKey(key);
      PINTLE_RETURN_IF_ERROR(SkipIfLeaseHasEnded(key));
      plan_.Add(key,
                {key.key, key.live_revision, ValueOfVersion(*key.version), key.version->lease});
    }
    return absl::OkStatus();
  }

  void NoteScope(const UndoScope& scope) {
    for (const std::string& warning : scope.warnings) {
      if (std::ranges::count(plan_.warnings, warning) == 0) plan_.warnings.push_back(warning);
    }
    plan_.misses_changes |= scope.misses_changes;
    unknown_authors_ += scope.unknown_authors;
    has_objects_ |= !scope.left_out.empty();
    for (const auto& [key, lives] : scope.lives->by_key()) {
      has_existed_ |= !lives.front().creation;
      if (lives.front().deletion)
        last_write_ = std::max(last_write_, lives.front().first->mod_revision);
    }
  }

  absl::Status CompareWithLive(std::vector<PlannedKey>& keys) const {
    if (keys.empty()) return absl::OkStatus();
    return live_.ForEachKey(keys.front().key, keys.back().key, [&](const kv::KeyValueView& pair) {
      const auto known = std::ranges::lower_bound(keys, pair.key, std::less<>(), &PlannedKey::key);
      if (known != keys.end() && known->key == pair.key && known->needs_write())
        DecideExistingKey(request_, pair, *known);
    });
  }

  static void DecideMissingKey(PlannedKey& key) {
    if (key.action != UndoAction::kDelete && key.may_create) return;
    key.action = key.action == UndoAction::kDelete ? UndoAction::kSkip : UndoAction::kLeave;
    key.AddNote("deleted since");
  }

  // Without its lease, a lock or a registration would stay for ever.
  absl::Status SkipIfLeaseHasEnded(PlannedKey& key) {
    const kv::LeaseId lease = key.version->lease;
    if (!lease || !key.needs_write() || key.action == UndoAction::kDelete) return absl::OkStatus();
    const auto [known, is_new] = is_lease_alive_.try_emplace(lease, false);
    if (is_new) {
      PINTLE_ASSIGN_OR_RETURN(known->second, live_.IsLeaseAlive(lease));
    }
    if (known->second) return absl::OkStatus();
    key.action = UndoAction::kSkip;
    key.is_partial = true;
    key.AddNote("cannot return: its lease has ended");
    return absl::OkStatus();
  }

  // A failure is ignored, because the plan does not need the files before its moment.
  void SuggestEarlierDeletions(const Selector& selector) {
    std::string warning =
        FindEarlierDeletionsUnderPrefix(past_, request_, selector, last_write_).value_or("");
    if (warning.empty()) return;
    plan_.warnings.push_back(std::move(warning));
    plan_.misses_changes |= selector.deleter.has_value();  // they may be part of that deletion
  }

  Past& past_;
  const UndoRequest& request_;
  LiveStore& live_;
  KeyPlan& plan_;
  UndoPlanner planner_;
  std::map<kv::LeaseId, bool> is_lease_alive_;
  // Of all parts so far.
  bool has_existed_ = false;  // some key did at the selector's start
  bool has_objects_ = false;  // the selection has Kubernetes objects too
  int64_t unknown_authors_ = 0;
  int64_t last_write_ = 0;  // the newest revision that a deleted key had at the start
};

}  // namespace

absl::Status PlanKeys(Past& past, const UndoRequest& request, LiveStore& live, KeyPlan& plan,
                      size_t keys_per_part) {
  PINTLE_CHECK(request.selection.names_keys(), "objects are restored through their API");
  const Target& target = request.target();
  if (target.key().starts_with(kDefaultKeyRoot) ||
      target.key().starts_with(request.selection.keys.prefix())) {
    return base::Obstacle(
        target.text() + " belongs to Kubernetes objects, whose old UIDs must not return",
        "Name the object instead, as TYPE/NAME.");
  }
  return KeyPlanner(past, request, live, plan).Run(keys_per_part);
}

absl::Status WriteKeys(KeyPlan& plan, bool deletes, LiveStore& live, Console& console) {
  constexpr size_t kMaxOffered = 128;  // a store takes no more in one request by default
  int64_t changed = 0;
  std::vector<size_t> rows;
  std::vector<ConditionalWrite> writes;
  for (size_t next = 0;;) {
    for (; next < plan.size() && rows.size() < kMaxOffered; ++next) {
      const UndoAction action = plan.ActionAt(next);
      if (action >= UndoAction::kKeep || (action == UndoAction::kDelete) != deletes) continue;
      rows.push_back(next);
      writes.push_back(plan.WriteAt(next));
    }
    if (rows.empty()) break;
    if (console.IsInterrupted()) return absl::CancelledError("interrupted");
    PINTLE_ASSIGN_OR_RETURN(const std::vector<bool> happened, live.Write(writes));
    PINTLE_CHECK(!happened.empty() && happened.size() <= rows.size(),
                 "a request has some of the writes");
    for (size_t i = 0; i < happened.size(); ++i) {
      if (happened[i]) {
        plan.NoteWritten(rows[i]);
      } else {
        plan.NoteChangedMeanwhile(rows[i]);
        ++changed;
      }
    }
    rows.erase(rows.begin(), rows.begin() + std::ssize(happened));
    writes.erase(writes.begin(), writes.begin() + std::ssize(happened));
  }
  if (changed == 0) return absl::OkStatus();
  return absl::AbortedError(StrCat(changed, " keys were written meanwhile, and were left alone"));
}

}  // namespace pintle::server::undo
