#include "tests/sim/record_copies.h"

#include <leveldb/env.h>
#include <leveldb/iterator.h>
#include <leveldb/options.h>
#include <leveldb/table.h>

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/store/table_index.h"
#include "tests/sim/manifest_on_disk.h"

namespace pintle::sim {
namespace {

constexpr size_t kTableFooterBytes = 48;

class TableInMemory final : public leveldb::RandomAccessFile {
 public:
  explicit TableInMemory(std::string_view bytes) : bytes_(bytes) {}
  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    *result = {scratch, bytes_.copy(scratch, size, std::min<size_t>(offset, bytes_.size()))};
    return leveldb::Status::OK();
  }

 private:
  const std::string_view bytes_;
};

std::string BytesOrEmpty(VirtualDisk& disk, const std::string& path) {
  return disk.Exists(path) ? disk.ReadWhatCanBeRead(path) : "";
}

}  // namespace

RecordCopies::Store RecordCopies::Read(SimMember& machine) {
  VirtualDisk& disk = machine.disk();
  Store store;
  store.removals = disk.removals();
  store.readable.resize(reference_.records().size());
  const std::string pointer = absl::StrCat(kDataDir, "/member/store");
  const std::string directory = absl::StrCat(
      pointer, "-", server::storage::ParsePointer(BytesOrEmpty(disk, pointer)).value_or(1));
  const auto manifest = ReadManifest(disk, directory + "/manifest");
  if (!manifest.ok()) return store;
  store.flushed = manifest->sequence.value();
  store.finished_compaction =
      kv::ParseNumber(manifest->state->Get(kv::FinishedCompactionKey()).value_or("")).value_or(-1);
  for (const server::storage::Segment& segment : *manifest->segments) {
    const std::string path = absl::StrFormat("%s/%06d.ldb", directory, segment.file->number);
    const std::string bytes = BytesOrEmpty(disk, path);
    // LevelDB would allocate whatever size a corrupt footer names.
    if (bytes.size() != segment.file->file_bytes ||
        base::Hash64(bytes.substr(bytes.size() - kTableFooterBytes), 0) !=
            segment.file->footer_hash)
      continue;
    store.files[path] = &ReadTable(bytes);
    for (const size_t number : *store.files[path]) store.readable[number] = true;
  }
  return store;
}

// The iterator skips corrupt blocks.
const std::vector<size_t>& RecordCopies::ReadTable(const std::string& bytes) {
  const auto [known, is_new] = tables_.try_emplace(base::Hash64(bytes, 0));
  std::vector<size_t>& numbers = known->second;
  TableInMemory file(bytes);
  leveldb::Options options;
  options.paranoid_checks = true;
  leveldb::Table* opened = nullptr;
  if (!is_new || !leveldb::Table::Open(options, &file, bytes.size(), &opened).ok()) return numbers;
  const std::unique_ptr<leveldb::Table> table(opened);
  leveldb::ReadOptions verified;
  verified.verify_checksums = true;
  const std::unique_ptr<leveldb::Iterator> at(table->NewIterator(verified));
  for (at->SeekToFirst(); at->Valid(); at->Next()) {
    if (const auto number = reference_.Find(at->key().ToString(), at->value().ToString()))
      numbers.push_back(*number);
  }
  return numbers;
}

std::vector<bool> RecordCopies::InStoresOrLogs(const Members& members) {
  std::vector<bool> found(reference_.records().size());
  for (SimMember* machine : members) {
    const Store store = Read(*machine);
    const server::storage::WalContents log = machine->LogOnDisk();
    const uint64_t base = log.base.index.value();
    // Entries yield records only on top of the store, or in a replay from the first one.
    const uint64_t after = base == 0 ? 0 : store.flushed.value_or(0);
    const uint64_t last = base <= after ? base + log.entries.size() : 0;
    for (size_t number = 0; number < found.size(); ++number) {
      const uint64_t index = reference_.records()[number].index;
      if (store.Has(number) || (index > after && index <= last)) found[number] = true;
    }
  }
  return found;
}

// A segment in the directory of `path` that holds the record, whatever the manifest lists.
std::optional<std::string> RecordCopies::FindBeside(VirtualDisk& disk, const std::string& path,
                                                    size_t number) {
  const std::string directory = path.substr(0, path.rfind('/'));
  for (const std::string& name : disk.List(directory).value_or(std::vector<std::string>())) {
    std::string other = absl::StrCat(directory, "/", name);
    const std::string bytes = BytesOrEmpty(disk, other);
    if (name.ends_with(".ldb") && server::storage::HasIntactIndex(bytes) &&
        std::ranges::count(ReadTable(bytes), number) > 0)
      return other;
  }
  return std::nullopt;
}

absl::Status RecordCopies::CheckRemovals(SimMember& machine, const Members& members) {
  Store& now = seen_[machine.place()];
  const Store before = std::exchange(now, Read(machine));
  const auto is_lacking = [&](size_t number) {
    return !now.Has(number) && reference_.records()[number].IsLive(reference_.compacted());
  };
  std::map<size_t, std::string>& dropped = dropped_[machine.place()];
  std::erase_if(dropped, [&](const auto& each) { return !is_lacking(each.first); });
  for (const auto& [path, numbers] : before.files) {
    for (const size_t number : *numbers) {
      if (is_lacking(number)) dropped[number] = path;
    }
  }
  const auto is_removed = [&](const auto& each) { return !machine.disk().Exists(each.second); };
  if (std::ranges::none_of(dropped, is_removed)) return absl::OkStatus();
  const std::vector<bool> elsewhere = InStoresOrLogs(members);
  for (auto& [number, path] : dropped) {
    if (elsewhere[number] || machine.disk().Exists(path)) continue;
    // A member goes by the manifest that it wrote, until it notices that the disk has another.
    if (const auto moved = FindBeside(machine.disk(), path, number);
        moved && machine.disk().IsDamaged("/manifest")) {
      path = *moved;
      continue;
    }
    return absl::InternalError(absl::StrCat("member ", machine.place(), " has removed ", path,
                                            ", the last readable copy of the live ",
                                            reference_.records()[number].Name()));
  }
  std::erase_if(dropped, is_removed);
  return absl::OkStatus();
}

