#include "tests/sim/timeline_simulation.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "tests/sim/scripted_cluster.h"

namespace pintle::sim {
namespace {

enum class Command : uint8_t { kRecover, kRestoreAlone, kRestoreMajority, kRecoverTwice };
// What the members that the command leaves behind do meanwhile.
enum class Others : uint8_t { kServe, kRestartInTurn, kLosePower };
constexpr std::array kCommandNames = {"recovery", "restore-alone", "restore-majority",
                                      "two-recoveries"};

// Ages are measured by clocks that drift, and a power failure loses the last of them.
constexpr absl::Duration kBeyondDrift = absl::Seconds(4);

Settings TimelineSettings(uint64_t seed) {
  Settings settings = Draw(seed, seed / 4 % 3 == 0 ? 5 : 3);
  settings.change_value_every = absl::InfiniteDuration();
  settings.manages_space = false;
  return settings;
}

class TimelineSimulation final : public ScriptedCluster {
 public:
  TimelineSimulation(uint64_t seed, const Plan& plan)
      : ScriptedCluster(TimelineSettings(seed), plan, seed ^ 0x71e) {}

 private:
  absl::Status Play() override {
    steps_clocks_ = random_.Below(2) == 0;
    Boot(AllPlaces());
    WriteLater();
    PINTLE_RETURN_IF_ERROR(Await("the cluster to start", [&] { return HasStarted(); }));
    const uint64_t kind = random_.Below(6);
    // An upgraded cluster's level rises after 2 s, so a rollback may come before or during that.
    Pass(kind == 1 ? absl::Milliseconds(random_.Below(2500)) : kBeyondDrift);
    if (random_.Below(20) == 0) {
      ++outcome_.faults["full-chain"];
      HoldElections(AllPlaces(), server::replica::EpochChain::kMaxEpochs + 2);
    }
    if (kind == 0) return PlayCopy();
    return kind < 3 ? PlayRollback() : PlayCommand();
  }

  absl::Status PlayCopy() {
    ++outcome_.faults["copy"];
    const Places cluster = AllPlaces();
    const SimMember::Image image = machines_[random_.Below(cluster.size())]->TakeImage();
    if (random_.Below(2) == 0) {  // the copy is older than the cluster's last start
      Kill(cluster, /*power=*/true);
      Boot(cluster);
      PINTLE_RETURN_IF_ERROR(AwaitWrite(cluster));
      Pass(kBeyondDrift);
    }
    Places copy = {AddClone(image).place()};
    if (random_.Below(2) == 0) copy.push_back(AddMachine(/*joins=*/true).place());
    if (random_.Below(2) == 0) Isolate(copy);
    PINTLE_RETURN_IF_ERROR(BeginTimeline({copy.front()}, nullptr));
    if (copy.size() > 1) PINTLE_RETURN_IF_ERROR(Grow(*machines_[copy[0]], *machines_[copy[1]]));
    network_.Heal();
    PINTLE_RETURN_IF_ERROR(CheckApart(cluster, copy));
    for (const Places& side : {cluster, copy}) {
      Tell("one side loses power, and returns slowly");
      Kill(side, /*power=*/true);
      Boot({side.back()});
      Pass(absl::Seconds(5));
      Boot(side);
      PINTLE_RETURN_IF_ERROR(CheckApart(cluster, copy));
    }
    return absl::OkStatus();
  }

  absl::Status Grow(SimMember& first, SimMember& second) {
    using server::replica::MemberChange;
    join_through_ = first.place();
    return Await("the copy to grow", [&] {
      if (second.up() || !first.up()) return second.up() && second.member().in_step();
      const bool has_moved = first.member().members().front().peer_urls.front() == first.url();
      const SimMember& changed = has_moved ? second : first;
      first.member().ChangeMembers(
          {.kind = has_moved ? MemberChange::Kind::kAdd : MemberChange::Kind::kUpdate,
           .id = changed.id().value(),
           .peer_urls = {changed.url()}},
          [](const auto&) {});
      first.Wake();
      Pass(absl::Milliseconds(500));
      second.Boot();
      return false;
    });
  }

