// ArchivedMember: a leader's real Archiver, on a store in memory and a clock that the caller moves.
// For generated archives. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "kv/store.h"
#include "server/archive/writer/archiver.h"
#include "server/replica/time/journal.h"

namespace pintle::server::archive {

class ArchivedMember final : public replica::Clock {
 public:
  struct Write {
    std::string key;
    std::optional<std::string> value{};  // nullopt: a deletion of a key that exists
  };

  ArchivedMember(std::shared_ptr<Bucket> bucket, absl::Time start)
      : bucket_(std::move(bucket)), began_(start), now_(start) {
    chain_.Begin({.id = 1, .start = {1, 1}, .began = start});
    state_->PutUnhashedMeta(replica::kEpochsMeta, EncodeEpochChain(chain_));
    AddStamp();
  }

  absl::Time Now() const override { return now_; }
  int64_t revision() const { return revision_; }
  bool Has(const std::string& key) const { return live_.contains(key); }

  // Again for a restart, or with another ID for a leader change.
  void Start(const ArchiverOptions& options, uint64_t member_id = 1, const Keys& keys = {}) {
    member_id_ = member_id;
    archiver_.emplace(options, bucket_, keys, feed_, *this);
  }

  // One revision. Returns its records.
  kv::BackendBatch Apply(const std::vector<Write>& writes, const std::string& author) {
    kv::BackendBatch batch;
    AddStamp();
    journal_.AddAuthor(revision_, author);
    ++revision_;
    for (const Write& write : writes) {
      const auto sub = static_cast<uint32_t>(batch.ops.size());
      Live& live = live_[write.key];
      if (live.version > 0) dead_.push_back(live.record);
      live = {{revision_, sub}, live.version > 0 ? live.created : revision_, live.version + 1};
      kv::KeyValueView pair{.key = write.key, .mod_revision = revision_};
      if (write.value) {
        pair = {write.key, *write.value, live.created, revision_, live.version};
      } else {
        dead_.push_back({revision_, sub, /*tombstone=*/1});
        live_.erase(write.key);
      }
      batch.Put(kv::RecordKey({revision_, sub}, !write.value), kv::EncodeKeyValue(pair));
    }
    store_.Apply(batch).IgnoreError();
    return batch;
  }

  // Without `holds`, unarchived revisions become a gap.
  void Compact(bool holds = true) {
    if (holds && feed_->NeedsHold(revision_)) feed_->Hold(Freeze());
    kv::BackendBatch batch;
    batch.dead = std::make_shared<const std::deque<kv::DeadRecord>>(std::exchange(dead_, {}));
    journal_.DropThrough(compacted_);
    compacted_ = revision_;
    batch.Put(kv::ScheduledCompactionKey(), kv::EncodeNumber(compacted_));
    store_.Apply(batch).IgnoreError();
  }

  // Five seconds pass, and the archiver does what is due.
  void Tick() {
    now_ += absl::Seconds(5);
    Capture capture{.store = Freeze(),
                    .origin = {1, replica::FirstTimeline(1), {1}},
                    .status = {.member_id = member_id_, .leader_id = member_id_, .is_leader = true},
                    .time = now_,
                    .is_current = true,
                    .clock = replica::Stamp{1, now_ - began_, now_}};
    capture.origin.epochs = chain_;
    while (archiver_ && archiver_->IsDue(/*is_leader=*/true)) archiver_->Step(capture);
  }

 private:
  struct Live {
    kv::DeadRecord record;
    int64_t created = 0;
    int64_t version = 0;
  };

  void AddStamp() {
    journal_.AddStamp(
        {.revision = revision_, .time = now_, .epoch_number = 1, .elapsed = now_ - began_});
  }

  // Each revision counts as one log entry.
  replica::HeldStore Freeze() {
    chain_.end = {static_cast<uint64_t>(revision_), revision_};
    journal_.Flush();
    state_->Write(kv::Sequence(++writes_), /*term=*/1).IgnoreError();
    state_->Publish();
    kv::BackendBatch batch;
    batch.Put(kv::StateKey(), kv::EncodeState({kv::Sequence(chain_.end.index), revision_}));
    store_.Apply(batch).IgnoreError();
    return {store_.NewSnapshot(), compacted_, revision_};
  }

  const std::shared_ptr<Bucket> bucket_;
  const std::shared_ptr<replica::ArchiveFeed> feed_ = std::make_shared<replica::ArchiveFeed>();
  const absl::Time began_;
  absl::Time now_;
  kv::MemoryBackend store_;
  // It writes only the journal and the epochs to `store_`, and knows none of the records there.
  const std::unique_ptr<kv::Store> state_ = kv::Store::Open(store_, {}).value();
  uint64_t writes_ = 0;  // of `state_`
  replica::JournalWriter journal_{*state_};
  replica::EpochChain chain_;
  std::map<std::string, Live> live_;
  std::deque<kv::DeadRecord> dead_;
  int64_t revision_ = 1;
  int64_t compacted_ = -1;
  uint64_t member_id_ = 1;
  std::optional<Archiver> archiver_;
};

}  // namespace pintle::server::archive
