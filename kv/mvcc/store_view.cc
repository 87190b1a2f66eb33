#include "kv/mvcc/store_view.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/mvcc/range.h"
#include "kv/mvcc/txn.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"

namespace pintle::kv {
namespace {

// How often a read of "now" goes on to a newer view when a compaction pulls the old one away from
// under it.
constexpr int kMaxOvertaken = 8;

// The oldest revision that a read-only transaction looks at.
int64_t OldestRead(const TxnRequest& request, int64_t newest) {
  int64_t oldest = newest;
  for (const auto* branch : {&request.success, &request.failure}) {
    for (const TxnOp& op : *branch) {
      const auto* range = std::get_if<RangeRequest>(&op);
      if (range != nullptr && range->revision > 0) oldest = std::min(oldest, range->revision);
    }
  }
  return oldest;
}

// The store is gone, or has got another content, and with it the newer view that would know.
absl::Status Replaced() { return absl::UnavailableError("the store is being replaced"); }

}  // namespace

int64_t StoreView::ReadableFrom() const {
  return std::max(content_.compact_revision, shared_->compact_revision.load());
}

RangeSource StoreView::Source() const {
  return {.root = content_.keys,
          .revision = content_.revision,
          .compact_revision = ReadableFrom(),
          .records = shared_->records};
}

absl::Status StoreView::Explain(const absl::Status& status, int64_t at) const {
  if (!absl::IsNotFound(status)) return status;
  if (at < ReadableFrom()) return ErrCompacted();
  return ErrRecordMissing();
}

absl::Status StoreView::ReadFailed(const absl::Status& status, int64_t revision) const {
  absl::Status explained = Explain(status, revision);
  shared_->Note(explained);
  return explained;
}

absl::StatusOr<RangeResult> StoreView::RangeHere(const RangeRequest& request, ReadLimits limits,
                                                 ReadPlanPtr& unread) const {
  const RangeSource source = Source();
  PINTLE_ASSIGN_OR_RETURN(const int64_t at, ReadRevision(source, request));
  limits.peak_bytes = static_cast<size_t>(content_.size.max_read_bytes());
  ReadPlanner planner(limits, shared_->past_counts);
  RangeResult result;
  if (const absl::Status status = planner.Range(source, request, at, 0, result); !status.ok())
    return ReadFailed(status, at);
  if (!planner.complete()) unread = planner.TakePlan(shared_from_this());
  result.term = term();
  return result;
}

absl::StatusOr<RangeResult> StoreView::Plan(const RangeRequest& request, ReadLimits limits,
                                            ReadPlanPtr& unread) const {
  PINTLE_RETURN_IF_ERROR(CheckKnown(request));
  const StoreView* view = this;
  std::shared_ptr<const StoreView> held;
  for (int i = 0; i < kMaxOvertaken; ++i) {
    auto result = view->RangeHere(request, limits, unread);
    if (result.ok()) return result;
    if (request.revision > 0 || !IsCompacted(result.status())) return result;
    auto newer = shared_->views.With([](const SharedState::Views& views) { return views.newest; });
    if (newer == nullptr) return Replaced();
    if (newer.get() == view) return result;
    held = std::move(newer);
    view = held.get();
  }
  return absl::UnavailableError("the read was repeatedly interrupted by compactions");
}

absl::StatusOr<TxnResult> StoreView::Plan(const TxnRequest& request, ReadLimits limits,
                                          ReadPlanPtr& unread) const {
  PINTLE_RETURN_IF_ERROR(CheckKnown(request));
  limits.peak_bytes = static_cast<size_t>(content_.size.max_read_bytes());
  const bool is_last_try = limits.steps == ReadLimits().steps;
  if (is_last_try) limits.steps = MaxStepsOfTxn(content_.keys);
  std::shared_ptr<const StoreView> view = shared_from_this();
  for (int i = 0; i < kMaxOvertaken; ++i) {
    ReadPlanner planner(limits, shared_->past_counts);
    auto result = ReadTxn(view->Source(), request, planner);
    if (result.ok()) {
      if (!planner.complete()) unread = planner.TakePlan(view);
      result->term = view->term();
      return result;
    }
    if (is_last_try && absl::IsCancelled(result.status())) return ErrTxnReadsTooMuch();
    const int64_t oldest = OldestRead(request, view->content_.revision);
    const absl::Status status = view->ReadFailed(result.status(), oldest);
    auto newer = shared_->views.With([](const SharedState::Views& views) { return views.newest; });
    if (!IsCompacted(status) || newer == view) return status;
    if (newer == nullptr) return Replaced();
    view = std::move(newer);
  }
  return absl::UnavailableError("the read was repeatedly interrupted by compactions");
}

absl::StatusOr<std::vector<EncodedKeyValue>> StoreView::Find(std::span<const std::string_view> keys,
                                                             int64_t revision,
                                                             size_t max_bytes) const {
  RangeRequest request{.range = {}, .revision = revision};
  PINTLE_ASSIGN_OR_RETURN(const int64_t at, ReadRevision(Source(), request));
  std::vector<Revision> records;
  std::vector<size_t> places;
  size_t count = 0;
  for (size_t bytes = 0; count < keys.size() && bytes < max_bytes; ++count) {
    request.range.key = base::BytesOrView::View(keys[count]);
    PINTLE_RETURN_IF_ERROR(CheckKnown(request));
    const KeyEntry* const entry = KeyTree::Find(content_.keys, keys[count]);
    const auto version = entry == nullptr ? std::nullopt : entry->VersionAt(at);
    if (!version) continue;
    records.push_back({version->main, version->sub});
    places.push_back(count);
    bytes += version->record_bytes;
  }
  absl::StatusOr<std::vector<EncodedKeyValue>> read = shared_->records.GetAll(records);
  if (!read.ok()) return ReadFailed(read.status(), at);
  std::vector<EncodedKeyValue> pairs(count);
  for (size_t i = 0; i < places.size(); ++i) pairs[places[i]] = std::move((*read)[i]);
  return pairs;
}

EncodedKeyValue StoreView::Record(Revision revision) const {
  auto pair = shared_->records.Get(revision);
  shared_->Note(pair.status());
  return pair.ok() ? *std::move(pair) : nullptr;
}

void StoreView::PrefetchRecord(Revision revision) const { shared_->records.Prefetch(revision); }

std::optional<LeaseInfo> StoreView::Lease(LeaseId id) const {
  const auto lease = FindLease(content_.leases, id);
  if (!lease.has_value()) return std::nullopt;
  return ToInfo(*lease);
}

// What is stored now. It holds its backend, but not this view.
std::shared_ptr<const BackendReader> StoreView::Freeze() const {
  struct Frozen {
    std::shared_ptr<Backend> backend;
    std::unique_ptr<const BackendReader> reader;  // goes first
  };
  auto frozen = std::make_shared<Frozen>(Frozen{shared_->backend, shared_->backend->NewSnapshot()});
  return {frozen, frozen->reader.get()};
}

std::unique_ptr<ContentHash> StoreView::StartContentHash() const {
  return std::make_unique<ContentHash>(Freeze());
}

absl::StatusOr<std::unique_ptr<KvHash>> StoreView::StartKvHash(KvHash::Span span) const {
  if (unknown_through() > 0) return UnknownKeysError(unknown_through());
  std::shared_ptr<const BackendReader> content = Freeze();
  // Records are deleted only after a newer view has said up to where.
  if (shared_->compact_revision > content_.compact_revision) return ErrCompacted();
  return std::make_unique<KvHash>(
      KvHash::Parts{std::move(content), shared_from_this(), content_.keys}, span);
}

void StoreView::VisitSizes(std::string_view from, int64_t since, const VisitSize& visit) const {
  const auto measure = [&](const KeyEntry& entry) {
    KeySize size{.key = entry.key(), .live = entry.live()};
    const auto add = [&](const OldVersion& version, int64_t& total) {
      const int64_t bytes = version.bytes_with_key();
      total += bytes;
      ++size.versions;
      if (version.main <= since) return;
      ++size.writes;
      size.written_bytes += bytes;
    };
    add(entry.AsOld(), size.live ? size.live_bytes : size.history_bytes);
    for (const OldVersion& old : entry.past().items()) add(old, size.history_bytes);
    return visit(size);
  };
  WalkRange<Visiting::kAll>(content_.keys, {.key = std::string(from), .end = std::string(1, '\0')},
                            measure);
}

}  // namespace pintle::kv
