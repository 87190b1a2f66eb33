#include "server/archive/format/contents.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/byte_codec.h"
#include "base/hash64.h"

namespace pintle::server::archive {
namespace {

enum ContentsField : uint32_t {
  kClusterId = 1,
  kTimeline = 2,
  kDataDir = 3,
  kIndex = 4,
  kAuth = 5,
  kHasUsers = 6,
  kWitness = 7,
  kPreviousWitness = 8,
  kPreviousPath = 9,
  kMarks = 10,
  kAuthors = 11,
  kPieces = 12,
  kFirstReadable = 13,
  kEntries = 14,
  kSettingsId = 15,
};

// Differences from the previous mark, which wrap around if the clock has gone back.
std::string EncodeMarks(const std::vector<replica::TimeMark>& marks) {
  std::string out;
  uint64_t revision = 0;
  uint64_t milliseconds = 0;
  for (const replica::TimeMark& mark : marks) {
    const uint64_t revisions = static_cast<uint64_t>(mark.revision) - revision;
    const uint64_t elapsed = static_cast<uint64_t>(absl::ToUnixMillis(mark.time)) - milliseconds;
    base::AppendVarint(out, revisions * 2 + (mark.is_late ? 1 : 0));
    base::AppendVarint(out, elapsed);
    revision += revisions;
    milliseconds += elapsed;
  }
  return out;
}

bool DecodeMarks(std::string_view bytes, std::vector<replica::TimeMark>& marks) {
  uint64_t revision = 0;
  uint64_t milliseconds = 0;
  for (base::ByteReader reader(bytes); !reader.empty();) {
    uint64_t head = 0;
    uint64_t elapsed = 0;
    if (!reader.TakeVarint(head) || !reader.TakeVarint(elapsed)) return false;
    revision += head / 2;
    milliseconds += elapsed;
    marks.push_back({static_cast<int64_t>(revision),
                     absl::FromUnixMillis(static_cast<int64_t>(milliseconds)), head % 2 == 1});
  }
  return true;
}

std::string EncodeAuthors(const std::vector<replica::Authorship>& authors) {
  std::string out;
  int64_t previous = 0;
  for (const replica::Authorship& each : authors) {
    base::AppendVarint(out, static_cast<uint64_t>(each.first_revision - previous));
    base::AppendVarint(out, static_cast<uint64_t>(each.last_revision - each.first_revision));
    base::AppendVarint(out, each.user.size());
    out += each.user;
    previous = each.last_revision;
  }
  return out;
}

bool DecodeAuthors(std::string_view bytes, std::vector<replica::Authorship>& authors) {
  uint64_t previous = 0;
  for (base::ByteReader reader(bytes); !reader.empty();) {
    uint64_t skipped = 0;
    uint64_t length = 0;
    std::string_view user;
    if (!reader.TakeVarint(skipped) || !reader.TakeVarint(length) || !reader.TakeDelimited(user))
      return false;
    const uint64_t first = previous + skipped;
    previous = first + length;
    authors.push_back(
        {static_cast<int64_t>(first), static_cast<int64_t>(previous), std::string(user)});
  }
  return true;
}

bool DecodeField(const base::WireField& field, Contents& contents) {
  if (field.number == kTimeline) return DecodeTimeline(field.bytes, contents.origin.timeline);
  if (field.number == kMarks) return DecodeMarks(field.bytes, contents.marks);
  if (field.number == kAuthors) return DecodeAuthors(field.bytes, contents.authors);
  if (field.number == kClusterId) contents.origin.cluster_id = field.integer;
  if (field.number == kDataDir) contents.origin.data_dirs.push_back(field.integer);
  if (field.number == kSettingsId) contents.origin.settings_ids.push_back(field.integer);
  if (field.number == kIndex) contents.index = field.integer;
  if (field.number == kAuth) contents.auth = field.bytes;
  if (field.number == kHasUsers) contents.has_users = field.integer != 0;
  if (field.number == kWitness) contents.witness = field.integer;
  if (field.number == kPreviousWitness) contents.previous_witness = field.integer;
  if (field.number == kPreviousPath) contents.previous_path = field.bytes;
  if (field.number == kPieces) contents.pieces = field.integer;
  if (field.number == kFirstReadable) contents.first_readable = static_cast<int64_t>(field.integer);
  if (field.number == kEntries) contents.entries = field.bytes;
  return true;
}

}  // namespace

bool Origin::SharesDataWith(const Origin& other) const {
  return std::ranges::find_first_of(data_dirs, other.data_dirs) != data_dirs.end();
}

std::string EncodeContents(const Contents& contents) {
  std::string out;
  base::AppendVarintField(out, kClusterId, contents.origin.cluster_id);
  base::AppendMessageField(out, kTimeline, EncodeTimeline(contents.origin.timeline));
  for (const uint64_t id : contents.origin.data_dirs) base::AppendVarintField(out, kDataDir, id);
  for (const uint64_t id : contents.origin.settings_ids)
    base::AppendVarintField(out, kSettingsId, id);
  base::AppendVarintField(out, kIndex, contents.index);
  base::AppendBytesField(out, kAuth, contents.auth);
  base::AppendVarintField(out, kHasUsers, contents.has_users ? 1 : 0);
  base::AppendVarintField(out, kWitness, contents.witness);
  base::AppendVarintField(out, kPreviousWitness, contents.previous_witness);
  base::AppendBytesField(out, kPreviousPath, contents.previous_path);
  base::AppendBytesField(out, kMarks, EncodeMarks(contents.marks));
  base::AppendBytesField(out, kAuthors, EncodeAuthors(contents.authors));
  base::AppendVarintField(out, kPieces, contents.pieces);
  base::AppendVarintField(out, kFirstReadable, static_cast<uint64_t>(contents.first_readable));
  base::AppendBytesField(out, kEntries, contents.entries);
  return out;
}

bool DecodeContents(std::string_view payload, Contents& contents) {
  base::ByteReader reader(payload);
  for (base::WireField field; base::NextField(reader, field);) {
    if (!DecodeField(field, contents)) return false;
  }
  return reader.ok();
}

void AppendEntry(std::string& entries, std::string_view key, std::string_view value) {
  for (const std::string_view part : {key, value}) {
    base::AppendVarint(entries, part.size());
    entries += part;
  }
}

bool ForEachEntry(std::string_view entries,
                  absl::FunctionRef<bool(std::string_view, std::string_view)> visit) {
  for (base::ByteReader reader(entries); !reader.empty();) {
    std::string_view key;
    std::string_view value;
    if (!reader.TakeDelimited(key) || !reader.TakeDelimited(value) || !visit(key, value))
      return false;
  }
  return true;
}

uint64_t WitnessOf(std::string_view key, std::string_view value) {
  return std::max<uint64_t>(base::Hash64(value, base::Hash64(key, 0)), 1);
}

}  // namespace pintle::server::archive
