#include "server/storage/store/segment_files.h"

#include <leveldb/cache.h>

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/store/copies_file.h"
#include "server/storage/store/manifest.h"
#include "server/storage/store/read_with_retries.h"
#include "server/storage/store/segment_damage.h"
#include "server/storage/store/segment_table.h"

namespace pintle::server::storage {
namespace {

constexpr std::string_view kTableSuffix = ".ldb";
constexpr int kMaxDamageChecksPerScan = 2;

leveldb::Slice CacheKeyOf(const uint64_t& number) {
  return {reinterpret_cast<const char*>(&number), sizeof number};
}

// An unlinked file is readable for as long as it is open, and may be the last copy of its records.
// Null: it is not open.
std::unique_ptr<SegmentDamage> FindDamageOfUnlinked(leveldb::Cache& tables,
                                                    const SegmentInfo& info) {
  leveldb::Cache::Handle* const handle = tables.Lookup(CacheKeyOf(info.number));
  if (handle == nullptr) return nullptr;
  std::unique_ptr<SegmentDamage> found =
      static_cast<SegmentTable*>(tables.Value(handle))->FindDamage();
  tables.Release(handle);
  if (found == nullptr) found = std::make_unique<SegmentDamage>();
  found->error = SegmentTable::kFileMissing;
  return found;
}

}  // namespace

SegmentFiles::SegmentFiles(FileSystem& files, std::string directory, int max_open_files)
    : files_(files),
      directory_(std::move(directory)),
      tables_(leveldb::NewLRUCache(max_open_files)) {}

SegmentFiles::~SegmentFiles() = default;

std::string SegmentFiles::PathOf(uint64_t number) const {
  return absl::StrFormat("%s/%06d%s", directory_, number, kTableSuffix);
}

std::optional<uint64_t> SegmentFiles::NumberOf(std::string_view name) {
  uint64_t number = 0;
  if (!name.ends_with(kTableSuffix) ||
      !absl::SimpleAtoi({name.data(), name.size() - kTableSuffix.size()}, &number)) {
    return std::nullopt;
  }
  return number;
}

absl::Status SegmentFiles::Unreadable(const SegmentInfo& info, std::string_view why,
                                      const kv::Gap& gap) const {
  return kv::UnreadableError(absl::StrFormat("%s is corrupt: %s", PathOf(info.number), why), gap);
}

// Null: the file is missing, or its inode is damaged.
absl::StatusOr<std::unique_ptr<File>> SegmentFiles::Open(const SegmentInfo& info) const {
  absl::StatusOr<std::unique_ptr<File>> file = files_.OpenForRead(PathOf(info.number));
  for (int attempt = 1; absl::IsInternal(file.status()); ++attempt) {
    // A lack of descriptors is no damage, and affects every file.
    if (!files_.OpenForRead(directory_ + "/" + Manifest::kFileName).ok()) return file;
    if (attempt == kReadAttempts) return nullptr;
    file = files_.OpenForRead(PathOf(info.number));
  }
  if (absl::IsNotFound(file.status())) return nullptr;
  return file;
}

void SegmentFiles::Suspect(const SegmentFile& file) const {
  file.suspect = true;
  noticed_ = true;
}

absl::Status SegmentFiles::CheckForDamage(const SegmentFile& file) const {
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<File> opened, Open(file));
  if (opened != nullptr) opened->DropCache();
  std::unique_ptr<SegmentDamage> found = opened ? nullptr : FindDamageOfUnlinked(*tables_, file);
  if (found == nullptr) {
    found = SegmentTable(std::move(opened), file).FindDamage();
    // The open table may stem from a passing error, or from a file that has been replaced.
    if (file.suspect || found != nullptr) tables_->Erase(CacheKeyOf(file.number));
  }
  if (found && file.damage() == nullptr)
    found->copies = DecodeCopies(files_.ReadWhole(CopiesPathOf(file.number)).value_or(""), file);
  file.UpdateDamage([&](std::shared_ptr<const SegmentDamage>& damage) {
    file.suspect = found != nullptr;
    if (found && (!damage || found->lost_count > damage->lost_count)) noticed_ = true;
    if (found) {
      if (damage) found->copies = damage->copies;
      std::erase_if(found->copies, [&](const auto& copy) { return !found->InHole(copy.first); });
    }
    damage = std::move(found);
  });
  return absl::OkStatus();
}

template <typename Use>
absl::Status SegmentFiles::WithTable(const SegmentFile& file, const Use& use) const {
  leveldb::Cache::Handle* handle = tables_->Lookup(CacheKeyOf(file.number));
  if (handle == nullptr) {
    PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<File> opened, Open(file));
    auto table = std::make_unique<SegmentTable>(std::move(opened), file);
    if (!table->has_own_index() && !file.suspect) Suspect(file);
    handle = tables_->Insert(
        CacheKeyOf(file.number), table.release(), /*charge=*/1,
        [](const leveldb::Slice&, void* value) { delete static_cast<SegmentTable*>(value); });
  }
  const absl::Cleanup release = [&] { tables_->Release(handle); };
  return use(*static_cast<const SegmentTable*>(tables_->Value(handle)));
}

