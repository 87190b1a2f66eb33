// ModelArchive: a random history, and the files that members would write of it.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/archive/reader/replay.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::server::archive {

class ModelArchive {
 public:
  using State = std::map<std::string, std::string>;
  static constexpr int64_t kLast = 60;
  static constexpr char kOne[] = "1-00000001";
  static constexpr char kTwo[] = "1-00000002";

  explicit ModelArchive(uint64_t seed = 1) : random_(seed) { Diverge(1); }

  static absl::Time TrueTime(int64_t revision) {
    return absl::FromUnixSeconds(1'800'000'000 + 20 * revision);
  }
  static uint64_t IndexOf(int64_t revision) { return 1000 * revision; }
  int64_t Between(int64_t low, int64_t high) {
    return low + static_cast<int64_t>(random_() % (high - low + 1));
  }

  // Later files have other writes after this revision.
  void Diverge(int64_t after) {
    states.resize(after + 1);
    for (int64_t revision = after + 1; revision <= kLast; ++revision) {
      State state = states.back();
      const std::string key = absl::StrCat("key", Between(1, 6));
      const bool deletes = Between(0, 2) == 0 && state.erase(key) > 0;
      const std::string value = deletes ? "" : state[key] = absl::StrCat(random_());
      records_[revision] = {key, value, kv::RecordKey({revision, 0}, deletes),
                            kv::EncodeKeyValue(kv::KeyValueView{key, value, 2, revision, 1})};
      states.push_back(state);
    }
  }

  // Later files are of format 2, and of a new epoch that continues this revision.
  void BeginEpoch(uint64_t id, int64_t after, uint64_t idle_entries = 0) {
    replica::EpochChain& chain = origin.epochs;
    chain.end = {IndexOf(after) + idle_entries, after};
    chain.Begin({.id = id, .start = {chain.end.index + 1, after}, .began = TrueTime(after)});
  }

  std::string Segment(int64_t first, int64_t last, Contents contents = {}) {
    FileName name = NameOf(first, last, contents);
    contents.has_all_changes = name.has_epoch() && !loses_changes;
    for (int64_t revision = first; revision <= last; ++revision) {
      AppendEntry(contents.entries, records_[revision].id, records_[revision].encoded);
      const absl::Time time = lag > 0 ? ClockAt(last + lag) : ClockAt(revision);
      contents.marks.push_back({revision, time, /*is_late=*/lag > 0, name.epoch_number});
      if (name.has_epoch()) contents.marks.back().elapsed = ElapsedAt(revision);
      name.time = std::max(name.time, time);
    }
    contents.previous_witness = Witness(first - 1);
    contents.witness = Witness(last);
    return Write(PathOf(series, name), contents);
  }

  // Returns the paths of its pieces, and its own.
  std::vector<std::string> Base(int64_t last, int64_t compacted = 1, Contents base = {}) {
    const FileName name = NameOf(0, last, base);
    std::vector<Contents> pieces(3);
    for (int64_t revision = 2; revision <= last; ++revision) {
      const Record& record = records_[revision];
      const auto live = states[compacted].find(record.key);
      if (revision > compacted || (live != states[compacted].end() && live->second == record.value))
        AppendEntry(pieces[revision * 3 / (last + 1)].entries, record.id, record.encoded);
    }
    for (const kv::LeaseId id : leases)
      AppendEntry(pieces.back().entries, kv::LeaseKey(id), kv::EncodeLease({id, 100}));
    std::vector<std::string> paths(pieces.size());
    for (size_t i = 0; i < pieces.size(); ++i)
      paths[i] = Write(PiecePath(series, name, i), pieces[i]);
    base.pieces = pieces.size();
    base.first_readable = compacted;
    paths.push_back(Write(PathOf(series, name), base));
    return paths;
  }

  void Chain(int64_t first, int64_t last) {
    Base(first);
    while (first++ < last) Segment(first, first);
  }

  void Damage(const std::string& path) {
    std::string& bytes = stored[path];
    const int64_t kind = Between(0, 3);
    if (kind == 0) bytes.resize(Between(0, std::ssize(bytes) - 1));
    if (kind == 1) bytes[Between(0, std::ssize(bytes) - 1)] ^= 1;
    if (kind == 2) bytes = Wrap("elsewhere", "", {});
    if (kind == 3) stored.erase(path);
  }

  // Returns the revision. A state that is not the model's fails the test.
  absl::StatusOr<int64_t> Restore(const When& when = {}, const std::string& choice = "") {
    if (!keeps_catalog || !catalog_.ok()) catalog_ = Catalog::Open(files, choice);
    PINTLE_RETURN_IF_ERROR(catalog_.status());
    PINTLE_ASSIGN_OR_RETURN(const Moment moment, catalog_->Find(when));
    State state;
    const auto visit = [&](const Change& change) {
      state[std::string(change.pair.key)] = change.pair.value;
      if (change.id.tombstone) state.erase(std::string(change.pair.key));
      return absl::OkStatus();
    };
    PINTLE_ASSIGN_OR_RETURN(replayed, Replay(files, moment, {.parallel_reads = threads}, visit));
    EXPECT_EQ(state, states[moment.revision]);
    return moment.revision;
  }

  std::string Outcome(const When& when = {}, const std::string& choice = "") {
    const absl::StatusOr<int64_t> revision = Restore(when, choice);
    return revision.ok() ? absl::StrCat(*revision) : revision.status().ToString();
  }

  // Of the files that are written next.
  std::string series = kOne;
  SourceCluster origin{1, replica::FirstTimeline(1), {7}};
  std::map<int64_t, absl::Duration> clock_errors = {{0, {}}};  // from a revision on
  std::set<kv::LeaseId> leases;                                // in a base
  uint64_t writer = 0;                                         // 0: each has another
  bool loses_changes = false;
  int64_t lag = 0;  // revisions by which their writer was catching up

  // Listing takes most of a restore's time. A test whose files no longer change needs it once.
  bool keeps_catalog = false;
  size_t threads = 0;
  std::vector<State> states;
  Replayed replayed;
  std::string warnings;
  MemoryBucket::Files stored;
  const std::shared_ptr<MemoryBucket> bucket = std::make_shared<MemoryBucket>(stored);
  ArchiveFiles files{bucket, {}, [this](const std::string& text) { warnings += text; }};

 private:
  struct Record {
    std::string key;
    std::string value;
    std::string id;
    std::string encoded;
  };

  absl::Time ClockAt(int64_t revision) const {
    return TrueTime(revision) + std::prev(clock_errors.upper_bound(revision))->second;
  }
  static absl::Duration ElapsedAt(int64_t revision) { return TrueTime(revision) - TrueTime(0); }
  FileName NameOf(int64_t first, int64_t last, const Contents& contents) {
    FileName name{first, last, ClockAt(last) + absl::Seconds(1), writer != 0 ? writer : ++writers_};
    if (origin.epochs.empty()) return name;
    const replica::Epoch& epoch = origin.epochs.epochs.back();
    origin.epochs.end = {std::max({IndexOf(last), epoch.start.index, contents.index}), last};
    name.epoch_number = epoch.number;
    name.epoch_id = epoch.id;
    name.index = origin.epochs.end.index;
    name.elapsed = ElapsedAt(last) + absl::Seconds(1);
    return name;
  }
  uint64_t Witness(int64_t revision) {
    return revision < 2 ? 0 : WitnessOf(records_[revision].id, records_[revision].encoded);
  }
  std::string Write(const std::string& path, Contents contents) {
    contents.origin = origin;
    EXPECT_TRUE(files.Write(path, contents).ok());
    return path;
  }

  absl::StatusOr<Catalog> catalog_;
  std::mt19937_64 random_;
  std::map<int64_t, Record> records_;
  uint64_t writers_ = 0;
};

}  // namespace pintle::server::archive
