#include "server/convert/takeover/etcd_wal.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "proto/etcd/files.pb.h"
#include "proto/parse.h"

namespace pintle::server::takeover {
namespace {

constexpr uint64_t kMostIndex = INT64_MAX;  // one can count on from there
constexpr size_t kLengthBytes = 8;
constexpr uint64_t kLengthMask = (uint64_t{1} << 56) - 1;
// What a disk writes as a whole: a torn write leaves some of them as they were, which is zeros.
constexpr uint64_t kSectorBytes = 512;

// The number of the file in its name; nullopt: it is none of the log's.
std::optional<uint64_t> SequenceOf(std::string_view name) {
  constexpr size_t kDigits = 16;
  if (name.size() != 2 * kDigits + 5 || name[kDigits] != '-' || !name.ends_with(".wal"))
    return std::nullopt;
  uint64_t sequence = 0;
  const char* end = name.data() + kDigits;
  const auto [parsed, error] = std::from_chars(name.data(), end, sequence, 16);
  if (error != std::errc() || parsed != end) return std::nullopt;
  return sequence;
}

// `at`: where `bytes` begin in their file.
bool HasZeroSector(std::string_view bytes, uint64_t at) {
  while (!bytes.empty()) {
    const std::string_view sector = bytes.substr(0, kSectorBytes - at % kSectorBytes);
    if (sector.find_first_not_of('\0') == std::string_view::npos) return true;
    bytes.remove_prefix(sector.size());
    at += sector.size();
  }
  return false;
}

}  // namespace

absl::StatusOr<std::unique_ptr<EtcdWal>> EtcdWal::Read(storage::FileSystem& files,
                                                       const std::string& folder,
                                                       const backup::StoppableProgress& progress,
                                                       Writer writer) {
  std::unique_ptr<EtcdWal> wal(new EtcdWal(files, folder));
  wal->writer_ = writer;
  PINTLE_RETURN_IF_ERROR(wal->FindFiles());
  uint64_t all = 0;
  for (const auto& file : wal->open_) all += file->Size().value_or(0);
  for (uint64_t done = 0;; ++wal->file_) {
    PINTLE_RETURN_IF_ERROR(progress("reading etcd's WAL", done, all));
    PINTLE_RETURN_IF_ERROR(wal->ReadFile());
    if (wal->in_last_file()) break;
    done += std::exchange(wal->offset_, 0);
  }
  if (wal->member_id_ == 0 || wal->cluster_id_ == 0)
    return absl::DataLossError(
        "etcd's WAL in " + folder +
        " has no member or cluster ID, and etcd would not start either. To create a new cluster "
        "from its database, run: pintle snapshot restore <data-dir>/member/snap/db "
        "--skip-hash-check --data-dir=<new directory>");
  return wal;
}

// etcd completes a file before it creates the next, so the names are listed first.
absl::Status EtcdWal::ReadMore(Writer writer) {
  writer_ = writer;
  torn_.clear();
  PINTLE_RETURN_IF_ERROR(FindFiles());
  for (;; ++file_, offset_ = 0) {
    PINTLE_RETURN_IF_ERROR(ReadFile());
    if (in_last_file()) return absl::OkStatus();
  }
}

void EtcdWal::DropBefore(raft::Index index) {
  for (; first_ < index && entries_.size() > 1; ++first_) entries_.pop_front();
  if (entries_.empty()) return;
  for (uint32_t file = 0; file < entries_.front().file; ++file) open_[file].reset();
}

// Old files are removed from the front, so that all up to the newest follow each other.
absl::Status EtcdWal::FindFiles() {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(folder_));
  for (const std::string& name : names) {
    const std::optional<uint64_t> sequence = SequenceOf(name);
    if (!sequence || (!names_.empty() && name <= names_.back())) continue;
    if (!names_.empty() && SequenceOf(names_.back()) != *sequence - 1) {
      if (!open_.empty()) return absl::AbortedError("etcd deleted WAL files before they were read");
      names_.clear();
    }
    names_.push_back(name);
  }
  while (open_.size() < names_.size()) {
    PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<storage::File> file,
                            files_.OpenForRead(absl::StrCat(folder_, "/", names_[open_.size()])));
    open_.push_back(std::move(file));
  }
  if (!names_.empty()) return absl::OkStatus();
  return absl::NotFoundError(
      absl::StrCat("no etcd WAL found in ", folder_,
                   ": use the same --wal-dir as etcd did, or none if it had none; if etcd never "
                   "ran here, use an empty data directory"));
}