  absl::Status CheckApart(const Places& one, const Places& other) {
    const auto says_so = [this](Place place) {
      const auto fork = machines_[place]->member().timelines().open_fork();
      return fork && fork->is_apart();
    };
    PINTLE_RETURN_IF_ERROR(Await("both clusters to report the other", [&] {
      return Running() != AllPlaces() ||
             (std::ranges::any_of(one, says_so) && std::ranges::any_of(other, says_so));
    }));
    Pass(absl::Seconds(3));
    if (Running() != AllPlaces()) return absl::InternalError("a copy or its cluster has stopped");
    return AwaitWrite(AllPlaces());
  }

  // One member forms a quorum with those ahead, forgets that, and forms one with those behind.
  absl::Status PlayRollback() {
    ++outcome_.faults["rollback"];
    Places first = AllPlaces();
    Places second = Take(first, first.size() / 2);
    Places ahead = first;
    const Place rolled_back = Take(ahead, 1).front();
    CutOffOrKill(second);
    PINTLE_RETURN_IF_ERROR(AwaitWrite(first));
    const SimMember::Image image = machines_[rolled_back]->TakeImage();
    const uint64_t elections = random_.Below(3);  // the second quorum uses these terms again
    for (uint64_t i = 0; i < elections; ++i) {
      Kill(first, /*power=*/false);
      Boot(first);
      PINTLE_RETURN_IF_ERROR(AwaitWrite(first));
    }
    for (uint64_t i = random_.Between(3, 20); i > 0; --i) PINTLE_RETURN_IF_ERROR(AwaitWrite(ahead));
    Tell("a disk is rolled back");
    machines_[rolled_back]->LoadImage(image);
    Isolate(ahead);
    Pass(absl::Seconds(random_.Below(2) == 0 ? 0 : 3));
    network_.Heal();
    CutOffOrKill(ahead);
    reuses_revisions_ = true;
    second.push_back(rolled_back);
    Pass(absl::Seconds(1));  // for the messages of its earlier process
    Boot(second);
    for (uint64_t i = random_.Between(1, 30); i > 0; --i)
      PINTLE_RETURN_IF_ERROR(AwaitWrite(second));
    Pass(absl::Seconds(3));
    Tell("the histories meet");
    network_.Heal();
    Boot(ahead);
    return CheckHistoryYields(ahead, second);
  }

  void CutOffOrKill(const Places& places) {
    if (random_.Below(2) == 0) return Isolate(places);
    Kill(places, /*power=*/true);
  }

  absl::Status CheckHistoryYields(const Places& losers, const Places& winners) {
    PINTLE_RETURN_IF_ERROR(Await("a history to yield", [&] {
      for (const Place place : losers) {
        if (machines_[place]->up() && machines_[place]->member().in_step())
          Fail("a member of the other history serves");
      }
      return Running().size() <= winners.size();
    }));
    PINTLE_RETURN_IF_ERROR(AwaitWrite(winners));
    PINTLE_RETURN_IF_ERROR(CheckHas(winners.front(), acknowledged_by_[winners.front()]));
    const Place loser = losers.front();
    Isolate({loser});
    PINTLE_RETURN_IF_ERROR(BeginTimeline({loser}, nullptr));  // to read its data
    return CheckHas(loser, acknowledged_by_[loser]);
  }

  Places Running() const {
    Places running = AllPlaces();
    std::erase_if(running, [this](Place place) { return !machines_[place]->up(); });
    return running;
  }

