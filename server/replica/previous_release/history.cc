#include "server/replica/previous_release/history.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "server/replica/lineage/log_epochs.h"

namespace pintle::server::replica::previous_release {
namespace {

constexpr uint64_t kMaxEntriesBeforeMark = 8;

std::optional<uint32_t> MarkOfTerm(const raft::RawNode& node, raft::IndexRange term) {
  std::vector<raft::Entry> entries;
  node.ReadLog({term.first + 1, std::min(term.last, term.first + kMaxEntriesBeforeMark)}, entries);
  for (const raft::Entry& entry : entries) {
    if (const uint64_t request = RequestIdOf(entry); request != 0)
      return base::Crc32c(absl::StrCat(entry.id.index.value(), " ", request));
  }
  return std::nullopt;
}

}  // namespace

raft::EntryId History::last() const {
  if (committed.empty()) return {};
  return {committed.rbegin()->first, committed.rbegin()->second.last};
}

// Terms never decrease along a log, so the two neighbouring terms decide.
bool History::Excludes(raft::EntryId entry) const {
  if (entry.term == raft::Term{}) return false;
  const auto later = committed.upper_bound(entry.term);
  if (later != committed.end() && entry.index >= later->second.first) return true;
  auto earlier = committed.lower_bound(entry.term);
  return earlier != committed.begin() && entry.index <= (--earlier)->second.last;
}

bool History::ConflictsWith(const History& other) const {
  for (const auto& [term, range] : other.committed) {
    if (Excludes({term, range.first}) || Excludes({term, range.last})) return true;
  }
  return std::ranges::any_of(other.marks, [this](const auto& mark) {
    const auto own = marks.find(mark.first);
    return own != marks.end() && own->second != mark.second;
  });
}

bool History::IsUnrelatedTo(const History& other) const {
  if (committed.empty() || other.committed.empty()) return false;
  const raft::Term term = std::min(last().term, other.last().term);
  return !committed.contains(term) || !other.committed.contains(term);
}

void History::Add(raft::Term term, raft::IndexRange range) {
  if (range.empty()) return;
  raft::IndexRange& kept = committed.try_emplace(term, range).first->second;
  kept = {std::min(kept.first, range.first), std::max(kept.last, range.last)};
  if (committed.size() > kMaxTerms) committed.erase(committed.begin());
}

void History::Extend(const raft::RawNode& node) {
  const raft::Term known = std::max(last().term, raft::Term{1});
  // The marks of entries that a later leader has replaced say nothing about this member's data.
  marks.erase(marks.upper_bound(last().term), marks.end());
  for (raft::EntryId end = node.last_entry(); end.term >= known;) {
    const raft::Index first = FirstOfTerm(node, end);
    Add(end.term, {first, std::min(end.index, node.commit_index())});
    // A term's first entry is no request, so it may be the log's base, if it is known as the first.
    if (first < node.first_index() && !Excludes({end.term, first - 1})) break;
    if (const std::optional<uint32_t> mark = MarkOfTerm(node, {first, end.index})) {
      marks[end.term] = *mark;
    } else {
      marks.erase(end.term);
    }
    end = {node.TermAt(first - 1).value_or(raft::Term{}), first - 1};
  }
  while (marks.size() > kMaxTerms) marks.erase(marks.begin());
}

void History::LimitTo(const raft::RawNode& node) {
  const raft::Index commit = node.commit_index();
  while (last().index > commit && node.TermAt(last().index) != last().term) {
    raft::IndexRange& range = committed.rbegin()->second;
    range.last = commit;
    if (range.empty()) committed.erase(last().term);
  }
  History logged;
  logged.Extend(node);
  if (ConflictsWith(logged)) *this = logged;
}

// Two members that have committed entries of one term agree on all earlier entries.
bool History::FillGaps(const History& peer) {
  const raft::EntryId end = last();
  if (!peer.committed.contains(end.term) || ConflictsWith(peer)) return false;
  const std::string before = EncodeHistory(*this);
  for (const auto& [term, range] : peer.committed)
    Add(term, {range.first, std::min(range.last, end.index)});
  return EncodeHistory(*this) != before;
}

std::string EncodeHistory(const History& history) {
  std::string out;
  base::AppendVarint(out, history.committed.size());
  for (const auto& [term, range] : history.committed) {
    base::AppendVarint(out, term.value());
    base::AppendVarint(out, range.first.value());
    base::AppendVarint(out, range.last - range.first);
  }
  for (const auto& [term, mark] : history.marks) {
    base::AppendVarint(out, term.value());
    base::AppendFixed32(out, mark);
  }
  return out;
}

bool DecodeHistory(std::string_view bytes, History& history) {
  base::ByteReader reader(bytes);
  uint64_t count = 0;
  uint64_t term = 0;
  if (!reader.TakeVarint(count) || count > History::kMaxTerms) return false;
  for (; count > 0; --count) {
    uint64_t first = 0;
    uint64_t more = 0;
    if (!reader.TakeVarint(term) || !reader.TakeVarint(first) || !reader.TakeVarint(more))
      return false;
    history.committed[raft::Term(term)] = {raft::Index(first), raft::Index(first + more)};
  }
  while (!reader.empty() && history.marks.size() < History::kMaxTerms) {
    if (!reader.TakeVarint(term) || !reader.TakeFixed32(history.marks[raft::Term(term)]))
      return false;
  }
  return reader.empty();
}

}  // namespace pintle::server::replica::previous_release