// The end of the file, if a write that was cut short is what is there; else damage.
absl::Status EtcdWal::EndOr(bool torn, uint64_t at, const char* what) {
  std::string where = absl::StrCat(folder_, "/", names_[file_], ", byte ", at, ": ", what);
  if ((torn || writer_ == Writer::kRunning) && in_last_file()) {
    torn_ = std::move(where);
    return absl::OkStatus();
  }
  return absl::DataLossError(
      absl::StrCat("etcd's WAL is corrupt (", where,
                   "), and etcd would not start either. Restore this member's data directory, or "
                   "remove the member and add it again with an empty one"));
}

// In growing pieces: most of the newest file is empty, and a follower comes back often.
absl::Status EtcdWal::ReadFile() {
  constexpr uint64_t kLargestPiece = uint64_t{4} << 20;
  PINTLE_ASSIGN_OR_RETURN(const uint64_t file_bytes, open_[file_]->Size());
  if (file_bytes > kMaxFileBytes)
    return absl::DataLossError(
        absl::StrCat(folder_, "/", names_[file_], " is too large to be an etcd WAL file"));
  std::string bytes;
  for (uint64_t wanted = kLengthBytes, piece = 16 << 10; wanted > 0 && offset_ < file_bytes;
       piece = std::min(2 * piece, kLargestPiece)) {
    bytes.resize(std::min(std::max(wanted, piece), file_bytes - offset_));
    PINTLE_ASSIGN_OR_RETURN(const size_t read,
                            open_[file_]->ReadAt(offset_, bytes.size(), bytes.data()));
    const uint64_t end = read < bytes.size() ? offset_ + read : file_bytes;
    PINTLE_RETURN_IF_ERROR(ReadRecords({bytes.data(), read}, end, wanted));
  }
  return absl::OkStatus();
}

// `bytes` begin at offset_. `wanted`: how many the next record needs; 0 at the end of the file.
absl::Status EtcdWal::ReadRecords(std::string_view bytes, uint64_t file_bytes, uint64_t& wanted) {
  wanted = 0;
  Record record;  // its buffer is reused
  while (offset_ < file_bytes) {
    if (file_bytes - offset_ < kLengthBytes)
      return EndOr(true, offset_, "a record length is truncated");
    uint64_t length = 0;
    if (!base::ByteReader(bytes).TakeFixed64(length)) {
      wanted = kLengthBytes;
      break;
    }
    if (length == 0) break;  // room that was made ahead of need
    const uint64_t size = length & kLengthMask;
    const uint64_t all = kLengthBytes + size + ((length >> 63) != 0 ? (length >> 56) & 7 : 0);
    if (all > file_bytes - offset_) return EndOr(true, offset_, "a record is truncated");
    if (all > bytes.size()) {
      wanted = all;
      break;
    }
    const std::string_view framed = bytes.substr(kLengthBytes, all - kLengthBytes);
    if (!proto::Parse(framed.substr(0, size), record) || !TakeChecksum(record).ok()) {
      const bool torn =
          record.type() != kChecksumRecord && HasZeroSector(framed, offset_ + kLengthBytes);
      return EndOr(torn, offset_, "a record is corrupt");
    }
    if (const absl::Status taken = Take(record, size); !taken.ok()) {
      writer_ = Writer::kStopped;  // the record is complete
      return EndOr(false, offset_, std::string(taken.message()).c_str());
    }
    offset_ += all;
    bytes.remove_prefix(all);
  }
  return absl::OkStatus();
}

absl::Status EtcdWal::TakeChecksum(const Record& record) {
  if (record.type() == kChecksumRecord) {
    // The first file that is there continues one that is not.
    const bool fits = checksum_ == 0 || checksum_ == record.crc();
    checksum_ = record.crc();
    return fits ? absl::OkStatus() : absl::DataLossError("");
  }
  const uint32_t checksum = base::ExtendCrc32c(checksum_, record.data());
  if (checksum != record.crc()) return absl::DataLossError("");
  checksum_ = checksum;
  return absl::OkStatus();
}

