#include "server/storage/store/dead_set.h"

#include <algorithm>
#include <iterator>

namespace pintle::server::storage {
namespace {

constexpr uint64_t kRevisionsPerMark = 128;

// From the previous revision to the next.
bool TakeDelta(base::ByteReader& reader, kv::Revision& revision) {
  uint64_t main = 0;
  uint64_t sub = 0;
  if (!reader.TakeVarint(main) || !reader.TakeVarint(sub)) return false;
  revision = {static_cast<int64_t>(static_cast<uint64_t>(revision.main) + main),
              static_cast<int64_t>(sub)};
  return true;
}

bool DecodeDeltas(std::string_view deltas, std::vector<kv::Revision>& revisions) {
  base::ByteReader reader(deltas);
  for (kv::Revision revision; !reader.empty() && TakeDelta(reader, revision);)
    revisions.push_back(revision);
  return reader.ok();
}

}  // namespace

DeadSet::DeadSet(std::span<const kv::Revision> revisions, uint64_t record_bytes)
    : record_bytes_(record_bytes) {
  int64_t previous = 0;
  for (const kv::Revision revision : revisions) {
    base::AppendVarint(deltas_, static_cast<uint64_t>(revision.main - previous));
    base::AppendVarint(deltas_, static_cast<uint64_t>(revision.sub));
    previous = revision.main;
    if (++count_ % kRevisionsPerMark == 0) marks_.push_back({revision, deltas_.size()});
  }
  deltas_.shrink_to_fit();
}

DeadSet DeadSet::Union(std::span<const DeadSet* const> parts) {
  std::vector<kv::Revision> revisions;
  uint64_t record_bytes = 0;
  for (const DeadSet* part : parts) {
    DecodeDeltas(part->deltas_, revisions);
    record_bytes += part->record_bytes_;
  }
  if (parts.size() == 2) {
    std::ranges::inplace_merge(revisions, revisions.begin() + parts[0]->count_);
  } else {
    std::ranges::sort(revisions);
  }
  return {revisions, record_bytes};
}

std::vector<kv::Revision> DeadSet::revisions() const {
  std::vector<kv::Revision> all;
  DecodeDeltas(deltas_, all);
  return all;
}

void DeadSet::AppendTo(std::string& out) const {
  base::AppendVarint(out, record_bytes_);
  base::AppendVarint(out, deltas_.size());
  out.append(deltas_);
}

std::optional<DeadSet> DeadSet::Take(base::ByteReader& reader) {
  uint64_t record_bytes = 0;
  std::string_view deltas;
  std::vector<kv::Revision> revisions;
  if (!reader.TakeVarint(record_bytes) || !reader.TakeDelimited(deltas) ||
      !DecodeDeltas(deltas, revisions) || !std::ranges::is_sorted(revisions)) {
    return std::nullopt;
  }
  return DeadSet(revisions, record_bytes);
}

bool DeadSet::Cursor::Contains(kv::Revision revision) {
  const std::span<const Mark> ahead = std::span(set_.marks_).subspan(next_mark_);
  if (!ahead.empty() && ahead.front().revision <= revision) {
    const auto after = std::ranges::upper_bound(ahead, revision, {}, &Mark::revision);
    next_mark_ += after - ahead.begin();
    current_ = std::prev(after)->revision;
    reader_ = base::ByteReader(std::string_view(set_.deltas_).substr(std::prev(after)->offset));
  }
  while (current_ < revision && !reader_.empty()) TakeDelta(reader_, current_);
  return current_ == revision;
}

}  // namespace pintle::server::storage