// Moves the start of `rest` behind what it has passed.
absl::Status SegmentFiles::ScanAroundHoles(const Segment& segment, kv::RevisionSpan& rest,
                                           const Visit& visit) const {
  const SegmentFile& file = *segment.file;
  DeadSet::Cursor dead(*segment.dead);
  bool more = true;
  const auto pass = [&](kv::Revision revision, std::string_view key, std::string_view value) {
    rest.first = kv::RevisionAfter(revision);
    return more = dead.Contains(revision) || visit(key, value);
  };
  const auto scan_up_to = [&](kv::Revision last) {
    if (!more || rest.first > last) return absl::OkStatus();
    return WithTable(file, [&](const SegmentTable& table) {
      return table.Scan({rest.first, last}, pass);
    });
  };
  const std::shared_ptr<const SegmentDamage> damage = file.damage();
  if (damage == nullptr) return scan_up_to(rest.last);
  for (const kv::RevisionSpan& hole : damage->holes) {
    const kv::RevisionSpan part{std::max(hole.first, rest.first), std::min(hole.last, rest.last)};
    if (part.first > part.last) continue;
    PINTLE_RETURN_IF_ERROR(scan_up_to(kv::RevisionBefore(part.first)));
    const std::optional<kv::Gap> gap = more ? damage->FirstGap(*segment.dead, part) : std::nullopt;
    const kv::Revision end = gap ? gap->span.first : kv::RevisionAfter(part.last);
    for (auto copy = damage->copies.lower_bound(part.first);
         more && copy != damage->copies.end() && copy->first < end; ++copy)
      pass(copy->first, copy->second.key().view(), *copy->second.value);
    if (!more) break;
    if (gap) return Unreadable(file, damage->error, *gap);
    rest.first = end;
  }
  return scan_up_to(rest.last);
}

absl::Status SegmentFiles::Scan(const Segment& segment, kv::RevisionSpan span,
                                const Visit& visit) const {
  const SegmentFile& file = *segment.file;
  span = {std::max(span.first, file.first), std::min(span.last, file.last)};
  const kv::Revision begin = span.first;
  for (int checks = 0;; ++checks) {
    absl::Status status = ScanAroundHoles(segment, span, visit);
    if (!absl::IsDataLoss(status) || kv::IsUnreadable(status)) return status;
    Suspect(file);
    if (checks == kMaxDamageChecksPerScan)
      return Unreadable(file, std::string(status.message()), {span});
    // Only a damage check tells whether the unreadable block has any live records.
    PINTLE_RETURN_IF_ERROR(CheckForDamage(file));
    // If a block stems from another file, records may have been skipped before this one.
    const std::shared_ptr<const SegmentDamage> damage = file.damage();
    if (span.first > begin && damage && damage->lost_count == file.records)
      return Unreadable(file, damage->error, {{begin, span.last}});
  }
}

absl::Status SegmentFiles::GetRecords(const Segment& segment,
                                      std::span<kv::RecordSlot> slots) const {
  const SegmentFile& file = *segment.file;
  const std::shared_ptr<const SegmentDamage> damage = file.damage();
  DeadSet::Cursor dead(*segment.dead);
  absl::InlinedVector<kv::RecordSlot*, 16> in_table;
  for (kv::RecordSlot& slot : slots) {
    if (slot.value != nullptr || dead.Contains(slot.revision)) continue;
    if (damage != nullptr && damage->copies.contains(slot.revision)) {
      const RecordBuffer::Record& copy = damage->copies.at(slot.revision);
      slot.Fill(copy.key().view(), copy.value);
    } else {
      in_table.push_back(&slot);
    }
  }
  if (in_table.empty()) return absl::OkStatus();
  std::span<kv::RecordSlot* const> rest(in_table);
  absl::Status status =
      WithTable(file, [&](const SegmentTable& table) { return table.Find(rest); });
  if (!absl::IsDataLoss(status)) return status;
  const kv::Revision lost = rest.front()->revision;
  if (damage == nullptr || !damage->InHole(lost)) Suspect(file);
  return Unreadable(file, std::string(status.message()), {{lost, lost}});
}

void SegmentFiles::Prefetch(const Segment& segment, kv::Revision revision) const {
  leveldb::Cache::Handle* const handle = tables_->Lookup(CacheKeyOf(segment.file->number));
  if (handle == nullptr) return;
  static_cast<SegmentTable*>(tables_->Value(handle))->Prefetch(revision);
  tables_->Release(handle);
}

absl::Status SegmentFiles::Remove(uint64_t number) const {
  tables_->Erase(CacheKeyOf(number));  // an open file keeps its space
  if (files_.Exists(CopiesPathOf(number))) files_.Remove(CopiesPathOf(number)).IgnoreError();
  const absl::Status removed = files_.Remove(PathOf(number));
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

}  // namespace pintle::server::storage
