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
                                                       const backup::StoppableProgress& progress) {
  std::unique_ptr<EtcdWal> wal(new EtcdWal(files, folder));
  PINTLE_RETURN_IF_ERROR(wal->FindFiles());
  uint64_t all = 0;
  for (const std::string& name : wal->names_) {
    PINTLE_ASSIGN_OR_RETURN(const uint64_t size, files.FileSize(absl::StrCat(folder, "/", name)));
    if (size > kMaxFileBytes)
      return absl::DataLossError(
          absl::StrCat(folder, "/", name, " is too large to be an etcd WAL file"));
    all += size;
  }
  for (uint64_t done = 0; wal->file_ < wal->names_.size(); ++wal->file_) {
    PINTLE_RETURN_IF_ERROR(progress("reading etcd's WAL", done, all));
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes,
                            files.ReadWhole(absl::StrCat(folder, "/", wal->names_[wal->file_])));
    PINTLE_RETURN_IF_ERROR(wal->ReadFile(bytes));
    done += bytes.size();
  }
  if (wal->member_id_ == 0 || wal->cluster_id_ == 0)
    return absl::DataLossError(
        "etcd's WAL in " + folder +
        " has no member or cluster ID, and etcd would not start either. To create a new cluster "
        "from its database, run: pintle snapshot restore <data-dir>/member/snap/db "
        "--skip-hash-check --data-dir=<new directory>");
  return wal;
}

// Old files are removed from the front, so that all up to the newest follow each other.
absl::Status EtcdWal::FindFiles() {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files_.List(folder_));
  std::optional<uint64_t> before;
  for (const std::string& name : names) {
    const std::optional<uint64_t> sequence = SequenceOf(name);
    if (!sequence) continue;
    if (before && *sequence != *before + 1) names_.clear();
    names_.push_back(name);
    before = sequence;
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
  if (torn && in_last_file()) {
    torn_ = std::move(where);
    return absl::OkStatus();
  }
  return absl::DataLossError(
      absl::StrCat("etcd's WAL is corrupt (", where,
                   "), and etcd would not start either. Restore this member's data directory, or "
                   "remove the member and add it again with an empty one"));
}

absl::Status EtcdWal::ReadFile(std::string_view bytes) {
  uint64_t at = 0;
  while (at < bytes.size()) {
    base::ByteReader reader(bytes.substr(at));
    uint64_t length = 0;
    if (!reader.TakeFixed64(length)) return EndOr(true, at, "a record length is truncated");
    if (length == 0) return absl::OkStatus();  // room that was made ahead of need
    const uint64_t size = length & kLengthMask;
    const uint64_t padding = (length >> 63) != 0 ? (length >> 56) & 7 : 0;
    std::string_view framed;
    if (!reader.TakeBytes(size, framed) || !reader.TakeBytes(padding, framed))
      return EndOr(true, at, "a record is truncated");
    framed = bytes.substr(at + kLengthBytes, size + padding);
    Record record;
    const bool whole = record.Parse(framed.substr(0, size)) && TakeChecksum(record).ok();
    if (!whole) {
      const bool torn = record.type != kChecksumRecord && HasZeroSector(framed, at + kLengthBytes);
      return EndOr(torn, at, "a record is corrupt");
    }
    if (const absl::Status taken = Take(record, bytes.data()); !taken.ok())
      return EndOr(false, at, std::string(taken.message()).c_str());
    at += kLengthBytes + size + padding;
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

absl::Status EtcdWal::Take(const Record& record, const char* file) {
  switch (record.type) {
    case kMetadataRecord:
      return TakeMetadata(record.data);
    case kEntryRecord:
      return TakeEntry(record.data, file);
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

absl::Status EtcdWal::TakeEntry(std::string_view data, const char* file) {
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
    entry.offset = static_cast<uint64_t>(field.bytes.data() - file);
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
  if (open_ == nullptr || open_file_ != entry.file) {
    PINTLE_ASSIGN_OR_RETURN(open_,
                            files_.OpenForRead(absl::StrCat(folder_, "/", names_[entry.file])));
    open_file_ = entry.file;
  }
  PINTLE_ASSIGN_OR_RETURN(const size_t read, open_->ReadAt(entry.offset, data.size(), data.data()));
  if (read == data.size()) return data;
  return absl::DataLossError("etcd's WAL was truncated while being read");
}

}  // namespace pintle::server::takeover
