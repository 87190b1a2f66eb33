#include "server/archive/writer/capture.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "kv/record/record.h"
#include "server/replica/time/journal.h"

namespace pintle::server::archive {
namespace {

// Between two batches, so that the store and the timeline belong together.
std::optional<Capture> CaptureOf(const replica::Member& member, replica::HeldStore store) {
  replica::TimelineStatus timeline_status = member.timelines().timeline_status();
  // A recovery applies entries that its old timeline may never have committed.
  if (!timeline_status.is_complete) return std::nullopt;
  timeline_status.timeline.dropped.clear();
  Capture capture{.store = std::move(store),
                  .origin = {timeline_status.cluster_id, std::move(timeline_status.timeline)},
                  .status = member.status()};
  capture.origin.level = {member.feature_level(), member.downgrade_target()};
  capture.origin.epochs = member.epochs();
  // A store gets its first epoch from its first leader. Waiting for that loses no write, because
  // the store keeps the records, and the feed holds those that a compaction removes meanwhile.
  if (capture.origin.epochs.empty()) return std::nullopt;
  std::set<uint64_t> data_dirs;  // only published ones, which every current member knows too
  for (const replica::ClusterMember& each : member.members()) data_dirs.insert(each.data_dir.low);
  data_dirs.erase(0);
  capture.origin.data_dirs.assign(data_dirs.begin(), data_dirs.end());
  return capture;
}

struct CaptureStart {
  const replica::Clock& clock;
  int64_t revision = 0;
  absl::Time time;
  std::optional<replica::Stamp> stamp;

  void Date(Capture& capture) const {
    // A quorum can take seconds, and no revision may be dated before it was written.
    const absl::Time own = capture.store.revision == revision ? time : clock.WallTime();
    capture.time = absl::FromUnixMillis(absl::ToUnixMillis(own));
    const replica::Epoch& epoch = capture.origin.epochs.epochs.back();
    if (stamp && stamp->epoch == epoch.id) {
      capture.clock = stamp;
      capture.time = stamp->time;
    }
    capture.is_current &= capture.clock.has_value();
  }
};

void FreezeForCapture(replica::Member& member, const CaptureStart& start, bool is_current,
                      Captured done) {
  member.FreezeForArchive([&member, start, is_current,
                           done = std::move(done)](std::optional<replica::HeldStore> store) {
    std::optional<Capture> capture;
    if (store) capture = CaptureOf(member, *std::move(store));
    if (capture) {
      capture->is_current = is_current;
      start.Date(*capture);
    }
    done(std::move(capture));
  });
}

}  // namespace

void Rewind(Capture& capture, int64_t revision) {
  replica::HeldStore& store = capture.store;
  replica::EpochChain chain = capture.origin.epochs.UntilRevision(revision);
  if (!store.Continues(revision) || chain.empty()) return;
  // The store has only the newest users and roles, which must therefore not have changed since.
  const absl::StatusOr<replica::JournalSlice> journal =
      replica::ReadJournal(*store.content, revision, store.revision, capture.time);
  const auto is_lease = [](const replica::StateChange& change) {
    return change.key >= kv::kFirstStateKey && change.key < kv::EndOfLeaseKeys();
  };
  if (!journal.ok() || !journal->has_all_changes ||
      !std::ranges::all_of(journal->changes, is_lease))
    return;
  store.revision = revision;
  capture.origin.epochs = std::move(chain);
  capture.clock.reset();
  capture.is_current = false;
}

void TakeCapture(replica::Member& member, const replica::Clock& clock, bool asks_quorum,
                 Captured done) {
  const CaptureStart start{clock, member.view()->revision(), clock.WallTime(),
                           member.cluster_time()};
  if (!asks_quorum || !member.has_leader())
    return FreezeForCapture(member, start, /*is_current=*/false, std::move(done));
  member.LinearizableRead([&member, start, done = std::move(done)](const auto& view) {
    FreezeForCapture(member, start, view.ok(), done);
  });
}

}  // namespace pintle::server::archive