  absl::Status PlayCommand() {
    const auto command = static_cast<Command>(random_.Below(kCommandNames.size()));
    const auto others = command == Command::kRecoverTwice ? Others::kLosePower
                                                          : static_cast<Others>(random_.Below(3));
    ++outcome_.faults[kCommandNames[static_cast<size_t>(command)]];
    Places old = AllPlaces();
    PINTLE_ASSIGN_OR_RETURN(const std::string backup, machines_[0]->Backup());
    Pass(absl::Milliseconds(random_.Below(2000)));

    const Places fresh = Take(old, command == Command::kRestoreMajority ? old.size() / 2 + 1 : 1);
    Isolate(fresh);
    Pass(absl::Milliseconds(random_.Below(3000)));
    if (others == Others::kLosePower) Kill(old, /*power=*/true);
    if (command == Command::kRecoverTwice) {
      old = Take(old, 1);
      Isolate(old);
      PINTLE_RETURN_IF_ERROR(BeginTimeline(old, nullptr));
      Pass(kBeyondDrift);
    }
    const bool restores = command == Command::kRestoreAlone || command == Command::kRestoreMajority;
    PINTLE_RETURN_IF_ERROR(BeginTimeline(fresh, restores ? &backup : nullptr));
    const bool old_has_quorum = command != Command::kRestoreMajority;
    if (command == Command::kRecover && others != Others::kLosePower && random_.Below(2) == 0)
      PINTLE_RETURN_IF_ERROR(RemoveFrom(old, fresh.front()));
    if (others == Others::kRestartInTurn && old_has_quorum)
      PINTLE_RETURN_IF_ERROR(RestartInTurn(old));
    Pass(absl::Milliseconds(random_.Between(500, 3000)));

    Tell("the network heals");
    network_.Heal();
    Boot(old);
    const bool old_wins =
        command == Command::kRecoverTwice || (old_has_quorum && others != Others::kLosePower);
    const Places& winners = old_wins ? old : fresh;
    const Places& losers = old_wins ? fresh : old;
    PINTLE_RETURN_IF_ERROR(CheckOnlyOneServes(winners, losers));
    if (!old_has_quorum) return absl::OkStatus();
    Tell("the operator resumes the other timeline");
    for (const Place place : losers) PINTLE_RETURN_IF_ERROR(machines_[place]->Resume());
    Boot(losers);
    return CheckOnlyOneServes(losers, winners);
  }

  absl::Status BeginTimeline(const Places& places, const std::string* backup) {
    Tell(backup == nullptr ? "recovery" : "restore");
    const uint64_t seen = highest_term_;
    Kill(places, /*power=*/random_.Below(2) == 0);
    for (const Place place : places) {
      if (backup != nullptr) PINTLE_RETURN_IF_ERROR(machines_[place]->Restore(*backup, places));
      if (backup == nullptr) machines_[place]->RecoverAtNextStart();
    }
    Boot(places);
    if (random_.Below(2) == 0) {  // before or after the timeline's entry is applied
      Pass(absl::Milliseconds(random_.Below(2) == 0 ? random_.Below(5) : random_.Below(1500)));
      Kill(places, /*power=*/true);
      Boot(places);
    }
    PINTLE_RETURN_IF_ERROR(AwaitWrite(places));
    if (!steps_clocks_ && TermOf(places.front()) <= seen)
      return absl::InternalError("the new timeline looks like a stale member of the old one");
    return absl::OkStatus();
  }

  // The others then no longer dial it.
  absl::Status RemoveFrom(const Places& places, Place removed) {
    Tell("the majority removes the recovered member");
    SimMember& machine = *machines_[places.front()];
    return Await("the removal", [&] {
      if (machine.member().members().size() == places.size()) return true;
      machine.member().ChangeMembers(
          {.kind = server::replica::MemberChange::Kind::kRemove, .id = removed + 1},
          [](const auto&) {});
      machine.Wake();
      Pass(absl::Milliseconds(500));
      return false;
    });
  }

  absl::Status RestartInTurn(const Places& places) {
    for (const Place place : places) {
      Kill({place}, /*power=*/false);
      Boot({place});
      PINTLE_RETURN_IF_ERROR(AwaitWrite({place}));
    }
    return absl::OkStatus();
  }

