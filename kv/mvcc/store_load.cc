// StoreImpl::Load: from the backend's bytes to the index in memory.
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/index/index_file.h"
#include "kv/index/key_loader.h"
#include "kv/mvcc/store_impl.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"

namespace pintle::kv {
namespace {

absl::Status Damaged(std::string_view key) {
  return absl::DataLossError(
      absl::StrCat("the value stored under key ", Printable(key), " is corrupt"));
}

// Nothing when the key does not exist.
template <typename T>
absl::StatusOr<std::optional<T>> ReadMeta(const Backend& backend, const std::string& key,
                                          std::optional<T> (*parse)(std::string_view)) {
  auto value = backend.Get(key);
  if (absl::IsNotFound(value.status())) return std::optional<T>();
  PINTLE_RETURN_IF_ERROR(value.status());
  std::optional<T> parsed = parse(*value);
  if (!parsed.has_value()) return Damaged(key);
  return parsed;
}

// An older format is written as the present one from now on.
absl::Status CheckFormat(const Backend& backend, BackendBatch& batch) {
  PINTLE_ASSIGN_OR_RETURN(const auto format, ReadMeta<int64_t>(backend, FormatKey(), &ParseNumber));
  if (format == static_cast<int64_t>(kRecordFormatVersion)) return absl::OkStatus();
  if (!format.has_value() || *format == static_cast<int64_t>(kRecordFormatVersion1)) {
    batch.Put(FormatKey(), EncodeNumber(kRecordFormatVersion));
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat("the store has format ", *format,
                                                    ", but this version supports format ",
                                                    kRecordFormatVersion));
}

absl::Status LoadLeases(const Backend& backend, WorkingState& state) {
  absl::Status status;
  PINTLE_RETURN_IF_ERROR(backend.Scan(FirstLeaseKey(), EndOfLeaseKeys(),
                                      [&](std::string_view key, std::string_view value) {
                                        const auto lease = ParseLease(value);
                                        if (!lease.has_value() || LeaseKey(lease->id) != key) {
                                          status = Damaged(key);
                                          return false;
                                        }
                                        state.size_bytes += LeaseBytes(*lease);
                                        state.leases.Put(*lease);
                                        return true;
                                      }));
  return status;
}

absl::Status LoadAuth(const Backend& backend, auth::AuthTable& table) {
  absl::Status status;
  const auto load = [&](bool (auth::AuthTable::*one)(std::string_view, std::string_view)) {
    return [&, one](std::string_view key, std::string_view value) {
      if (!(table.*one)(key, value)) status = Damaged(key);
      return status.ok();
    };
  };
  PINTLE_RETURN_IF_ERROR(
      backend.Scan(auth::RoleKey(""), auth::EndOfRoleKeys(), load(&auth::AuthTable::LoadRole)));
  PINTLE_RETURN_IF_ERROR(status);
  PINTLE_RETURN_IF_ERROR(
      backend.Scan(auth::UserKey(""), auth::EndOfUserKeys(), load(&auth::AuthTable::LoadUser)));
  return status;
}

// False: the key has a version that is as new.
using AddVersion = std::function<bool(std::string_view key, const NewVersion& version)>;

absl::Status LoadRecord(std::string_view key, std::string_view value, int64_t newest,
                        const AddVersion& add) {
  const auto id = ParseRecordKey(key);
  KeyValueView pair;
  if (!id.has_value() || !ParseKeyValue(value, pair)) return Damaged(key);
  const bool right = pair.mod_revision == id->revision.main && !pair.key.empty() &&
                     (pair.version == 0) == id->tombstone && id->revision.main <= newest;
  const NewVersion version{.revision = id->revision,
                           .create_revision = pair.create_revision,
                           .version = pair.version,
                           .lease = pair.lease,
                           .record_bytes = value.size()};
  return right && add(pair.key, version) ? absl::OkStatus() : Damaged(key);
}

struct RecordsToLoad {
  const Backend& backend;
  bool with_gaps = false;
};

absl::Status LoadGap(const Gap& gap, WorkingState& state, const AddVersion& add) {
  if (!gap.record) {
    state.unknown_through = gap.span.last.main;
    return absl::OkStatus();
  }
  const RecordOutline& record = *gap.record;
  state.size_bytes += static_cast<int64_t>(RecordKeyBytes(record.tombstone) + record.record_bytes);
  const NewVersion version{record.revision, record.create_revision, record.version, record.lease,
                           record.record_bytes};
  if (record.revision.main <= state.revision && add(record.key, version)) return absl::OkStatus();
  return Damaged(RecordKey(record.revision, record.tombstone));
}

// Those of revision `from` and later ones.
absl::Status LoadRecords(RecordsToLoad records, int64_t from, WorkingState& state,
                         const AddVersion& add) {
  absl::Status status;
  PINTLE_RETURN_IF_ERROR(ScanAroundGaps(
      records.backend, {{from, 0}, kLastRevision},
      [&](std::string_view key, std::string_view value) {
        state.size_bytes += static_cast<int64_t>(key.size() + value.size());
        status = LoadRecord(key, value, state.revision, add);
        return status.ok();
      },
      [&](const Gap& gap, const absl::Status& error) {
        status = records.with_gaps ? LoadGap(gap, state, add) : error;
        return status.ok();
      }));
  return status;
}

absl::Status LoadAllRecords(RecordsToLoad records, WorkingState& state, bool& has_leases) {
  KeyLoader keys;
  PINTLE_RETURN_IF_ERROR(LoadRecords(
      records, 0, state,
      [&](std::string_view key, const NewVersion& version) { return keys.Add(key, version); }));
  has_leases = keys.has_leases();
  keys.Finish(state.keys);
  return absl::OkStatus();
}

// Drops from the index what that compaction removes. `dropped` may be null.
void ForgetCompacted(int64_t compact_revision, WorkingState& state,
                     std::deque<DeadRecord>* dropped) {
  constexpr int kAtOnce = 10'000;
  KeyIndex::Progress progress{.more = compact_revision >= 0};
  while (progress.more) {
    progress = state.keys.Compact(compact_revision, progress.next, kAtOnce,
                                  [&](std::string_view, const DeadRecord& removed) {
                                    state.size_bytes -= removed.bytes;
                                    if (dropped != nullptr) dropped->push_back(removed);
                                  });
  }
}

// From what a file says of the index, and the records that are newer. False: it says nothing that
// holds, and nothing has changed.
absl::StatusOr<bool> LoadWithIndexFile(RecordsToLoad records, const ByteSource& file,
                                       int64_t finished_compaction, WorkingState& state,
                                       bool& has_leases) {
  if (!file) return false;
  IndexFileReader index(file);
  if (!index.ReadRevision().ok()) return false;
  const absl::StatusOr<int64_t> revision = index.ReadKeys(state.revision);
  if (!revision.ok()) return false;
  if (state.compact_revision > *revision) return false;
  has_leases = index.has_leases();
  state.size_bytes += index.record_bytes();
  index.Fill(state.keys);
  PINTLE_RETURN_IF_ERROR(LoadRecords(
      records, *revision + 1, state, [&](std::string_view key, const NewVersion& version) {
        const KeyEntry* const current = state.keys.Find(key);
        if (current != nullptr && version.revision <= current->revision()) return false;
        state.keys.Add(key, current, version);
        has_leases = has_leases || version.lease;
        return true;
      }));
  ForgetCompacted(finished_compaction, state, /*dropped=*/nullptr);  // the backend has, too
  return true;
}

void AttachLeases(WorkingState& state) {
  KeyTree::Walk<Visiting::kLive>(state.keys.root(), {}, [&](const KeyEntry& entry) {
    if (entry.lease()) state.leases.Attach(entry.lease(), entry.key());
    return true;
  });
}

}  // namespace

absl::Status StoreImpl::LoadMeta(BackendBatch& first) {
  PINTLE_RETURN_IF_ERROR(CheckFormat(*backend_, first));
  PINTLE_ASSIGN_OR_RETURN(const auto stored, ReadMeta(*backend_, StateKey(), &ParseState));
  PINTLE_ASSIGN_OR_RETURN(const auto scheduled,
                          ReadMeta(*backend_, ScheduledCompactionKey(), &ParseNumber));
  PINTLE_ASSIGN_OR_RETURN(const auto finished,
                          ReadMeta(*backend_, FinishedCompactionKey(), &ParseNumber));
  written_ = stored.value_or(StoredState());
  ended_ = written_;
  state_.revision = written_.revision;
  state_.compact_revision = scheduled.value_or(-1);
  compaction_.Resume(finished.value_or(-1));
  PINTLE_RETURN_IF_ERROR(backend_->Scan(ServerKey(""), EndOfServerKeys(),
                                        [&](std::string_view key, std::string_view value) {
                                          state_.server.emplace(key.substr(1), value);
                                          return true;
                                        }));
  // Every write says how far it goes.
  if (!stored.has_value() && !state_.server.empty()) return Damaged(StateKey());
  if (!state_.alarms.Parse(GetMeta(kAlarmsMetaName).value_or(""))) {
    return Damaged(ServerKey(kAlarmsMetaName));
  }
  if (!state_.auth.LoadSwitch(GetMeta(auth::kAuthMetaName).value_or(""))) {
    return Damaged(ServerKey(auth::kAuthMetaName));
  }
  return LoadAuth(*backend_, state_.auth);
}

absl::Status StoreImpl::Load(const ByteSource& index_file) {
  BackendBatch first;
  PINTLE_RETURN_IF_ERROR(LoadMeta(first));
  PINTLE_RETURN_IF_ERROR(LoadLeases(*backend_, state_));
  const RecordsToLoad records{*backend_, opens_with_gaps_};
  bool has_leases = false;
  PINTLE_ASSIGN_OR_RETURN(
      const bool with_file,
      LoadWithIndexFile(records, index_file, compaction_.finished(), state_, has_leases));
  if (!with_file) PINTLE_RETURN_IF_ERROR(LoadAllRecords(records, state_, has_leases));
  if (!with_file && state_.unknown_through == 0) {
    // An imported store may hold versions that its compaction should have removed. A later start
    // with the index file would forget them, and they would outlive their key's tombstone.
    auto overdue = std::make_shared<std::deque<DeadRecord>>();
    ForgetCompacted(compaction_.finished(), state_, overdue.get());
    if (!overdue->empty()) first.dead = std::move(overdue);
  }
  if (has_leases) AttachLeases(state_);
  if (!first.ops.empty() || first.dead != nullptr) PINTLE_RETURN_IF_ERROR(backend_->Apply(first));
  return absl::OkStatus();
}

}  // namespace pintle::kv
