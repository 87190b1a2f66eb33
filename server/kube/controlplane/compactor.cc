#include "server/kube/controlplane/compactor.h"

#include <initializer_list>
#include <utility>

#include "base/log.h"
#include "kv/errors.h"
#include "object/storage_key.h"
#include "object/text.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr char kCompactionMarkerKey[] = "/registry/pintle/compact-by-default";
constexpr char kDefaultNamespaceKey[] = "/registry/namespaces/default";
// Pintle's only keys outside /registry/ (server/process/keyring/join_token.h).
constexpr char kJoinTokenKeys[] = "/pintle/join-tokens/";

// Whether any key is outside `prefixes`, which are sorted and end with a slash, and is not
// kCompactRevKey. A failed read counts as one.
bool HasKeysOutside(const StoreView& view, std::initializer_list<std::string> prefixes) {
  const auto has_keys = [&view](const std::string& from, const std::string& end) {
    const absl::StatusOr<kv::RangeResult> found =
        view.Range({.range = {from, end}, .limit = 1, .keys_only = true, .skip_count = true});
    return !found.ok() || !found->kvs.empty();
  };
  const std::string zero(1, '\0');
  std::string from = zero;
  for (const std::string& prefix : prefixes) {
    if (has_keys(from, prefix)) return true;
    from = prefix.substr(0, prefix.size() - 1) + '0';  // '0' follows '/'
  }
  return has_keys(from, kCompactRevKey) || has_keys(kCompactRevKey + zero, zero);
}

bool HasOtherClientsKeys(const StoreView& view) {
  return HasKeysOutside(view, {kJoinTokenKeys, "/registry/"});
}

// No client has stored anything, whatever Pintle has for itself.
bool IsUnusedStore(const StoreView& view) {
  return view.revision() <= 1 || !HasKeysOutside(view, {kJoinTokenKeys, "/registry/pintle/"});
}

StoreTxn CompactionMarkerIfMissing(const StoreView& view) {
  StoreTxn txn;
  if (ModRevisionOfKey(view, kCompactionMarkerKey) != 0) return txn;
  txn.guards.push_back({kCompactionMarkerKey, 0});
  txn.puts.push_back({kCompactionMarkerKey, "true", kv::LeaseId()});
  return txn;
}

void WarnOfFailedCompaction(const absl::Status& status) {
  base::LogWarning("periodic compaction failed and will be retried: {}",
                   std::string(status.message()));
}

}  // namespace

void Compactor::Run(const RoundPtr& round) {
  if (std::exchange(has_inspected_, true)) {
    return store_.Read(ResumeIn(round, [this, round](const absl::StatusOr<StoreView>& view) {
      view.ok() ? Claim(round, *view) : WarnOfFailedCompaction(view.status());
    }));
  }
  // A member that has begun to serve has confirmed its view with a quorum.
  const StoreView view = store_.view();
  if (IsUnusedStore(view)) saw_empty_store_ = true;
  if (is_on()) MayCompact(view);  // warn now, while the operator watches the upgrade
}

StoreTxn Compactor::PlanMarker(const StoreView& view) {
  if (IsUnusedStore(view)) saw_empty_store_ = true;
  return saw_empty_store_ && api_used_ ? CompactionMarkerIfMissing(view) : StoreTxn();
}

void Compactor::Announce() { store_.SetApiCompacts(is_on() && Applies(store_.view())); }

bool Compactor::Applies(const StoreView& view) const {
  return options_.is_explicit || ModRevisionOfKey(view, kCompactionMarkerKey) != 0 ||
         !HasOtherClientsKeys(view);
}

bool Compactor::MayCompact(const StoreView& view) const {
  if (ModRevisionOfKey(view, kDefaultNamespaceKey) == 0) return false;
  if (Applies(view)) return true;
  base::LogWarning(
      "history is not compacted, because the store holds keys of other clients outside /registry/; "
      "it will grow until the quota stops writes. Set --api-etcd-compaction-interval=5m or "
      "--auto-compaction-retention to compact all keys, or set either to 0 to keep all history");
  return false;
}

void Compactor::Claim(const RoundPtr& round, const StoreView& view) {
  if (!MayCompact(view)) return;
  const int64_t target = std::exchange(revision_, view.revision());
  const int64_t claim = ModRevisionOfKey(view, kCompactRevKey);
  if (std::exchange(claim_revision_, claim) != claim) return;
  // Once the default applies, a key that a client adds later must not stop it.
  StoreTxn txn = options_.is_explicit ? StoreTxn() : CompactionMarkerIfMissing(view);
  txn.guards.push_back({kCompactRevKey, claim});
  txn.puts.push_back({kCompactRevKey, StrCat(target), kv::LeaseId()});
  store_.Commit(txn, ResumeIn(round, [this, round, target](const auto& outcome) {
                  OnClaimed(round, target, outcome);
                }));
}

void Compactor::OnClaimed(const RoundPtr& round, int64_t target,
                          const absl::StatusOr<Committed>& outcome) {
  const bool won = outcome.ok() && outcome->succeeded;
  if (won) revision_ = claim_revision_ = outcome->revision;
  // The quota or a budget may reject the claim, and then only a compaction can make space.
  const bool is_full =
      !outcome.ok() && FromMember(outcome.status(), true).reason == "InsufficientStorage";
  if (!outcome.ok() && !is_full) WarnOfFailedCompaction(outcome.status());
  if ((!won && !is_full) || target == 0) return;
  store_.Compact(target, ResumeIn(round, [](const absl::Status& status) {
                   if (!status.ok() && !kv::IsCompacted(status)) WarnOfFailedCompaction(status);
                 }));
}

}  // namespace pintle::server::kube
