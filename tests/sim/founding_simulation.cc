#include "tests/sim/founding_simulation.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/membership/founding.h"
#include "tests/sim/scripted_cluster.h"

namespace pintle::sim {
namespace {

Settings FoundingSettings(uint64_t seed) {
  Settings settings = Draw(seed, seed % 3 == 0 ? 5 : 3);
  settings.change_value_every = absl::InfiniteDuration();
  settings.manages_space = false;
  return settings;
}

class FoundingSimulation final : public ScriptedCluster {
 public:
  FoundingSimulation(uint64_t seed, const Plan& plan)
      : ScriptedCluster(FoundingSettings(seed), plan, seed ^ 0xf0d) {}

 private:
  // Of the cluster that a disk belongs to.
  enum Generation : uint8_t { kOriginal, kEmptied };

  absl::Status Play() override {
    waits_for_all_ = random_.Below(3) == 0;
    ++outcome_.faults[waits_for_all_ ? "founding-by-all" : "founding-by-majority"];
    const Places all = AllPlaces();
    for (const Place place : all) generations_[place] = kOriginal;
    SuperviseLater();
    if (!waits_for_all_ && random_.Below(5) == 0) return PlayWithoutLastMember();
    StartWithDelays(all);
    PINTLE_RETURN_IF_ERROR(
        Await("the cluster to start", [&] { return AllUp(all) && HasStarted(); }));
    PINTLE_RETURN_IF_ERROR(AwaitWrites(all));
    if (random_.Below(4) == 0) PINTLE_RETURN_IF_ERROR(HoldManyElections());
    Pass(absl::Seconds(2));

    kept_ = all;
    emptied_ = Take(kept_, random_.Between(1, all.size()));
    Tell("emptying " + absl::StrJoin(emptied_, ","));
    EmptyDisks();
    StartWithDelays(all);
    Pass(absl::Seconds(15));
    if (kept_.empty()) {
      PINTLE_RETURN_IF_ERROR(AwaitWrites(all));
      return ReturnDisks(all);
    }
    PINTLE_RETURN_IF_ERROR(CheckOnlyKeptMembersRun());
    const bool may_choose = !yielded_.empty() && kept_.size() < emptied_.size();
    if (may_choose) ++outcome_.faults["refounded"];
    return may_choose && random_.Below(2) == 0 ? ChooseNewCluster() : ReturnDisks(all);
  }

  // It first starts when all others have lost their disks. Those still list it as never joined when
  // they return, as if they were the new side.
  absl::Status PlayWithoutLastMember() {
    ++outcome_.faults["founder-never-started"];
    Places founders = AllPlaces();
    generations_[founders.back()] = kEmptied;
    founders.pop_back();
    StartWithDelays(founders);
    PINTLE_RETURN_IF_ERROR(AwaitWrites(founders));
    Pass(absl::Seconds(2));
    emptied_ = founders;
    EmptyDisks();
    StartWithDelays(AllPlaces());
    PINTLE_RETURN_IF_ERROR(AwaitWrites(AllPlaces()));
    Pass(absl::Seconds(random_.Below(30)));
    return ReturnDisks(founders);
  }

  // The summary of a history keeps only the last terms, and then has none in common with a new one.
  absl::Status HoldManyElections() {
    const uint64_t goal = server::replica::EpochChain::kMaxEpochs + 5;
    return Await("many elections", [&] {
      for (const auto& machine : machines_) machine->TransferLeadership();
      return machines_[0]->member().status().raft_term > goal;
    });
  }

  // A member that keeps its disk is down or cut off until its own start.
  void EmptyDisks() {
    supervised_.clear();
    is_isolated_ = random_.Below(2) == 0;
    for (const Place place : kept_) {
      if (is_isolated_) Isolate({place});
      if (!is_isolated_) Kill({place}, /*power=*/random_.Below(2) == 0);
    }
    Kill(emptied_, /*power=*/false);
    for (const Place place : emptied_) {
      disks_.emplace(place, machines_[place]->TakeImage());
      machines_[place]->Wipe();
      generations_[place] = kEmptied;
    }
    Pass(absl::Seconds(1));  // for the messages of the earlier processes
  }

  void StartWithDelays(Places places) {
    started_.clear();
    while (!places.empty()) {
      const Place place = Take(places, 1).front();
      Tell(absl::StrCat("member ", place, " is started"));
      started_.insert(place);
      supervised_.insert(place);
      if (is_isolated_) {
        network_.Heal();
        for (const Place kept : kept_) {
          if (!started_.contains(kept)) Isolate({kept});
        }
      }
      Start(place);
      Pass(absl::Milliseconds(random_.Below(random_.Below(2) == 0 ? 600 : 8000)));
    }
  }

  // As server/process/startup/founding.cc, with one round for each call.
  void Start(Place place) {
    SimMember& machine = *machines_[place];
    if (machine.running() || yielded_.contains(place)) return;
    if (waits_for_all_ && !machine.has_data()) {
      const auto founding = DecideFounding({.cluster_id = 1, .id = place + 1}, AskOthers(place));
      waiting_.erase(place);
      if (absl::IsUnavailable(founding.status())) waiting_.insert(place);
      if (!founding.ok()) return;
      if (started_.size() < machines_.size()) Fail("a member has not waited for all others");
      if (!kept_.empty()) Fail("an emptied member has started beside one that has data");
    }
    machine.Boot();
  }

  std::vector<server::replica::FounderResponse> AskOthers(Place place) {
    std::vector<server::replica::FounderResponse> responses;
    for (const Place other : AllPlaces()) {
      if (other == place) continue;
      server::replica::MemberListResponse body = network_.AskMembers(place, UrlOf(other));
      if (waiting_.contains(other) && !network_.IsCut(place, other)) body = {.has_no_data = true};
      responses.push_back({other + 1, machines_[other]->name(), std::move(body)});
    }
    return responses;
  }

