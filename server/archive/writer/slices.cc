#include "server/archive/writer/slices.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"
#include "server/archive/format/envelope.h"
#include "server/replica/time/journal.h"

namespace pintle::server::archive {
namespace {

absl::StatusOr<std::string> ValueOr(const kv::BackendReader& store, const std::string& key,
                                    std::string otherwise) {
  absl::StatusOr<std::string> value = store.Get(key);
  if (absl::IsNotFound(value.status())) return otherwise;
  return value;
}

absl::Status AddLeases(const kv::BackendReader& store, const std::set<kv::LeaseId>& leases,
                       std::string& entries) {
  for (const kv::LeaseId id : leases) {
    const std::string key = kv::LeaseKey(id);
    PINTLE_ASSIGN_OR_RETURN(const std::string lease, ValueOr(store, key, ""));
    if (!lease.empty()) AppendEntry(entries, key, lease);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int64_t> AddRevisions(const replica::HeldStore& store, int64_t archived,
                                     size_t max_bytes, Contents& contents) {
  PINTLE_CHECK(archived <= store.revision,
               "the archive is not ahead of the store that continues it");
  constexpr size_t kMaxRecordsBytes = kMaxPayloadBytes / 3 * 2;
  std::string& entries = contents.entries;
  std::set<kv::LeaseId> leases;
  int64_t last = archived;
  bool is_full = false;
  absl::Status found;
  const auto add = [&](std::string_view key, std::string_view value) {
    const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
    kv::KeyValueView pair;
    if (!id || !kv::ParseKeyValue(value, pair)) {
      found = absl::DataLossError("a record of the store is corrupt");
      return false;
    }
    is_full = id->revision.main > last && entries.size() >= max_bytes;
    if (is_full || id->revision.main > last + 1) return false;
    last = id->revision.main;
    if (pair.lease) leases.insert(pair.lease);
    AppendEntry(entries, key, value);
    if (entries.size() > kMaxRecordsBytes)
      found = absl::OutOfRangeError(absl::StrCat("revision ", last, " is too large for one file"));
    return found.ok();
  };
  PINTLE_RETURN_IF_ERROR(store.content->Scan(kv::FirstRecordKey(archived + 1),
                                             kv::FirstRecordKey(store.revision + 1), add));
  PINTLE_RETURN_IF_ERROR(found);
  if (!is_full && last < store.revision)
    return absl::OutOfRangeError(absl::StrCat("the store lacks revision ", last + 1));
  PINTLE_RETURN_IF_ERROR(AddLeases(*store.content, leases, entries));
  return last;
}

absl::Status AddPiece(const replica::HeldStore& store, std::string& cursor, size_t max_bytes,
                      Contents& contents) {
  const std::string first = cursor.empty() ? kv::FirstRecordKey(0) : std::exchange(cursor, {});
  const std::string end_of_records = kv::FirstRecordKey(store.revision + 1);
  return store.content->Scan(first, kv::EndOfLeaseKeys(),
                             [&](std::string_view key, std::string_view value) {
                               if (key >= end_of_records && key < kv::kFirstStateKey) return true;
                               if (contents.entries.size() >= max_bytes) {
                                 cursor = key;
                                 return false;
                               }
                               AppendEntry(contents.entries, key, value);
                               return true;
                             });
}

absl::Status AddAuth(const kv::BackendReader& store, const std::string& archived_auth,
                     Contents& contents) {
  PINTLE_ASSIGN_OR_RETURN(const std::string state, ValueOr(store, kv::StateKey(), ""));
  contents.index = kv::ParseState(state).value_or(kv::StoredState()).sequence.value();
  PINTLE_ASSIGN_OR_RETURN(contents.auth, ValueOr(store, kv::ServerKey(kv::auth::kAuthMetaName),
                                                 kv::auth::EncodeSwitch({})));
  contents.has_users = contents.auth != archived_auth;
  if (!contents.has_users) return absl::OkStatus();
  const auto add = [&](std::string_view key, std::string_view value) {
    AppendEntry(contents.entries, key, value);
    return true;
  };
  PINTLE_RETURN_IF_ERROR(store.Scan(kv::auth::RoleKey(""), kv::auth::EndOfRoleKeys(), add));
  return store.Scan(kv::auth::UserKey(""), kv::auth::EndOfUserKeys(), add);
}

absl::Status AddJournal(const replica::HeldStore& store, absl::Time latest,
                        const std::optional<replica::Stamp>& now, uint64_t known, FileName& name,
                        Contents& contents) {
  const replica::EpochChain& chain = contents.origin.epochs;
  PINTLE_CHECK(!chain.empty() && chain.end.revision == name.last, "a file ends with its chain");
  const replica::Epoch& epoch = chain.epochs.back();
  // A file without records needs the time of its revision too, and must not be dated before it.
  const int64_t after = name.has_records() ? name.first - 1 : name.last - 1;
  PINTLE_ASSIGN_OR_RETURN(replica::JournalSlice journal,
                          replica::ReadJournal(*store.content, after, name.last, latest));
  PINTLE_CHECK(!journal.marks.empty(), "the marks cover every revision");
  std::erase_if(journal.changes, [&](const replica::StateChange& change) {
    return change.at.revision < name.first - 1 ||
           (change.at.revision == name.last && change.index > chain.end.index);
  });
  replica::TimeMark end = journal.marks.back();
  const auto advance = [&](const replica::TimeMark& to) {
    if (std::tie(end.epoch_number, end.elapsed) <= std::tie(to.epoch_number, to.elapsed)) end = to;
  };
  if (!journal.changes.empty() && journal.changes.back().at.revision == name.last)
    advance(journal.changes.back().at);
  if (now) advance({name.last, now->time, false, epoch.number, now->elapsed, now->error});
  name.epoch_number = epoch.number;
  name.epoch_id = epoch.id;
  name.index = chain.end.index;
  name.time = end.time;
  name.is_late = end.epoch_number != epoch.number;
  if (!name.is_late) std::tie(name.elapsed, name.error) = std::tie(end.elapsed, end.error);
  if (name.is_base()) return absl::OkStatus();
  if (name.has_records()) {
    contents.marks = std::move(journal.marks);
    contents.authors = std::move(journal.authors);
  }
  std::erase_if(journal.changes, [&](const auto& change) { return change.index <= known; });
  contents.changes = std::move(journal.changes);
  contents.has_all_changes = journal.has_all_changes;
  return absl::OkStatus();
}

bool MayBeRepaired(const replica::HeldStore& held, const std::string& from,
                   const replica::HeldStore& current) {
  const auto first_gap = [](const replica::HeldStore& store, kv::RevisionSpan span) {
    std::optional<kv::RevisionSpan> found;
    const auto note = [&](const kv::Gap& gap, const absl::Status&) {
      found = gap.span;
      return false;
    };
    kv::ScanAroundGaps(
        *store.content, span, [](auto, auto) { return true; }, note)
        .IgnoreError();
    return found;
  };
  const kv::Revision first = kv::ParseRecordKey(from).value_or(kv::RecordId()).revision;
  const std::optional<kv::RevisionSpan> gap = first_gap(held, {first, kv::kLastRevision});
  // The repair may come between two of these reads.
  return !gap || first_gap(current, *gap) || !first_gap(held, *gap);
}

absl::StatusOr<uint64_t> ReadWitness(const replica::HeldStore& store, int64_t revision) {
  uint64_t witness = 0;
  if (revision <= store.compacted) return witness;
  const absl::Status read =
      store.content->Scan(kv::FirstRecordKey(revision), kv::FirstRecordKey(revision + 1),
                          [&](std::string_view key, std::string_view value) {
                            witness = WitnessOf(key, value);
                            return false;
                          });
  // Damage to an archived record must not keep later ones out of the archive.
  if (!kv::IsUnreadable(read)) PINTLE_RETURN_IF_ERROR(read);
  return witness;
}

absl::StatusOr<int64_t> ReadFirstReadable(const kv::BackendReader& store) {
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes,
                          ValueOr(store, kv::ScheduledCompactionKey(), ""));
  return std::max<int64_t>(kv::ParseNumber(bytes).value_or(1), 1);
}

}  // namespace pintle::server::archive