  absl::Status CheckOnlyOneServes(const Places& winners, const Places& losers) {
    const auto runs = [this](Place place) { return machines_[place]->up(); };
    PINTLE_RETURN_IF_ERROR(Await("a timeline to yield", [&] {
      return std::ranges::none_of(losers, runs) || !std::ranges::all_of(winners, runs);
    }));
    Pass(absl::Seconds(2));
    if (!std::ranges::all_of(winners, runs))
      return absl::InternalError("the wrong timeline has yielded");
    const Place witness = winners.front();
    PINTLE_RETURN_IF_ERROR(Await("a term above those of the timeline that has yielded",
                                 [&] { return TermOf(witness) >= highest_term_; }));
    const uint64_t timeline = TimelineOf(witness);
    const std::vector<std::string> keys = acknowledged_[timeline];
    PINTLE_RETURN_IF_ERROR(AwaitWrite({witness}));
    return CheckHas(witness, keys);
  }

  absl::Status CheckHas(Place witness, const std::vector<std::string>& keys) const {
    for (const std::string& key : keys) {
      PINTLE_ASSIGN_OR_RETURN(const kv::RangeResult found,
                              machines_[witness]->member().view()->Range({.range = {key, ""}}));
      if (found.kvs.empty()) return absl::InternalError("an acknowledged write is lost: " + key);
    }
    return absl::OkStatus();
  }

  uint64_t TimelineOf(Place place) const {
    return machines_[place]->member().timelines().timeline_status().timeline.id;
  }

  uint64_t TermOf(Place place) const { return machines_[place]->member().view()->term(); }

  void WriteLater() {
    events_.After(absl::Milliseconds(40), [this] {
      WriteLater();
      const Place place = random_.Below(machines_.size());
      SimMember& machine = *machines_[place];
      if (steps_clocks_ && random_.Below(10) == 0) {
        machine.StepWallClock(absl::Hours(static_cast<int64_t>(random_.Below(2000)) - 1000));
        reuses_revisions_ = true;  // a new timeline's revision follows the clock
      }
      if (!machine.up() || !machine.member().Serves(server::replica::Access::kKeys)) return;
      etcdserverpb::PutRequest put;
      put.set_key(absl::StrCat("key", ++outcome_.calls));
      machine.member().Propose(
          server::replica::RequestKind::kPut, put.SerializeAsString(),
          [this, place, call = outcome_.calls, key = put.key(),
           timeline = TimelineOf(place)](const auto& applied) {
            if (!applied.ok()) return;
            ++outcome_.answered;
            highest_term_ = std::max(highest_term_, applied->raft_term);
            newest_acknowledged_[place] = std::max(newest_acknowledged_[place], call);
            acknowledged_[timeline].push_back(key);
            acknowledged_by_[place].push_back(key);
            Mix(static_cast<uint64_t>(applied->revision));
            if (!revisions_.insert(applied->revision).second && !reuses_revisions_)
              Fail(absl::StrCat("revision ", applied->revision, " names two writes"));
          });
      machine.Wake();
    });
  }

  absl::Status AwaitWrite(const Places& places) {
    const uint64_t before = outcome_.calls;
    return Await("a write", [&] {
      return std::ranges::all_of(places,
                                 [&](Place place) { return newest_acknowledged_[place] > before; });
    });
  }

  std::map<uint64_t, std::vector<std::string>> acknowledged_;  // keys, by timeline
  std::map<Place, uint64_t> newest_acknowledged_;              // the number of the call
  std::set<int64_t> revisions_;
  std::map<Place, std::vector<std::string>> acknowledged_by_;
  uint64_t highest_term_ = 0;  // that a client has seen
  bool steps_clocks_ = false;
  bool reuses_revisions_ = false;
};

}  // namespace

Outcome SimulateTimelines(uint64_t seed, const Plan& plan) {
  return TimelineSimulation(seed, plan).Run();
}

}  // namespace pintle::sim
