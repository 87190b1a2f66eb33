#include "server/replica/damage/missing_records.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

namespace pintle::server::replica {
namespace {

bool AnySpanHas(const std::vector<kv::RevisionSpan>& spans, kv::Revision revision) {
  const auto span = std::ranges::lower_bound(spans, revision, {}, &kv::RevisionSpan::last);
  return span != spans.end() && span->Contains(revision);
}

// Without `revisions`, which ascend.
std::vector<kv::RevisionSpan> SpansWithout(const std::vector<kv::RevisionSpan>& spans,
                                           const std::vector<kv::Revision>& revisions) {
  std::vector<kv::RevisionSpan> parts;
  for (kv::RevisionSpan rest : spans) {
    for (auto at = std::ranges::lower_bound(revisions, rest.first);
         at != revisions.end() && *at <= rest.last; ++at) {
      if (*at > rest.first) parts.push_back({rest.first, kv::RevisionBefore(*at)});
      rest.first = kv::RevisionAfter(*at);
    }
    if (rest.first <= rest.last) parts.push_back(rest);
  }
  return parts;
}

// Around unknown keys, a view cannot tell a key's last version. But any later one that it knows
// proves that a record is not the last.
void DropReplaced(std::vector<RecordCopy>& records, int64_t through, const kv::ReadView& view) {
  if (records.empty()) return;
  std::map<std::string, kv::Revision, std::less<>> newest;
  const auto key_of = [](const RecordCopy& record) {
    kv::KeyValueView pair;
    kv::ParseKeyValue(*record.value, pair);
    return pair.key;
  };
  for (const RecordCopy& record : records) newest.emplace(key_of(record), kv::Revision());
  for (const kv::RecordOutline& known :
       view.RecordsIn({records.front().id.revision, kv::RevisionBefore({through + 1, 0})})) {
    if (const auto at = newest.find(known.key); at != newest.end()) at->second = known.revision;
  }
  std::erase_if(records, [&](const RecordCopy& record) {
    return record.id.revision.main < newest.find(key_of(record))->second.main;
  });
}

}  // namespace

bool DropCompacted(std::vector<RecordCopy>& records, int64_t compacted, const kv::ReadView& view) {
  bool certain = view.revision() >= compacted;
  std::erase_if(records, [&](const RecordCopy& record) {
    if (record.id.revision.main >= compacted) return false;
    kv::KeyValueView pair;
    if (record.id.tombstone || !kv::ParseKeyValue(*record.value, pair)) return true;
    const auto same = view.Range({.range = {std::string(pair.key), {}},
                                  .revision = std::min(compacted, view.revision()),
                                  .keys_only = true,
                                  .max_mod_revision = record.id.revision.main});
    certain = certain && same.ok();
    return same.ok() && same->kvs.empty();
  });
  if (!certain && view.unknown_through() > 0) DropReplaced(records, compacted, view);
  return certain;
}

MissingRecords MissingRecords::Of(const storage::DamagedSegment& segment,
                                  const kv::ReadView& view) {
  MissingRecords missing;
  for (const kv::Gap& gap : segment.gaps) {
    if (gap.record) missing.known.push_back(*gap.record);
    if (!gap.record) missing.unknown.push_back(gap.span);
  }
  missing.unknown = SpansWithout(missing.unknown, segment.copied);
  if (missing.unknown.empty() || view.unknown_through() > 0) return missing;
  const std::vector<kv::RevisionSpan> spans = std::exchange(missing.unknown, {});
  missing.known = view.RecordsIn({spans.front().first, spans.back().last});
  std::erase_if(missing.known, [&](const kv::RecordOutline& record) {
    return !AnySpanHas(spans, record.revision);
  });
  return missing;
}

std::vector<kv::RevisionSpan> MissingRecords::SpansFrom(kv::Revision from) const {
  std::vector<kv::RevisionSpan> spans;
  const auto add = [&](kv::Revision first, kv::Revision last) {
    if (last >= from && spans.size() < RecordRequest::kMaxSpans)
      spans.push_back({std::max(first, from), last});
  };
  for (const kv::RecordOutline& record : known) add(record.revision, record.revision);
  for (const kv::RevisionSpan& span : unknown) add(span.first, span.last);
  return spans;
}

std::vector<RecordCopy> MissingRecords::CachedIn(const kv::ReadView& view) const {
  std::vector<RecordCopy> copies;
  for (const kv::RecordOutline& record : known) {
    const kv::EncodedKeyValue cached = view.CachedRecord(record.revision);
    if (cached != nullptr && record.Matches(*cached))
      copies.push_back({{record.revision, record.tombstone}, cached});
  }
  return copies;
}

bool MissingRecords::Includes(const RecordCopy& copy) const {
  const kv::Revision revision = copy.id.revision;
  const auto record = std::ranges::lower_bound(known, revision, {}, &kv::RecordOutline::revision);
  if (record != known.end() && record->revision == revision) return record->Matches(*copy.value);
  return AnySpanHas(unknown, revision);
}

}  // namespace pintle::server::replica
