#include "server/archive/format/contents.h"

#include <algorithm>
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

}  // namespace

bool Origin::SharesDataWith(const Origin& other) const {
  return std::ranges::find_first_of(data_dirs, other.data_dirs) != data_dirs.end();
}

std::string EncodeContents(const Contents& contents) {
  const Origin& origin = contents.origin;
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
  message.set_entries(contents.entries);
  message.set_index(contents.index);
  message.set_auth(contents.auth);
  message.set_has_users(contents.has_users);
  message.set_witness(contents.witness);
  message.set_previous_witness(contents.previous_witness);
  message.set_previous_path(contents.previous_path);
  message.set_marks(EncodeMarks(contents.marks));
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
         DecodeMarks(message.marks(), contents.marks) &&
         DecodeAuthors(message.authors(), contents.authors);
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
