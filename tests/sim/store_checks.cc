#include "tests/sim/store_checks.h"

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "server/convert/backup/etcd_export.h"
#include "server/convert/backup/store_filler.h"

namespace pintle::sim {
namespace {

constexpr absl::Duration kBackupEvery = absl::Seconds(4);
constexpr uint64_t kLongestBackupMs = 3000;

struct ModelRecord {
  kv::Revision revision;
  const history::Change* change = nullptr;
};

// The newest first.
std::vector<ModelRecord> ModelRecords(const history::History& history, int64_t newest,
                                      int64_t compacted) {
  std::vector<ModelRecord> records;
  std::set<std::string_view> replaced;
  for (int64_t main = newest; main >= 2; --main) {
    const std::vector<history::Change>& changes = history.ChangesAt(main);
    for (auto sub = static_cast<int64_t>(changes.size()) - 1; sub >= 0; --sub) {
      const history::Change& change = changes[sub];
      if (main <= compacted && !replaced.insert(change.key).second) continue;
      if (main >= compacted || !change.deleted) records.push_back({{main, sub}, &change});
    }
  }
  return records;
}

absl::Status Differs(const char* what, kv::Revision revision) {
  return absl::InternalError(absl::StrCat("record ", revision.main, ".", revision.sub, " ", what));
}

absl::StatusOr<std::string> ValueOrEmpty(const kv::BackendReader& content, const std::string& key) {
  absl::StatusOr<std::string> value = content.Get(key);
  return absl::IsNotFound(value.status()) ? std::string() : value;
}

absl::Status CompareOne(const SimMember& member, const kv::RecordId& id, std::string_view value,
                        std::vector<ModelRecord>& expected) {
  if (expected.empty() || id.revision < expected.back().revision)
    return Differs("is there although it was compacted", id.revision);
  if (id.revision != expected.back().revision) return Differs("is lost", expected.back().revision);
  const history::Change& change = *expected.back().change;
  expected.pop_back();
  kv::KeyValueView pair;
  const bool same = kv::ParseKeyValue(value, pair) && pair.key == change.key &&
                    id.tombstone == change.deleted && pair.version == change.version &&
                    member.changed_values().Right(std::string(pair.value)) == change.value;
  return same ? absl::OkStatus() : Differs("is not what was written", id.revision);
}

}  // namespace

absl::Status SaveAndRestore(std::shared_ptr<const kv::BackendReader> content,
                            kv::Backend& restored) {
  namespace backup = server::backup;
  backup::EtcdExport source(std::move(content));
  for (bool more = true; more;) {
    PINTLE_ASSIGN_OR_RETURN(more, source.Measure());
  }
  VirtualDisk disk(/*seed=*/1);
  PINTLE_ASSIGN_OR_RETURN(const auto file, disk.OpenForWrite("/backup"));
  for (uint64_t offset = 0; offset < source.total_bytes();) {
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes, source.Next());
    if (bytes.empty()) return absl::InternalError("the backup is shorter than announced");
    const std::string_view piece = bytes;
    PINTLE_RETURN_IF_ERROR(file->WriteAt(offset, std::span(&piece, 1)));
    offset += bytes.size();
  }
  PINTLE_ASSIGN_OR_RETURN(const auto snapshot,
                          backup::EtcdSnapshot::Open(disk, "/backup", backup::HashCheck::kSkipped,
                                                     [](const char*, uint64_t, uint64_t) {}));
  const auto go_on = [](const char*, uint64_t, uint64_t) { return absl::OkStatus(); };
  return backup::FillStore(restored, *snapshot, {}, go_on).status();
}

StoreChecks::StoreChecks(const Settings& settings, EventQueue& events, const Members& members,
                         const history::History& history, Check check)
    : events_(events),
      members_(members),
      history_(history),
      check_(std::move(check)),
      random_(settings.seed ^ 0x5e95) {}

void StoreChecks::Start() {
  events_.After(kBackupEvery, [this] {
    SimMember& member = *members_[random_.Below(members_.size())];
    if (member.up()) member.Do([this, &member] { TakeBackup(member); });
    Start();
  });
}

void StoreChecks::TakeBackup(SimMember& member) {
  member.member().Freeze([this, &member](auto content) {
    if (!content.ok()) return;
    backups_[member.place()] = *std::move(content);
    events_.After(absl::Milliseconds(random_.Below(kLongestBackupMs)),
                  [this, &member] { ReadBackup(member); });
  });
  member.Wake();
}

void StoreChecks::ReadBackup(SimMember& member) {
  const auto backup = backups_.extract(member.place());
  if (backup.empty() || !member.up()) return;
  kv::MemoryBackend restored;
  absl::Status status = SaveAndRestore(backup.mapped(), restored);
  if (status.ok()) status = CompareRecords(member, restored);
  // A member that watches its disk may end the backup.
  if (!absl::IsAborted(status)) Report(member, "in a backup", status);
}

void StoreChecks::CheckStore(SimMember& member, const std::string& when) {
  Report(member, when, CompareRecords(member, *member.member().store().NewSnapshot()));
  Report(member, when, CompareIndex(member));
}

void StoreChecks::Report(const SimMember& member, const std::string& when,
                         const absl::Status& status) {
  if (status.ok() || member.Excuses(status)) return;
  check_(absl::InternalError(
      absl::StrCat("member ", member.place(), ", ", when, ": ", std::string(status.message()))));
}

// The history may not have learned the store's newest revisions yet, but knows all compacted ones.
absl::Status StoreChecks::CompareRecords(const SimMember& member,
                                         const kv::BackendReader& content) const {
  PINTLE_ASSIGN_OR_RETURN(const std::string state, ValueOrEmpty(content, kv::StateKey()));
  PINTLE_ASSIGN_OR_RETURN(const std::string finished,
                          ValueOrEmpty(content, kv::FinishedCompactionKey()));
  const int64_t newest = std::min(kv::ParseState(state).value_or(kv::StoredState()).revision,
                                  history_.last_revision());
  std::vector<ModelRecord> expected =
      ModelRecords(history_, newest, kv::ParseNumber(finished).value_or(-1));
  absl::Status compared;
  PINTLE_RETURN_IF_ERROR(content.Scan(kv::FirstRecordKey(0), kv::FirstRecordKey(newest + 1),
                                      [&](std::string_view key, std::string_view value) {
                                        compared = CompareOne(member, *kv::ParseRecordKey(key),
                                                              value, expected);
                                        return compared.ok();
                                      }));
  if (compared.ok() && !expected.empty()) return Differs("is lost", expected.back().revision);
  return compared;
}

// Reads no value, so that the member does not find damage earlier than it would by itself.
absl::Status StoreChecks::CompareIndex(const SimMember& member) const {
  const std::shared_ptr<const kv::ReadView> view = member.member().view();
  if (view->revision() > history_.last_revision()) return absl::OkStatus();
  if (view->unknown_through() > 0) return absl::OkStatus();  // it serves no range
  std::set<std::string_view> expected;
  for (const ModelRecord& record : ModelRecords(history_, view->revision(), view->revision())) {
    if (!record.change->deleted) expected.insert(record.change->key);
  }
  absl::Status compared;
  view->VisitSizes(std::string(1, '\0'), 0, [&](const kv::KeySize& size) {
    if (size.live && expected.erase(size.key) == 0)
      compared = absl::InternalError("the deleted key " + kv::Printable(size.key) + " is back");
    return compared.ok();
  });
  if (!compared.ok() || expected.empty()) return compared;
  return absl::InternalError("the key " + kv::Printable(*expected.begin()) + " is lost");
}

}  // namespace pintle::sim