void RecordCopies::AcceptDamage(SimMember& machine) {
  seen_[machine.place()] = Read(machine);
  // CheckRemovals has just found all these files, so the disk has lost those that are gone.
  std::erase_if(dropped_[machine.place()],
                [&](const auto& each) { return !machine.disk().Exists(each.second); });
}

// An entry may need any record that was live before it. Peers keep none that is compacted since.
bool RecordCopies::CanApplyAfter(int64_t compacted, const Store& own,
                                 const std::vector<bool>& anywhere) const {
  for (size_t number = 0; number < anywhere.size(); ++number) {
    const ReferenceStore::Record& record = reference_.records()[number];
    if (record.index > *own.flushed || own.Has(number) || !record.IsLive(compacted)) continue;
    if (!anywhere[number] || !record.IsLive(reference_.compacted())) return false;
  }
  return true;
}

bool RecordCopies::AllHaveACopy(const Members& running, size_t voters) {
  const std::vector<ReferenceStore::Record>& records = reference_.records();
  std::vector<bool> found(records.size());
  int64_t compacted = -1, compacted_by_voter = -1;
  uint64_t reached = 0;  // by a store, which also has the leases and the members
  for (const bool with_logs : {false, true}) {
    for (SimMember* machine : running) {
      const Store store = Read(*machine);
      if (!store.flushed) continue;
      const server::replica::Member& member = machine->member();
      uint64_t applied = machine->whole() ? member.store().sequence().value() : *store.flushed;
      // Without the keys of its lost records, a store cannot tell whether a compaction removes
      // them.
      int64_t own = member.store().has_unknown_keys() ? member.store().finished_compaction()
                                                      : reference_.CompactedAt(applied);
      if (!machine->whole()) own = store.finished_compaction;  // the store that it has left
      if (with_logs && member.replica().log().FirstIndex().value() <= applied + 1 &&
          CanApplyAfter(own, store, found)) {
        applied = std::max(applied, member.raft_status().commit_index.value());
        own = reference_.CompactedAt(applied);
      }
      compacted = std::max(compacted, own);
      if (machine->place() < voters) {
        compacted_by_voter = std::max(compacted_by_voter, own);
        reached = std::max(reached, applied);
      }
      for (size_t number = 0; number < records.size(); ++number) {
        const uint64_t index = records[number].index;
        if (store.Has(number) || (index > *store.flushed && index <= applied)) found[number] = true;
      }
    }
  }
  for (size_t number = 0; number < records.size(); ++number) {
    if (!found[number] && records[number].IsLive(compacted)) return false;
  }
  return reached >= reference_.last_index() && compacted_by_voter == compacted;
}

std::optional<std::string> RecordCopies::FindAmbiguousCopy(const Members& running) {
  const std::vector<ReferenceStore::Record>& records = reference_.records();
  std::vector<Store> stores;
  for (SimMember* machine : running) stores.push_back(Read(*machine));
  const int64_t compacted =
      std::ranges::max_element(stores, {}, &Store::finished_compaction)->finished_compaction;
  const auto is_in_doubt = [&](size_t i, size_t live, size_t lost) {
    const Store& store = stores[i];
    const auto view = running[i]->member().store().view();
    const int64_t lost_at = records[lost].event.revision.main;
    if (!records[lost].IsLive(store.finished_compaction))
      return !store.Has(live) && view->unknown_through() >= records[live].event.revision.main;
    return !store.Has(lost) && (view->revision() < lost_at || view->unknown_through() >= lost_at);
  };
  for (size_t lost = 0; lost < records.size(); ++lost) {
    for (size_t live = 0; live < lost && !records[lost].IsLive(compacted); ++live) {
      bool is_ambiguous =
          records[live].IsLive(compacted) &&
          std::ranges::any_of(stores, [&](const Store& store) { return store.Has(live); });
      for (size_t i = 0; is_ambiguous && i < stores.size(); ++i)
        is_ambiguous = is_in_doubt(i, live, lost);
      if (!is_ambiguous) continue;
      return absl::StrCat(records[live].Name(), " may have been deleted by the lost ",
                          records[lost].Name(), " before the compaction at ", compacted);
    }
  }
  return std::nullopt;
}

absl::Status RecordCopies::CheckWhole(SimMember& machine) {
  const Store store = Read(machine);
  if (!store.flushed) return absl::InternalError("its manifest is unreadable");
  for (size_t number = 0; number < reference_.records().size(); ++number) {
    const ReferenceStore::Record& record = reference_.records()[number];
    if (record.index <= *store.flushed && record.IsLive(reference_.compacted()) &&
        !store.Has(number))
      return absl::InternalError(record.Name() + " is unreadable on its disk");
  }
  return absl::OkStatus();
}

}  // namespace pintle::sim
