#include "server/archive/format/contents.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/byte_codec.h"
#include "base/hash64.h"
#include "proto/parse.h"
#include "proto/pintle/archive.pb.h"

namespace pintle::server::archive {
namespace {

// A mark's numbers, of which format 1 has the first two. Each is stored as the difference from the
// previous mark's, which wraps around if a clock has gone back.
using MarkNumbers = std::array<uint64_t, 5>;
size_t NumbersInMark(const SourceCluster& origin) { return origin.epochs.empty() ? 2 : 5; }

std::string EncodeMarks(const std::vector<replica::TimeMark>& marks, size_t count) {
  const auto milliseconds = [](absl::Duration duration) {
    return static_cast<uint64_t>(absl::ToInt64Milliseconds(duration));
  };
  std::string out;
  MarkNumbers previous{};
  for (const replica::TimeMark& mark : marks) {
    const MarkNumbers numbers = {
        static_cast<uint64_t>(mark.revision), static_cast<uint64_t>(absl::ToUnixMillis(mark.time)),
        mark.epoch_number, milliseconds(mark.elapsed), milliseconds(mark.error)};
    base::AppendVarint(out, (numbers[0] - previous[0]) * 2 + (mark.is_late ? 1 : 0));
    for (size_t i = 1; i < count; ++i) base::AppendVarint(out, numbers[i] - previous[i]);
    previous = numbers;
  }
  return out;
}

bool DecodeMarks(std::string_view bytes, size_t count, std::vector<replica::TimeMark>& marks) {
  MarkNumbers numbers{};
  const auto number = [&](size_t i) { return static_cast<int64_t>(numbers[i]); };
  for (base::ByteReader reader(bytes); !reader.empty();) {
    uint64_t head = 0;
    if (!reader.TakeVarint(head)) return false;
    numbers[0] += head / 2;
    for (size_t i = 1; i < count; ++i) {
      uint64_t difference = 0;
      if (!reader.TakeVarint(difference)) return false;
      numbers[i] += difference;
    }
    marks.push_back({number(0), absl::FromUnixMillis(number(1)), head % 2 == 1, numbers[2],
                     absl::Milliseconds(number(3)), absl::Milliseconds(number(4))});
  }
  return true;
}

void EncodeChanges(const Contents& contents, pintlepb::ArchiveContents& message) {
  std::vector<replica::TimeMark> marks;
  for (const replica::StateChange& change : contents.changes) {
    pintlepb::ArchiveContents::Change& added = *message.add_changes();
    added.set_index(change.index);
    added.set_key(change.key);
    added.set_value(change.value);
    marks.push_back(change.at);
  }
  message.set_change_marks(EncodeMarks(marks, NumbersInMark(contents.origin)));
  message.set_has_all_changes(contents.has_all_changes);
}

bool DecodeChanges(const pintlepb::ArchiveContents& message, Contents& contents) {
  std::vector<replica::TimeMark> marks;
  if (!DecodeMarks(message.change_marks(), NumbersInMark(contents.origin), marks) ||
      std::ssize(marks) != message.changes_size())
    return false;
  auto mark = marks.begin();
  for (const pintlepb::ArchiveContents::Change& change : message.changes())
    contents.changes.push_back({change.index(), *mark++, change.key(), change.value()});
  contents.has_all_changes = message.has_all_changes();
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

}  // namespace

bool SourceCluster::SharesDataWith(const SourceCluster& other) const {
  return std::ranges::find_first_of(data_dirs, other.data_dirs) != data_dirs.end();
}

bool SourceCluster::DescendsFrom(uint64_t timeline_id) const {
  return std::ranges::count(timeline.ancestors, timeline_id, &replica::Timeline::Ancestor::id) > 0;
}

std::string EncodeContents(const Contents& contents) {
  const SourceCluster& origin = contents.origin;
  pintlepb::ArchiveContents message;
  message.set_cluster_id(origin.cluster_id);
  message.set_timeline(EncodeTimeline(origin.timeline));
  // A member that has published nothing has the ID 0, which must match no other.
  for (const uint64_t id : origin.data_dirs) {
    if (id != 0) message.add_data_dirs(id);
  }
  for (const uint64_t id : origin.settings_ids) {
    if (id != 0) message.add_settings_ids(id);
  }
  message.set_feature_level(origin.level.level);
  message.set_downgrade_target(origin.level.downgrade_target);
  message.set_retention_ms(absl::ToInt64Milliseconds(origin.retention));
  if (!origin.epochs.empty()) message.set_epochs(EncodeEpochChain(origin.epochs));
  message.set_entries(contents.entries);
  message.set_index(contents.index);
  message.set_auth(contents.auth);
  message.set_has_users(contents.has_users);
  message.set_witness(contents.witness);
  message.set_previous_witness(contents.previous_witness);
  message.set_previous_path(contents.previous_path);
  message.set_marks(EncodeMarks(contents.marks, NumbersInMark(origin)));
  EncodeChanges(contents, message);
  message.set_authors(EncodeAuthors(contents.authors));
  message.set_pieces(contents.pieces);
  message.set_first_readable(contents.first_readable);
  return message.SerializeAsString();
}

bool DecodeContents(std::string_view payload, Contents& contents) {
  pintlepb::ArchiveContents message;
  if (!proto::Parse(payload, message)) return false;
  contents.origin = {
      .cluster_id = message.cluster_id(),
      .data_dirs = {message.data_dirs().begin(), message.data_dirs().end()},
      .settings_ids = {message.settings_ids().begin(), message.settings_ids().end()}};
  contents.origin.level = {message.feature_level(), message.downgrade_target()};
  contents.origin.retention = absl::Milliseconds(message.retention_ms());
  contents.entries = std::move(*message.mutable_entries());
  contents.index = message.index();
  contents.auth = message.auth();
  contents.has_users = message.has_users();
  contents.witness = message.witness();
  contents.previous_witness = message.previous_witness();
  contents.previous_path = message.previous_path();
  contents.pieces = message.pieces();
  contents.first_readable = message.first_readable() == 0 ? 1 : message.first_readable();
  return DecodeTimeline(message.timeline(), contents.origin.timeline) &&
         (message.epochs().empty() || DecodeEpochChain(message.epochs(), contents.origin.epochs)) &&
         DecodeMarks(message.marks(), NumbersInMark(contents.origin), contents.marks) &&
         DecodeChanges(message, contents) && DecodeAuthors(message.authors(), contents.authors);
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
