#include "tests/unit/server/undo/fake_store.h"

#include <algorithm>

#include "base/check.h"
#include "base/status_macros.h"

namespace pintle::server::undo {

void FakeStore::Append(kv::KeyValue pair, int64_t sub, bool is_deletion) {
  if (sub == 0) ++revision_;
  pair.mod_revision = revision_;
  const auto before = values_.extract(pair.key);
  if (!is_deletion) {
    pair.create_revision = before ? before.mapped().create_revision : revision_;
    pair.version = before ? before.mapped().version + 1 : 1;
    values_[pair.key] = pair;
  }
  log_.push_back({{{revision_, sub}, is_deletion}, kv::EncodeKeyValue(pair), now, author});
}

void FakeStore::Put(const std::string& key, const std::string& value, kv::LeaseId lease) {
  Append({.key = key, .value = value, .lease = lease}, 0, /*is_deletion=*/false);
}

void FakeStore::Delete(const std::string& key) {
  if (values_.contains(key)) Append({.key = key}, 0, /*is_deletion=*/true);
}

void FakeStore::DeletePrefix(const std::string& prefix, std::string_view spared) {
  int64_t sub = 0;
  for (auto next = values_.lower_bound(prefix);
       next != values_.end() && next->first.starts_with(prefix);) {
    const std::string key = (next++)->first;
    if (key != spared) Append({.key = key}, sub++, /*is_deletion=*/true);
  }
}

absl::Status FakeStore::ForEachKey(std::string_view first, std::string_view last,
                                   absl::FunctionRef<void(const kv::KeyValueView&)> visit) {
  for (auto each = values_.lower_bound(first); each != values_.upper_bound(last); ++each) {
    const kv::KeyValue& pair = each->second;
    visit(
        {pair.key, pair.value, pair.create_revision, pair.mod_revision, pair.version, pair.lease});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<bool>> FakeStore::Write(std::span<const ConditionalWrite> writes) {
  constexpr size_t kMaxWrites = 7;  // fewer than are offered
  std::vector<bool> happened;
  int64_t sub = 0;
  for (const ConditionalWrite& write : writes.first(std::min(writes.size(), kMaxWrites))) {
    const auto live = values_.find(write.key);
    happened.push_back(write.mod_revision ==
                       (live == values_.end() ? 0 : live->second.mod_revision));
    if (!happened.back()) continue;
    Append({.key = std::string(write.key),
            .value = std::string(write.value.value_or("")),
            .lease = write.lease},
           sub++, /*is_deletion=*/!write.value);
  }
  return happened;
}

absl::StatusOr<archive::Moment> FakePast::Find(const archive::When& when) const {
  PINTLE_ASSIGN_OR_RETURN(const int64_t revision, RevisionAt(when));
  return archive::Moment{.revision = revision};
}

absl::StatusOr<int64_t> FakePast::RevisionAt(const archive::When& when) const {
  if (!when.time) return std::min(when.revision.value_or(last_), last_);
  int64_t revision = 0;
  for (const FakeStore::Record& record : store_.log()) {
    if (record.time > *when.time) break;
    revision = record.id.revision.main;
  }
  return std::min(revision, last_);
}

absl::StatusOr<archive::Replayed> FakePast::Replay(const archive::Moment& moment,
                                                   bool /*skips_base*/,
                                                   const archive::VisitChange& visit) const {
  PINTLE_RETURN_IF_ERROR(ReplayThrough(moment.revision, visit).status());
  return archive::Replayed();
}

absl::StatusOr<archive::Extent> FakePast::ReplayThrough(int64_t through,
                                                        const archive::VisitChange& visit) const {
  through = std::min(through, last_);
  archive::Change change{.time = absl::InfiniteFuture(), .is_time_known = is_archive()};
  for (const FakeStore::Record& record : store_.log()) {
    if (record.id.revision.main > through) break;
    change.id = record.id;
    change.encoded = record.encoded;
    change.pair = {};
    PINTLE_CHECK(kv::ParseKeyValue(record.encoded, change.pair), "the store has encoded it");
    if (change.is_time_known) {
      change.time = record.time;
      change.author = record.author;
    }
    PINTLE_RETURN_IF_ERROR(visit(change));
  }
  return archive::Extent{.last_revision = through};
}

}  // namespace pintle::server::undo
