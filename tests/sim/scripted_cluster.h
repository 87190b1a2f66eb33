// ScriptedCluster: simulated members for a scenario that is written as a sequence of steps.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "tests/sim/simulation.h"

namespace pintle::sim {

class ScriptedCluster {
 public:
  virtual ~ScriptedCluster() = default;
  Outcome Run();

 protected:
  using Place = SimMember::Place;
  using Places = std::vector<Place>;

  // Of `plan`, only `tell` counts.
  ScriptedCluster(Settings settings, const Plan& plan, uint64_t script_seed);

  virtual absl::Status Play() = 0;
  virtual void Booted(SimMember& /*machine*/) {}
  virtual void Stopping(SimMember& /*machine*/) {}
  virtual void Turned(SimMember& /*machine*/) {}
  virtual void EntriesApplied(SimMember& /*machine*/, std::span<const raft::Entry> /*entries*/) {}
  virtual void Answered(Place /*asker*/, Place /*peer*/, const pintlepb::PeerResponse&) {}
  // The member has stopped by itself. By default, any reason but yielding fails the run.
  virtual void Refused(SimMember& machine, server::replica::Refusal reason);
  // Where a new member asks for the member list.
  virtual std::vector<std::string> JoinUrls() const { return {UrlOf(join_through_)}; }

  // At the next place; not started.
  SimMember& AddMachine(bool joins);
  // The same, with the image's data and member ID, at the URL of its own place.
  SimMember& AddClone(const SimMember::Image& image);
  // A copy of the machine at the same URL, on a second network. It reaches only such copies.
  SimMember& AddCloneElsewhere(const SimMember& original);
  Places AllPlaces() const;
  // Removes so many from `from`, at random.
  Places Take(Places& from, size_t count);
  void Boot(const Places& places);
  void Kill(const Places& places, bool power);
  void Isolate(const Places& places);
  void Heal();
  void Pass(absl::Duration time);
  absl::Status Await(const std::string& what, absl::FunctionRef<bool()> holds);
  // Passes the leadership on among them, until so many have led, or for a while none has.
  void HoldElections(const Places& places, uint64_t count);
  // Every member knows the others' data directories, as in any cluster after its first second.
  bool HasStarted() const;

  void Mix(uint64_t value) { outcome_.hash = (outcome_.hash ^ value) * 0x100000001b3 + 1; }
  void Fail(const std::string& what) { outcome_.violation.Update(absl::InternalError(what)); }
  void Tell(const std::string& what) const;

  const Settings settings_;
  SimRandom random_;
  EventQueue events_;
  VirtualNetwork network_;
  VirtualNetwork elsewhere_;
  Outcome outcome_;
  std::vector<std::unique_ptr<SimMember>> machines_;
  Place join_through_ = 0;

 private:
  SimMember::Hooks Hooks();

  const Plan& plan_;
};

}  // namespace pintle::sim
