#include "server/replica/time/journal.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/byte_codec.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::server::replica {
namespace {

using JournalCursor = JournalWriter::Cursor;

constexpr std::string_view kJournalMeta = "journal";
// A larger change, such as a role with thousands of permissions, is recorded as lost.
constexpr size_t kMaxJournaledChange = size_t{64} << 10;

enum JournalItem : uint8_t {
  kNextStamp,
  kWholeStamp,
  kAuthor,
  kChange,
  kLostChange,
  kItemKinds = 8
};

std::string ChunkName(uint64_t number) { return absl::StrFormat("journal/%016x", number); }

uint64_t JournalMillis(absl::Duration duration) { return absl::ToInt64Milliseconds(duration); }
absl::Duration JournalDuration(uint64_t millis) {
  return absl::Milliseconds(static_cast<int64_t>(millis));
}

void AppendItemHead(std::string& out, JournalCursor& cursor, JournalItem kind, int64_t revision) {
  PINTLE_CHECK(revision >= cursor.at.revision, "revisions never fall");
  base::AppendVarint(out, static_cast<uint64_t>(revision - cursor.at.revision) * kItemKinds + kind);
  cursor.at.revision = revision;
}

void AppendItemText(std::string& out, std::string_view text) {
  base::AppendVarint(out, text.size());
  out += text;
}

void AppendStampItem(std::string& out, JournalCursor& cursor, const TimeMark& at) {
  const TimeMark& last = cursor.at;
  // Both clocks are rounded down, so their steps may differ by a millisecond.
  const absl::Duration step = at.elapsed - last.elapsed;
  const absl::Duration skew = at.time - last.time - step + absl::Milliseconds(1);
  if (at.epoch_number == last.epoch_number && at.error == last.error &&
      JournalMillis(step) < (uint64_t{1} << 60) && JournalMillis(skew) < 3) {
    AppendItemHead(out, cursor, kNextStamp, at.revision);
    base::AppendVarint(out, JournalMillis(step) * 3 + JournalMillis(skew));
  } else {
    AppendItemHead(out, cursor, kWholeStamp, at.revision);
    for (const uint64_t number :
         {at.epoch_number, JournalMillis(at.elapsed), JournalMillis(at.time - absl::UnixEpoch()),
          JournalMillis(at.error)})
      base::AppendVarint(out, number);
  }
  cursor.at = at;
}

void AppendAuthorItem(std::string& out, JournalCursor& cursor, int64_t revision,
                      std::string_view user) {
  AppendItemHead(out, cursor, kAuthor, revision);
  const size_t shared = std::ranges::mismatch(user, cursor.author).in1 - user.begin();
  base::AppendVarint(out, shared);
  AppendItemText(out, user.substr(shared));
  cursor.author = user;
}

// Moves `cursor` past one item. `change` gets the key and the value of a kChange.
bool TakeJournalItem(base::ByteReader& in, JournalCursor& cursor, JournalItem& kind,
                     StateChange& change) {
  uint64_t head = 0;
  uint64_t number = 0;
  std::string_view text;
  if (!in.TakeVarint(head) || !in.TakeVarint(number) ||
      __builtin_add_overflow(cursor.at.revision, head / kItemKinds, &cursor.at.revision))
    return false;
  kind = static_cast<JournalItem>(head % kItemKinds);
  if (kind == kNextStamp) {
    cursor.at.elapsed += JournalDuration(number / 3);
    cursor.at.time += JournalDuration(number / 3 + number % 3 - 1);
  } else if (kind == kWholeStamp) {
    uint64_t elapsed = 0;
    uint64_t time = 0;
    uint64_t error = 0;
    if (!in.TakeVarint(elapsed) || !in.TakeVarint(time) || !in.TakeVarint(error)) return false;
    cursor.at = {cursor.at.revision,       absl::UnixEpoch() + JournalDuration(time),
                 /*is_late=*/false,        number,
                 JournalDuration(elapsed), JournalDuration(error)};
  } else if (kind == kAuthor) {
    if (number > cursor.author.size() || !in.TakeDelimited(text)) return false;
    cursor.author.replace(number, std::string::npos, text);
  } else if (kind == kChange) {
    std::string_view value;
    if (!in.TakeDelimited(text) || !in.TakeDelimited(value)) return false;
    cursor.index += number;
    change = {cursor.index, cursor.at, std::string(text), std::string(value)};
  }
  return kind <= kLostChange;
}

// The revision after which a chunk begins.
int64_t StartOfChunk(std::string_view chunk) {
  uint64_t head = 0;
  base::ByteReader(chunk).TakeVarint(head);
  return static_cast<int64_t>(head / kItemKinds);
}

// Builds the slice of (after, last] from the chunks, in order.
class JournalSlicer {
 public:
  JournalSlicer(int64_t after, int64_t last) : after_(after), last_(last), covered_(after) {}

  bool Add(std::string_view chunk) {
    JournalCursor cursor;
    for (base::ByteReader in(chunk); !in.empty();) {
      JournalItem kind{};
      StateChange change;
      if (!TakeJournalItem(in, cursor, kind, change)) return false;
      const int64_t revision = cursor.at.revision;
      CoverThrough(revision, cursor.at.time + cursor.at.error + absl::Milliseconds(1));
      in_force_ = cursor;
      if (revision < after_ || revision > last_) continue;
      if (kind == kChange) slice_.changes.push_back(std::move(change));
      if (kind == kLostChange) slice_.has_all_changes = false;
    }
    return true;
  }

  JournalSlice Finish(absl::Time now, bool has_start) && {
    CoverThrough(last_, now);
    slice_.has_all_changes &= has_start;
    return std::move(slice_);
  }

