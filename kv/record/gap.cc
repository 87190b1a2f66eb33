#include "kv/record/gap.h"

#include <algorithm>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/check.h"
#include "kv/record/record.h"

namespace pintle::kv {
namespace {

constexpr char kGapPayload[] = "pintle/gap";
constexpr int64_t kMaxSubRevision = UINT32_MAX;  // the key index has 32 bits for it

std::string EncodeGap(const Gap& gap) {
  std::string out;
  const RevisionSpan& span = gap.span;
  for (const int64_t number : {span.first.main, span.first.sub, span.last.main, span.last.sub})
    base::AppendVarint(out, static_cast<uint64_t>(number));
  if (!gap.record) return out;
  const RecordOutline& record = *gap.record;
  for (const int64_t number : {static_cast<int64_t>(record.record_bytes), record.create_revision,
                               record.version, record.lease.value()})
    base::AppendVarint(out, static_cast<uint64_t>(number));
  return out + record.key;
}

Gap DecodeGap(std::string_view bytes) {
  base::ByteReader reader(bytes);
  const auto take = [&reader] {
    uint64_t number = 0;
    reader.TakeVarint(number);
    return static_cast<int64_t>(number);
  };
  Gap gap{.span = {{take(), take()}, {take(), take()}}};
  if (reader.empty()) return gap;
  RecordOutline& record = gap.record.emplace();
  record.revision = gap.span.first;
  record.record_bytes = static_cast<uint64_t>(take());
  record.create_revision = take();
  record.version = take();
  record.lease = LeaseId(take());
  record.tombstone = record.version == 0;
  record.key = reader.rest();
  return gap;
}

}  // namespace

Revision RevisionAfter(Revision revision) {
  if (revision.sub >= kMaxSubRevision) return {revision.main + 1, 0};
  return {revision.main, revision.sub + 1};
}

Revision RevisionBefore(Revision revision) {
  if (revision.sub == 0) return {revision.main - 1, kMaxSubRevision};
  return {revision.main, revision.sub - 1};
}

bool RecordOutline::Matches(std::string_view encoded) const {
  KeyValueView pair;
  if (encoded.size() != record_bytes || !ParseKeyValue(encoded, pair)) return false;
  if (pair.key != key || pair.mod_revision != revision.main || (pair.version == 0) != tombstone)
    return false;
  return version == 0 || (pair.version == version && pair.create_revision == create_revision &&
                          pair.lease == lease);
}

// The payload stays out of the message, which clients see: it may hold another user's key.
absl::Status UnreadableError(std::string_view message, const Gap& gap) {
  absl::Status status = absl::DataLossError(std::string(message));
  status.SetPayload(kGapPayload, absl::Cord(EncodeGap(gap)));
  return status;
}

absl::Status UnknownKeysError(int64_t through) {
  return UnreadableError(
      absl::StrCat("pintle: the store is corrupt: records of unknown keys up to revision ", through,
                   " are unreadable, and the request may depend on them"),
      {.span = {{}, {through, kMaxSubRevision}}});
}

bool IsUnreadable(const absl::Status& status) { return status.GetPayload(kGapPayload).has_value(); }

absl::Status ScanAroundGaps(
    const BackendReader& reader, RevisionSpan span,
    const std::function<bool(std::string_view key, std::string_view value)>& visit,
    const std::function<bool(const Gap& gap, const absl::Status& error)>& visit_gap) {
  const std::string end = RecordKey(RevisionAfter(span.last), /*tombstone=*/false);
  while (span.first <= span.last) {
    absl::Status status = reader.Scan(RecordKey(span.first, /*tombstone=*/false), end, visit);
    const auto payload = status.GetPayload(kGapPayload);
    if (!payload.has_value()) return status;
    Gap gap = DecodeGap(std::string(*payload));
    PINTLE_CHECK(gap.span.last >= span.first, "a scan reports no gap that lies before it");
    gap.span = {std::max(gap.span.first, span.first), std::min(gap.span.last, span.last)};
    if (!visit_gap(gap, status)) break;
    span.first = RevisionAfter(gap.span.last);
  }
  return absl::OkStatus();
}

}  // namespace pintle::kv
