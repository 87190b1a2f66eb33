// FakeStore: etcd's keys in memory, with a log of every write, and FakePast, which reads that log.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/archive/reader/replayed_changes.h"
#include "server/replica/author.h"
#include "server/undo/apply/live_store.h"
#include "server/undo/history/past.h"

namespace pintle::server::undo {

class FakeStore final : public LiveStore {
 public:
  struct Record {
    kv::RecordId id;
    std::string encoded;
    absl::Time time;
    std::string author;
  };

  // Each is one request by `author`, at `now`.
  void Put(const std::string& key, const std::string& value, kv::LeaseId lease = {});
  void Delete(const std::string& key);
  void DeletePrefix(const std::string& prefix, std::string_view spared);

  int64_t revision() const { return revision_; }
  const archive::Values& values() const { return values_; }
  const std::deque<Record>& log() const { return log_; }

  absl::StatusOr<Header> ReadHeader() override { return Header{1, revision_}; }
  absl::Status ForEachKey(std::string_view first, std::string_view last,
                          absl::FunctionRef<void(const kv::KeyValueView&)> visit) override;
  absl::StatusOr<bool> IsLeaseAlive(kv::LeaseId lease) override { return leases.contains(lease); }
  absl::StatusOr<std::vector<bool>> Write(std::span<const ConditionalWrite> writes) override;

  std::string author;  // encoded
  absl::Time now = absl::FromUnixSeconds(1'800'000'000);
  std::set<kv::LeaseId> leases;

 private:
  void Append(kv::KeyValue pair, int64_t sub, bool is_deletion);

  int64_t revision_ = 1;
  archive::Values values_;
  std::deque<Record> log_;
};

class FakePast final : public Past {
 public:
  // An "archive" or a "backup" that ends with the revision `last`.
  FakePast(const FakeStore& store, std::string name, int64_t last)
      : store_(store), name_(std::move(name)), last_(last) {}

  std::string name() const override { return name_; }
  absl::StatusOr<archive::Moment> Find(const archive::When& when) const override;
  const archive::ChangeSource& changes() const override { return changes_; }
  absl::StatusOr<int64_t> RevisionAt(const archive::When& when) const override;
  absl::StatusOr<int64_t> LatestRevisionAt(const archive::When& /*when*/,
                                           int64_t earliest) const override {
    return earliest;
  }
  absl::StatusOr<archive::Values> ValuesAt(const archive::Moment& moment,
                                           const archive::KeyFilter& keys) const override {
    return changes_.ValuesAt(moment.revision, keys);
  }
  std::vector<DroppedWrites> Dropped() const override { return {}; }
  std::vector<archive::Moment> Generations() const override { return {{.revision = last_}}; }
  absl::StatusOr<archive::Replayed> Replay(const archive::Moment& moment, bool skips_base,
                                           const archive::VisitChange& visit) const override;
  absl::StatusOr<archive::Replayed> Fill(const archive::Moment& /*moment*/,
                                         kv::Backend& /*backend*/) const override {
    return absl::UnimplementedError("neither history nor undo fills a store");
  }
  absl::StatusOr<uint64_t> ClusterId() const override { return 1; }
  absl::StatusOr<bool> AwaitRevision(int64_t revision) override {
    return is_backup() || revision <= last_;
  }

 private:
  absl::StatusOr<archive::Extent> ReplayThrough(int64_t through,
                                                const archive::VisitChange& visit) const;

  const FakeStore& store_;
  const std::string name_;
  const int64_t last_;
  const archive::ReplayedChanges changes_{
      [this](int64_t through, const archive::VisitChange& visit) {
        return ReplayThrough(through, visit);
      }};
};

}  // namespace pintle::server::undo
