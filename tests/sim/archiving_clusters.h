// ArchivingClusters: simulated clusters that archive to one location, with their clients. It checks
// every upload, every removal and the members' journals; a scenario adds the faults.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "server/archive/writer/archiver.h"
#include "tests/sim/archive_client.h"
#include "tests/sim/archive_clocks.h"
#include "tests/sim/archive_location.h"
#include "tests/sim/archive_model.h"
#include "tests/sim/scripted_cluster.h"

namespace pintle::sim {

class ArchivingClusters : public ScriptedCluster {
 protected:
  struct Cluster {
    History& history;
    Places places;  // empty: it has ended
    bool has_quorum = true;
    bool is_idle = false;
    bool owns_series = false;  // although a clone may have written to it
  };

  ArchivingClusters(Settings settings, const Plan& plan, uint64_t script_seed);

  // Its members are not started.
  Cluster& AddCluster(History::Kind kind, const Cluster* parent, const Places& places);
  // Clients and archivers run from now on.
  void Start();
  // As a member does before it stops.
  void Flush(const Places& places);
  void SetBucketFault(Place place, ArchiveClient::Fault fault) {
    buckets_.at(place)->SetFault(fault);
  }
  void Propose(SimMember& machine, server::replica::RequestKind kind, const std::string& body);

  absl::Time Now() const { return VirtualClock(events_, absl::ZeroDuration(), 1).WallTime(); }
  std::optional<Place> LeaderOf(const Cluster& cluster) const;
  // The leader's; empty while there is none.
  server::archive::Report ReportOf(const Cluster& cluster) const;

  server::archive::ArchiverOptions options_{.segment_interval = absl::Milliseconds(400),
                                            .look_interval = absl::Seconds(2),
                                            .base_interval = absl::Seconds(9),
                                            .file_bytes = 200,
                                            .index = {.segments_per_run = 4, .runs_per_group = 3}};
  const server::archive::Keys keys_;
  ArchiveLocation location_{keys_};
  ArchiveModel model_;
  WrongClocks clocks_;
  std::deque<Cluster> clusters_;
  uint64_t slow_uploads_ = 0;  // so many of the next ones take seconds

 private:
  struct Process {
    std::unique_ptr<server::archive::Archiver> archiver;
    bool is_capturing = false;
    bool is_stopping = false;
    std::optional<server::archive::Capture> capture;
    absl::Time capture_began;
    absl::Time uploads_until = absl::InfinitePast();
    std::set<Place> clocks_heard;
  };

  void Booted(SimMember& machine) override;
  void Stopping(SimMember& machine) override { processes_[machine.place()] = {}; }
  void EntriesApplied(SimMember& machine, std::span<const raft::Entry> entries) override;
  void Turned(SimMember& machine) override;
  void Answered(Place asker, Place peer, const pintlepb::PeerResponse& response) override;

  void PollLater();
  void Poll(SimMember& machine);
  void Step(SimMember& machine, const server::archive::Capture& capture);
  void CheckJournal(const SimMember& machine, const server::replica::HeldStore& store);
  void Upload(Place place, ArchiveClient::Files written, const server::archive::Capture& capture);
  void Remove(Place place, const std::vector<std::string>& paths);
  void WriteLater();
  std::pair<server::replica::RequestKind, std::string> DrawRequest(const kv::ReadView& view);
  std::pair<server::replica::RequestKind, std::string> DrawAuthRequest();

  std::map<Place, Cluster*> cluster_of_;
  std::map<Place, std::shared_ptr<ArchiveClient>> buckets_;
  std::map<Place, Process> processes_;
  int64_t last_lease_ = 0;
  std::string user_;
};

}  // namespace pintle::sim
