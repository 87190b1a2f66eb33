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
    const auto command = static_cast<Command>(random_.Below(kCommandNames.size()));
    const auto others = command == Command::kRecoverTwice ? Others::kLosePower
                                                          : static_cast<Others>(random_.Below(3));
    ++outcome_.faults[kCommandNames[static_cast<size_t>(command)]];
    Places old = AllPlaces();
    Boot(old);
    WriteLater();
    PINTLE_RETURN_IF_ERROR(Await("the cluster to start", [&] { return HasStarted(); }));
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
      Pass(absl::Seconds(1));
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
    return AwaitWrite(places);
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
    const uint64_t timeline = TimelineOf(witness);
    const std::vector<std::string> keys = acknowledged_[timeline];
    PINTLE_RETURN_IF_ERROR(AwaitWrite({witness}));
    for (const std::string& key : keys) {
      PINTLE_ASSIGN_OR_RETURN(const kv::RangeResult found,
                              machines_[witness]->member().view()->Range({.range = {key, ""}}));
      if (found.kvs.empty()) return absl::InternalError("an acknowledged write is lost: " + key);
    }
    return absl::OkStatus();
  }

  uint64_t TimelineOf(Place place) const {
    return machines_[place]->member().timelines().standing().timeline.id;
  }

  void WriteLater() {
    events_.After(absl::Milliseconds(40), [this] {
      WriteLater();
      const Place place = random_.Below(machines_.size());
      SimMember& machine = *machines_[place];
      if (!machine.up() || !machine.member().Serves(server::replica::Access::kKeys)) return;
      etcdserverpb::PutRequest put;
      put.set_key(absl::StrCat("key", ++outcome_.calls));
      machine.member().Propose(
          server::replica::RequestKind::kPut, put.SerializeAsString(),
          [this, place, call = outcome_.calls, key = put.key(),
           timeline = TimelineOf(place)](const auto& applied) {
            if (!applied.ok()) return;
            ++outcome_.answered;
            newest_acknowledged_[place] = std::max(newest_acknowledged_[place], call);
            acknowledged_[timeline].push_back(key);
            Mix(static_cast<uint64_t>(applied->revision));
            if (!revisions_.insert(applied->revision).second)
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
};

}  // namespace

Outcome SimulateTimelines(uint64_t seed, const Plan& plan) {
  return TimelineSimulation(seed, plan).Run();
}

}  // namespace pintle::sim
