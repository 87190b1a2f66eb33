#include "server/kube/controlplane/compactor.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/log.h"
#include "kv/errors.h"
#include "object/text.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr char kCompactRevKey[] = "compact_rev_key";
constexpr char kCompactionMarkerKey[] = "/registry/pintle/compact-by-default";
constexpr char kDefaultNamespaceKey[] = "/registry/namespaces/default";
constexpr absl::Duration kCompactorReadRetry = absl::Milliseconds(200);

// 0 if the key is missing or unreadable.
int64_t ModRevisionOfKey(const kv::ReadView& view, const char* key) {
  const Result<kv::EncodedKeyValue> found = ReadPair(view, key);
  kv::KeyValueView pair;
  return found.ok() && *found != nullptr && kv::ParseKeyValue(**found, pair) ? pair.mod_revision
                                                                             : 0;
}

// Whether any key is not an API server's. A failed read counts as one.
bool HasOtherClientsKeys(const kv::ReadView& view) {
  const std::string zero(1, '\0');
  const kv::KeyRange others[] = {
      {zero, "/registry/"}, {"/registry0", kCompactRevKey}, {kCompactRevKey + zero, zero}};
  return std::any_of(std::begin(others), std::end(others), [&](const kv::KeyRange& range) {
    kv::RangeRequest request;
    request.range = range;
    request.limit = 1;
    request.keys_only = true;
    request.skip_count = true;
    const absl::StatusOr<kv::RangeResult> found = view.Range(request);
    return !found.ok() || !found->kvs.empty();
  });
}

StoreTxn CompactionMarkerIfMissing(const kv::ReadView& view) {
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

void Compactor::Start(net::Executor& executor) {
  executor_ = &executor;
  Read(&Compactor::InspectAtStart);
}

StoreTxn Compactor::PlanMarker(const kv::ReadView& view) {
  if (view.revision() <= 1) saw_empty_store_ = true;
  return saw_empty_store_ && api_used_ ? CompactionMarkerIfMissing(view) : StoreTxn();
}

void Compactor::Read(Step step) {
  member_.LinearizableRead([this, step](absl::StatusOr<std::shared_ptr<const kv::ReadView>> view) {
    executor_->Post([this, step, view = std::move(view)] {
      if (view.ok()) return (this->*step)(**view);
      timer_ = executor_->After(kCompactorReadRetry, [this, step] { Read(step); });
    });
  });
}

void Compactor::Propose(replica::RequestKind kind, std::string body,
                        absl::AnyInvocable<void(const Outcome&)> done) {
  member_.Propose(kind, std::move(body), [this, done = std::move(done)](Outcome outcome) mutable {
    executor_->Post(
        [done = std::move(done), outcome = std::move(outcome)]() mutable { done(outcome); });
  });
}

void Compactor::InspectAtStart(const kv::ReadView& view) {
  if (view.revision() <= 1) saw_empty_store_ = true;
  if (options_.interval <= absl::ZeroDuration()) return;
  MayCompact(view);  // warn now, while the operator watches the upgrade
  ScheduleRound();
}

bool Compactor::MayCompact(const kv::ReadView& view) const {
  if (ModRevisionOfKey(view, kDefaultNamespaceKey) == 0) return false;
  if (options_.is_explicit || ModRevisionOfKey(view, kCompactionMarkerKey) != 0 ||
      !HasOtherClientsKeys(view))
    return true;
  base::LogWarning(
      "history is not compacted, because the store holds keys of other clients outside /registry/; "
      "it will grow until the quota stops writes. Set --api-etcd-compaction-interval=5m or "
      "--auto-compaction-retention to compact all keys, or set either to 0 to keep all history");
  return false;
}

void Compactor::ScheduleRound() {
  timer_ = executor_->After(options_.interval, [this] { Read(&Compactor::RunRound); });
}

void Compactor::RunRound(const kv::ReadView& view) {
  if (!MayCompact(view)) return ScheduleRound();
  const int64_t target = std::exchange(revision_, view.revision());
  const int64_t claim = ModRevisionOfKey(view, kCompactRevKey);
  if (std::exchange(claim_revision_, claim) != claim) return ScheduleRound();
  // Once the default applies, a key that a client adds later must not stop it.
  StoreTxn txn = options_.is_explicit ? StoreTxn() : CompactionMarkerIfMissing(view);
  txn.guards.push_back({kCompactRevKey, claim});
  txn.puts.push_back({kCompactRevKey, StrCat(target), kv::LeaseId()});
  Propose(replica::RequestKind::kTxn, EncodeTxn(txn),
          [this, target](const Outcome& outcome) { OnClaimed(target, outcome); });
}

void Compactor::OnClaimed(int64_t target, const Outcome& outcome) {
  const bool won = outcome.ok() && std::get<kv::TxnResult>(outcome->result).succeeded;
  if (won) revision_ = claim_revision_ = outcome->revision;
  // A store over its quota rejects the claim, and only a compaction can make it writable again.
  const bool is_full = outcome.status() == kv::ErrNoSpace();
  if (!outcome.ok() && !is_full) WarnOfFailedCompaction(outcome.status());
  if ((!won && !is_full) || target == 0) return ScheduleRound();
  Propose(replica::RequestKind::kCompaction, EncodeCompaction(target), [this](const Outcome& done) {
    if (!done.ok() && !kv::IsCompacted(done.status())) WarnOfFailedCompaction(done.status());
    ScheduleRound();
  });
}

}  // namespace pintle::server::kube