 private:
  // `bound`: for revisions from before the journal.
  void CoverThrough(int64_t revision, absl::Time bound) {
    revision = std::min(revision, last_);
    if (revision <= covered_) return;
    TimeMark mark = in_force_ ? in_force_->at : TimeMark{.time = bound, .is_late = true};
    if (!slice_.marks.empty()) {
      mark.revision = slice_.marks.back().revision;
      if (mark == slice_.marks.back()) slice_.marks.pop_back();
    }
    mark.revision = revision;
    slice_.marks.push_back(mark);
    if (in_force_ && !in_force_->author.empty()) {
      std::vector<Authorship>& authors = slice_.authors;
      if (authors.empty() || authors.back().last_revision != covered_ ||
          authors.back().user != in_force_->author)
        authors.push_back({covered_ + 1, revision, in_force_->author});
      authors.back().last_revision = revision;
    }
    covered_ = revision;
  }

  const int64_t after_;
  const int64_t last_;
  int64_t covered_;
  std::optional<JournalCursor> in_force_;
  JournalSlice slice_;
};

}  // namespace

absl::StatusOr<JournalSlice> ReadJournal(const kv::BackendReader& store, int64_t after,
                                         int64_t last, absl::Time now) {
  std::vector<std::string> chunks;
  bool has_start = false;
  PINTLE_RETURN_IF_ERROR(store.Scan(
      kv::ServerKey(ChunkName(0)), kv::ServerKey(ChunkName(UINT64_MAX)),
      [&](std::string_view key, std::string_view chunk) {
        const int64_t start = StartOfChunk(chunk);
        if (start < after) chunks.clear();
        has_start |= start < after || (start == after && key == kv::ServerKey(ChunkName(1)));
        chunks.emplace_back(chunk);
        return start <= last;
      }));
  JournalSlicer slicer(after, last);
  for (const std::string& chunk : chunks) {
    if (!slicer.Add(chunk)) return absl::DataLossError("the store's journal is corrupt");
  }
  return std::move(slicer).Finish(now, has_start);
}

JournalWriter::JournalWriter(kv::Store& store, size_t max_bytes)
    : store_(store), max_bytes_(max_bytes) {
  Reload();
}

// A malformed record is read as far as it goes. The content check then finds the member wrong.
void JournalWriter::Reload() {
  const std::string extent = store_.GetMeta(kJournalMeta).value_or("");
  base::ByteReader numbers(extent);
  if (!numbers.TakeVarint(first_) || !numbers.TakeVarint(last_) ||
      !numbers.TakeVarint(sealed_bytes_))
    first_ = last_ = sealed_bytes_ = 0;
  tail_ = store_.GetMeta(ChunkName(last_)).value_or("");
  cursor_ = {};
  JournalItem kind{};
  StateChange unused;
  for (base::ByteReader in(tail_); !in.empty() && TakeJournalItem(in, cursor_, kind, unused);) {
  }
  cursor_.at.revision = std::min(cursor_.at.revision, store_.applied_revision());
  is_dirty_ = false;
}

void JournalWriter::AddStamp(const TimeMark& at) {
  if (last_ == 0) {
    first_ = last_ = 1;
    StoreExtent();
  }
  MakeRoom(at.revision);
  AppendStampItem(tail_, cursor_, at);
}

void JournalWriter::AddOtherAuthor(int64_t revision, std::string_view user) {
  if (MakeRoom(revision)) AppendAuthorItem(tail_, cursor_, revision, user);
}

void JournalWriter::AddChange(int64_t revision, uint64_t index, std::string_view key,
                              std::string_view value) {
  if (key.size() + value.size() > kMaxJournaledChange) return AddLostChange(revision);
  if (!MakeRoom(revision)) return;
  AppendItemHead(tail_, cursor_, kChange, revision);
  base::AppendVarint(tail_, index - std::exchange(cursor_.index, index));
  AppendItemText(tail_, key);
  AppendItemText(tail_, value);
}

void JournalWriter::AddLostChange(int64_t revision) {
  if (!MakeRoom(revision)) return;
  AppendItemHead(tail_, cursor_, kLostChange, revision);
  base::AppendVarint(tail_, 0);
}

bool JournalWriter::MakeRoom(int64_t revision) {
  if (last_ == 0) return false;
  is_dirty_ = true;
  if (tail_.size() < kChunkBytes) return true;
  sealed_bytes_ += tail_.size();
  store_.PutUnhashedMeta(ChunkName(last_++), std::exchange(tail_, {}));
  while (sealed_bytes_ > max_bytes_ && first_ < last_) DropOldest();
  StoreExtent();
  // Each chunk can be read by itself.
  JournalCursor in_force = std::exchange(cursor_, {});
  in_force.at.revision = revision;
  AppendStampItem(tail_, cursor_, in_force.at);
  if (!in_force.author.empty()) AppendAuthorItem(tail_, cursor_, revision, in_force.author);
  return true;
}

void JournalWriter::DropThrough(int64_t revision) {
  while (first_ + 1 < last_ &&
         StartOfChunk(store_.GetMeta(ChunkName(first_ + 1)).value_or("")) < revision) {
    DropOldest();
    StoreExtent();
  }
}

void JournalWriter::DropOldest() {
  sealed_bytes_ -= store_.GetMeta(ChunkName(first_)).value_or("").size();
  store_.PutUnhashedMeta(ChunkName(first_++), "");
}

void JournalWriter::StoreExtent() {
  std::string extent;
  for (const uint64_t number : {first_, last_, sealed_bytes_}) base::AppendVarint(extent, number);
  store_.PutUnhashedMeta(kJournalMeta, std::move(extent));
}

void JournalWriter::Flush() {
  if (std::exchange(is_dirty_, false)) store_.PutUnhashedMeta(ChunkName(last_), tail_);
}

}  // namespace pintle::server::replica
