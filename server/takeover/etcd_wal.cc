#include "server/takeover/etcd_wal.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "base/status_macros.h"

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

struct EtcdWal::Record {
  uint64_t type = 0;
  uint32_t checksum = 0;
  std::string_view data;

  bool Parse(std::string_view bytes) {
    base::ByteReader reader(bytes);
    base::WireField field;
    while (base::NextField(reader, field)) {
      if (field.number == 1) type = field.integer;
      if (field.number == 2) checksum = static_cast<uint32_t>(field.integer);
      if (field.number == 3) data = field.bytes;
    }
    return reader.ok();
  }
};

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
    Record record;
    if (!record.Parse(framed.substr(0, size)) || !TakeChecksum(record).ok()) {
      const bool torn =
          record.type != kChecksumRecord && HasZeroSector(framed, offset_ + kLengthBytes);
      return EndOr(torn, offset_, "a record is corrupt");
    }
    const uint64_t data_offset =
        record.data.empty() ? 0
                            : offset_ + static_cast<uint64_t>(record.data.data() - bytes.data());
    if (const absl::Status taken = Take(record, data_offset); !taken.ok()) {
      writer_ = Writer::kStopped;  // the record is complete
      return EndOr(false, offset_, std::string(taken.message()).c_str());
    }
    offset_ += all;
    bytes.remove_prefix(all);
  }
  return absl::OkStatus();
}

absl::Status EtcdWal::TakeChecksum(const Record& record) {
  if (record.type == kChecksumRecord) {
    // The first file that is there continues one that is not.
    const bool fits = checksum_ == 0 || checksum_ == record.checksum;
    checksum_ = record.checksum;
    return fits ? absl::OkStatus() : absl::DataLossError("");
  }
  const uint32_t checksum = base::ExtendCrc32c(checksum_, record.data);
  if (checksum != record.checksum) return absl::DataLossError("");
  checksum_ = checksum;
  return absl::OkStatus();
}

absl::Status EtcdWal::Take(const Record& record, uint64_t data_offset) {
  switch (record.type) {
    case kMetadataRecord:
      return TakeMetadata(record.data);
    case kEntryRecord:
      return TakeEntry(record.data, data_offset);
    case kStateRecord: {
      base::ByteReader reader(record.data);
      base::WireField field;
      hard_state_ = {};
      while (base::NextField(reader, field)) {
        if (field.number == 1) hard_state_.term = raft::Term(field.integer);
        if (field.number == 2) hard_state_.vote = raft::MemberId(field.integer);
        if (field.number == 3) hard_state_.commit_index = raft::Index(field.integer);
      }
      return reader.ok() ? absl::OkStatus()
                         : absl::DataLossError("a hard state record cannot be read");
    }
    case kChecksumRecord:
      return absl::OkStatus();
    case kSnapshotRecord:
      return TakeSnapshot(record.data);
    default:
      return absl::DataLossError("a record has an unknown type");
  }
}

absl::Status EtcdWal::TakeMetadata(std::string_view data) {
  if (!metadata_.empty() && metadata_ != data)
    return absl::DataLossError("the WAL contains records of two different members");
  metadata_ = data;
  base::ByteReader reader(data);
  base::WireField field;
  while (base::NextField(reader, field)) {
    if (field.number == 1) member_id_ = field.integer;
    if (field.number == 2) cluster_id_ = field.integer;
  }
  return reader.ok() ? absl::OkStatus() : absl::DataLossError("the metadata record cannot be read");
}

absl::Status EtcdWal::TakeEntry(std::string_view data, uint64_t data_offset) {
  base::ByteReader reader(data);
  base::WireField field;
  Entry entry{.file = file_};
  uint64_t index = 0;
  uint64_t type = 0;
  while (base::NextField(reader, field)) {
    if (field.number == 1) type = field.integer;
    if (field.number == 2) entry.term = field.integer;
    if (field.number == 3) index = field.integer;
    if (field.number != 4 || field.bytes.empty()) continue;
    entry.offset = data_offset + static_cast<uint64_t>(field.bytes.data() - data.data());
    entry.bytes = static_cast<uint32_t>(field.bytes.size());
  }
  if (!reader.ok() || index == 0 || index > kMostIndex ||
      type > static_cast<uint64_t>(EtcdEntryType::kConfChangeV2))
    return absl::DataLossError("an entry cannot be read");
  entry.type = static_cast<EtcdEntryType>(type);
  const raft::Index at(index);
  // A snapshot of the leader's takes the place of entries that never came.
  const bool behind_snapshot =
      at > last() + 1 && !snapshots_.empty() && snapshots_.back().index + 1 == at;
  if (entries_.empty() || at < first_ || behind_snapshot) {
    entries_.clear();
    first_ = at;
  }
  if (at > last() + 1) return absl::DataLossError("entries are missing");
  entries_.resize(at - first_);  // what was behind is replaced
  entries_.push_back(entry);
  return absl::OkStatus();
}

absl::Status EtcdWal::TakeSnapshot(std::string_view data) {
  base::ByteReader reader(data);
  base::WireField field;
  raft::EntryId id;
  while (base::NextField(reader, field)) {
    if (field.number == 1) id.index = raft::Index(field.integer);
    if (field.number == 2) id.term = raft::Term(field.integer);
  }
  if (!reader.ok() || id.index.value() > kMostIndex)
    return absl::DataLossError("a snapshot record cannot be read");
  snapshots_.push_back(id);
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
  const Entry& entry = At(index);
  std::string data(entry.bytes, '\0');
  if (data.empty()) return data;
  PINTLE_ASSIGN_OR_RETURN(const size_t read,
                          open_[entry.file]->ReadAt(entry.offset, data.size(), data.data()));
  if (read == data.size()) return data;
  return absl::DataLossError("etcd's WAL was truncated while being read");
}

}  // namespace pintle::server::takeover