  // Restarts a member that has failed, as systemd does, and writes through each that serves.
  void SuperviseLater() {
    events_.After(absl::Milliseconds(100), [this] {
      SuperviseLater();
      for (const Place place : supervised_) {
        if (waiting_.contains(place) || random_.Below(20) == 0) Start(place);
      }
      Write(random_.Below(machines_.size()));
    });
  }

  void Write(Place place) {
    SimMember& machine = *machines_[place];
    if (!machine.up() || !machine.member().Serves(server::replica::Access::kKeys)) return;
    etcdserverpb::PutRequest put;
    put.set_key(absl::StrCat("key", ++outcome_.calls));
    machine.member().Propose(server::replica::RequestKind::kPut, put.SerializeAsString(),
                             [this, place, call = outcome_.calls, key = put.key(),
                              generation = generations_[place]](const auto& applied) {
                               if (!applied.ok()) return;
                               ++outcome_.answered;
                               newest_acknowledged_[place] = call;
                               acknowledged_[generation].push_back(key);
                               Mix(static_cast<uint64_t>(applied->revision));
                             });
    machine.Wake();
  }

  void Refused(SimMember& machine, server::replica::Refusal reason) override {
    const Place place = machine.place();
    const bool is_for_good = reason != server::replica::Refusal::kOtherDataDir;
    if (is_for_good) yielded_.insert(place);
    if (is_new_cluster_chosen_ || generations_[place] == kEmptied) return;
    // Only a new cluster of all members has a record of its own for this one.
    if (is_for_good || !kept_.empty()) Fail("a member with the data has stopped");
  }

  absl::Status CheckOnlyKeptMembersRun() {
    for (int look = 0; look < 50; ++look) {
      for (const Place place : emptied_) {
        if (machines_[place]->up() &&
            machines_[place]->member().Serves(server::replica::Access::kKeys))
          return absl::InternalError(absl::StrCat("the emptied member ", place, " serves"));
      }
      Pass(absl::Milliseconds(100));
    }
    if (!AllUp(kept_)) return absl::InternalError("a member with the data does not run");
    return kept_.size() > emptied_.size() ? AwaitWrites(kept_) : outcome_.violation;
  }

  absl::Status ReturnDisks(const Places& original) {
    ++outcome_.faults["disks-return"];
    for (Places places = emptied_; !places.empty();) {
      const Place place = Take(places, 1).front();
      Tell(absl::StrCat("the disk of member ", place, " is back"));
      supervised_.erase(place);
      waiting_.erase(place);
      Kill({place}, /*power=*/false);
      Pass(absl::Seconds(1));
      machines_[place]->LoadImage(disks_.at(place));
      generations_[place] = kOriginal;
      yielded_.erase(place);
      supervised_.insert(place);
      Start(place);
      Pass(absl::Milliseconds(random_.Below(6000)));
    }
    return CheckServes(original, kOriginal);
  }

  absl::Status ChooseNewCluster() {
    ++outcome_.faults["new-cluster-chosen"];
    is_new_cluster_chosen_ = true;
    for (const Place place : kept_) supervised_.erase(place);
    Kill(kept_, /*power=*/false);
    for (const Place place : std::exchange(yielded_, {}))
      PINTLE_RETURN_IF_ERROR(machines_[place]->Resume());
    PINTLE_RETURN_IF_ERROR(AwaitWrites(emptied_));
    Pass(absl::Seconds(2));
    Tell("the older members start again");
    supervised_.insert(kept_.begin(), kept_.end());
    PINTLE_RETURN_IF_ERROR(Await("the older cluster to yield", [&] {
      return std::ranges::all_of(kept_, [&](Place place) { return yielded_.contains(place); });
    }));
    return CheckServes(emptied_, kEmptied);
  }

  absl::Status CheckServes(const Places& places, Generation generation) {
    const std::vector<std::string> keys = acknowledged_[generation];
    PINTLE_RETURN_IF_ERROR(AwaitWrites(places));
    for (const Place place : places) {
      if (!machines_[place]->up()) return absl::InternalError("a member has stopped again");
      for (const std::string& key : keys) {
        PINTLE_ASSIGN_OR_RETURN(const kv::RangeResult found,
                                machines_[place]->member().view()->Range({.range = {key, ""}}));
        if (found.kvs.empty()) return absl::InternalError("an acknowledged write is lost: " + key);
      }
    }
    return absl::OkStatus();
  }

  absl::Status AwaitWrites(const Places& places) {
    const uint64_t before = outcome_.calls;
    return Await("a write through each member", [&] {
      return std::ranges::all_of(places,
                                 [&](Place place) { return newest_acknowledged_[place] > before; });
    });
  }

  bool AllUp(const Places& places) const {
    return std::ranges::all_of(places, [this](Place place) { return machines_[place]->up(); });
  }

  bool waits_for_all_ = false;  // as with a keyring
  bool is_isolated_ = false;
  bool is_new_cluster_chosen_ = false;
  Places kept_;
  Places emptied_;
  std::set<Place> started_;
  std::set<Place> supervised_;
  std::set<Place> waiting_;
  std::set<Place> yielded_;
  std::map<Place, SimMember::Image> disks_;
  std::map<Place, Generation> generations_;
  std::map<Place, uint64_t> newest_acknowledged_;  // the number of the call
  std::map<Generation, std::vector<std::string>> acknowledged_;
};

}  // namespace

Outcome SimulateFounding(uint64_t seed, const Plan& plan) {
  return FoundingSimulation(seed, plan).Run();
}

}  // namespace pintle::sim
