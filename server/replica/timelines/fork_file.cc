#include "server/replica/timelines/fork_file.h"

#include <cstdint>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "server/replica/timelines/timeline_status_codec.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::replica {
namespace {

constexpr char kForkHeader[] = "pintle timelines met";

}  // namespace

std::string ForkPath(const std::string& data_dir) { return data_dir + storage::kForkPath; }

absl::StatusOr<std::optional<Fork>> ReadFork(storage::FileSystem& files,
                                             const std::string& data_dir) {
  const std::string path = ForkPath(data_dir);
  if (!files.Exists(path)) return std::nullopt;
  PINTLE_ASSIGN_OR_RETURN(const std::string text, files.ReadWhole(path));
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  Fork fork;
  int outcome = 0;
  int64_t seconds = 0;
  if (!storage::IsIntact(text) || lines.size() < 5 || lines[0] != kForkHeader ||
      !absl::SimpleAtoi(lines[1], &outcome) || outcome < 1 || outcome > 3 ||
      !absl::SimpleAtoi(lines[2], &seconds) || !ParseTimelineStatusLine(lines[3], fork.own) ||
      !ParseTimelineStatusLine(lines[4], fork.other)) {
    return absl::DataLossError(absl::StrCat(
        path,
        " is corrupt, so this member may have yielded to another timeline. Check `pintle "
        "status` on the other members, then delete the file"));
  }
  fork.outcome = static_cast<Fork::Outcome>(outcome);
  fork.time = absl::FromUnixSeconds(seconds);
  return fork;
}

absl::Status WriteFork(storage::FileSystem& files, const std::string& data_dir, const Fork& fork) {
  return storage::WriteDurably(files, ForkPath(data_dir),
                               storage::WithChecksum(absl::StrFormat(
                                   "%s\n%d\n%d\n%s\n%s\n", kForkHeader,
                                   static_cast<int>(fork.outcome), absl::ToUnixSeconds(fork.time),
                                   TimelineStatusLine(fork.own), TimelineStatusLine(fork.other))));
}

}  // namespace pintle::server::replica