absl::Status EtcdWal::Take(const Record& record, uint64_t record_bytes) {
  switch (record.type()) {
    case kMetadataRecord:
      return TakeMetadata(record.data());
    case kEntryRecord:
      return TakeEntry(record.data(), record_bytes);
    case kStateRecord:
      return TakeHardState(record.data());
    case kChecksumRecord:
      return absl::OkStatus();
    case kSnapshotRecord:
      return TakeSnapshot(record.data());
    default:
      return absl::DataLossError("a record has an unknown type");
  }
}

absl::Status EtcdWal::TakeMetadata(std::string_view data) {
  if (!metadata_.empty() && metadata_ != data)
    return absl::DataLossError("the WAL contains records of two different members");
  metadata_ = data;
  etcdfilepb::WalMetadata metadata;
  if (!proto::Parse(data, metadata))
    return absl::DataLossError("the metadata record cannot be read");
  member_id_ = metadata.member_id();
  cluster_id_ = metadata.cluster_id();
  return absl::OkStatus();
}

absl::Status EtcdWal::TakeHardState(std::string_view data) {
  etcdfilepb::HardState state;
  if (!proto::Parse(data, state)) return absl::DataLossError("a hard state record cannot be read");
  hard_state_ = {.term = raft::Term(state.term()),
                 .vote = raft::MemberId(state.vote()),
                 .commit_index = raft::Index(state.commit())};
  return absl::OkStatus();
}

absl::Status EtcdWal::TakeEntry(std::string_view data, uint64_t record_bytes) {
  etcdfilepb::Entry entry;
  if (!proto::Parse(data, entry) || entry.index() == 0 || entry.index() > kMostIndex ||
      entry.type() > static_cast<uint64_t>(EtcdEntryType::kConfChangeV2))
    return absl::DataLossError("an entry cannot be read");
  const raft::Index at(entry.index());
  // A snapshot of the leader's takes the place of entries that never came.
  const bool behind_snapshot =
      at > last() + 1 && !snapshots_.empty() && snapshots_.back().index + 1 == at;
  if (entries_.empty() || at < first_ || behind_snapshot) {
    entries_.clear();
    first_ = at;
  }
  if (at > last() + 1) return absl::DataLossError("entries are missing");
  entries_.resize(at - first_);  // what was behind is replaced
  entries_.push_back({.term = entry.term(),
                      .offset = offset_ + kLengthBytes,
                      .bytes = static_cast<uint32_t>(record_bytes),
                      .file = file_,
                      .type = static_cast<EtcdEntryType>(entry.type())});
  return absl::OkStatus();
}

absl::Status EtcdWal::TakeSnapshot(std::string_view data) {
  etcdfilepb::WalSnapshot snapshot;
  if (!proto::Parse(data, snapshot) || snapshot.index() > kMostIndex)
    return absl::DataLossError("a snapshot record cannot be read");
  snapshots_.push_back({raft::Term(snapshot.term()), raft::Index(snapshot.index())});
  return absl::OkStatus();
}

std::vector<raft::EntryId> EtcdWal::snapshots() const {
  std::vector<raft::EntryId> valid;
  std::ranges::copy_if(snapshots_, std::back_inserter(valid), [this](const raft::EntryId& id) {
    return id.index <= hard_state_.commit_index;
  });
  return valid;
}

absl::StatusOr<std::string> EtcdWal::DataOf(raft::Index index) const {
  const Entry& place = At(index);
  std::string bytes(place.bytes, '\0');
  PINTLE_ASSIGN_OR_RETURN(const size_t read,
                          open_[place.file]->ReadAt(place.offset, bytes.size(), bytes.data()));
  Record record;
  etcdfilepb::Entry entry;
  if (read < bytes.size() || !proto::Parse(bytes, record) || !proto::Parse(record.data(), entry))
    return absl::DataLossError("etcd's WAL was truncated while being read");
  return std::move(*entry.mutable_data());
}

}  // namespace pintle::server::takeover
