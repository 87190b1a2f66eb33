#include "server/storage/peer_notes.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::storage {
namespace {

constexpr char kFirstLine[] = "pintle peers\n";
constexpr char kAsOf[] = "as-of";
constexpr char kAt[] = "at";

std::string TextOf(const PeerNotes::Notes& notes, kv::Sequence as_of) {
  std::string text = kFirstLine;
  absl::StrAppendFormat(&text, "%s %x\n", kAsOf, as_of.value());
  for (const auto& [member, note] : notes) {
    const DataDirId& id = note.data_dir;
    if (id != DataDirId{}) {
      absl::StrAppendFormat(&text, "%x %016x %016x\n", member.value(), id.high, id.low);
    }
    if (note.urls.empty()) continue;
    absl::StrAppendFormat(&text, "%x %s %s\n", member.value(), kAt, absl::StrJoin(note.urls, " "));
  }
  return WithChecksum(std::move(text));
}

// Lines of another kind are passed over: another version may have added them.
void Parse(const std::string& text, PeerNotes::Notes& notes, kv::Sequence& as_of) {
  for (const std::string& line : std::vector<std::string>(absl::StrSplit(text, '\n'))) {
    const std::vector<std::string> fields = absl::StrSplit(line, ' ');
    uint64_t number = 0;
    DataDirId id;
    if (fields.size() == 2 && fields[0] == kAsOf && absl::SimpleHexAtoi(fields[1], &number)) {
      as_of = kv::Sequence(number);
    }
    if (fields.size() < 3 || !absl::SimpleHexAtoi(fields[0], &number)) continue;
    if (fields[1] == kAt) {
      notes[raft::MemberId(number)].urls.assign(fields.begin() + 2, fields.end());
    } else if (fields.size() == 3 && absl::SimpleHexAtoi(fields[1], &id.high) &&
               absl::SimpleHexAtoi(fields[2], &id.low)) {
      notes[raft::MemberId(number)].data_dir = id;
    }
  }
}

}  // namespace

PeerNotes::PeerNotes(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {
  const absl::StatusOr<std::string> text = files_.ReadWhole(path_);
  if (absl::IsNotFound(text.status())) return;
  if (text.ok() && IsIntact(*text)) {
    Parse(*text, notes_, as_of_);
    return;
  }
  base::LogWarning("{} is corrupt and will be rewritten", path_);
  written_ = false;
}

DataDirId PeerNotes::DataDirOf(raft::MemberId member) const {
  const auto found = notes_.find(member);
  return found == notes_.end() ? DataDirId{} : found->second.data_dir;
}

absl::Status PeerNotes::Note(kv::Sequence now, const Notes& members,
                             const std::vector<raft::MemberId>& removed) {
  const Notes before = notes_;
  // A store that is filled again from the log goes through all that was true before.
  const bool newest = now >= as_of_;
  for (const auto& [member, told] : members) {
    PeerNote& note = notes_[member];
    if (note.data_dir == DataDirId{}) note.data_dir = told.data_dir;
    if (newest || note.urls.empty()) note.urls = told.urls;
  }
  for (const raft::MemberId member : removed) notes_.erase(member);
  written_ = written_ && notes_ == before;
  if (newest && !written_) as_of_ = now;
  if (written_) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(WriteDurably(files_, path_, TextOf(notes_, as_of_)));
  written_ = true;
  return absl::OkStatus();
}

}  // namespace pintle::server::storage
