// Site: the machines of the diagnosis scenario, with faults that last until they are repaired. The
// machine at place 2 is named m2, whichever member it holds.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "tests/sim/scripted_cluster.h"

namespace pintle::sim {

class Site : public ScriptedCluster {
 public:
  using ScriptedCluster::Await;
  using ScriptedCluster::Fail;
  using ScriptedCluster::Pass;
  using ScriptedCluster::Place;
  using ScriptedCluster::Places;
  using ScriptedCluster::Tell;

  SimMember& machine(Place place) const { return *machines_[place]; }
  absl::Duration now() const { return events_.now(); }
  void Count(const std::string& kind) { ++outcome_.faults["diagnosis-" + kind]; }
  // The cluster's machines, in a random order. Clones are on others.
  Places Hosts();
  Places Clones() const;
  bool IsLost(Place place) const { return lost_.contains(place); }
  bool WasEmptied(Place place) const { return emptied_.contains(place); }
  // It has started with an empty disk, and was rejected for that, or still waits for its peers.
  bool HasLostData(Place place);
  // It has exited with an error, which it would do again.
  bool HasExited(Place place) const { return exited_.contains(place); }

  // The process that a command on `from` reaches at `url`. Errors: as the system words them.
  absl::StatusOr<SimMember*> Connect(Place from, const std::string& url) const;
  std::vector<std::string> CurrentUrls() const;
  // As initial-cluster has them.
  std::vector<std::string> ConfiguredUrls() const;

  // The operator's actions. False: there was nothing to do, or it cannot be done.
  bool Start(Place place);
  bool Stop(Place place);
  bool Resume(Place place);
  bool RepairLinks(const Places& between, const Places& and_these);
  bool UpdateConfiguredUrls();
  bool RenewCertificate(Place place);
  bool RepairDisk(Place place);
  void Lose(Place place);
  // A lost machine is replaced by an empty one, with the same name and address.
  void Provide(Place place);
  // Empties the disk, and configures a new member.
  void Reinstall(Place place, raft::MemberId id);
  void KeepBackup(std::string file) { backups_.push_back(std::move(file)); }
  const std::vector<std::string>& backups() const { return backups_; }
  // A recovery on `place` has passed its checks, among these responding survivors.
  virtual void WillRecover(Place place, const Places& survivors) = 0;

 protected:
  using ScriptedCluster::ScriptedCluster;

  void LoadImage(Place place, const SimMember::Image& image);
  void BreakLink(Place from, Place to);
  // Ends all other cuts.
  void RestoreBrokenLinks();
  void ExpireCertificate(Place place);

  std::set<Place> emptied_;
  std::set<Place> dead_disks_;  // they hang for good
  std::set<Place> supervised_;  // clones that restart after each rejection, until they are stopped

 private:
  void Refused(SimMember& stopped, server::replica::Refusal reason) override;
  std::vector<std::string> JoinUrls() const override { return CurrentUrls(); }

  std::set<std::pair<Place, Place>> broken_links_;
  std::set<Place> expired_;
  std::set<Place> lost_;
  std::set<Place> exited_;
  std::vector<std::string> backups_;
  bool urls_are_updated_ = false;
};

}  // namespace pintle::sim
