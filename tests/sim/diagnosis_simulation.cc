#include "tests/sim/diagnosis_simulation.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/health/diagnosis.h"
#include "server/health/trial_rules.h"
#include "tests/sim/advised_operator.h"
#include "tests/sim/commands.h"
#include "tests/sim/site.h"

namespace pintle::sim {
namespace {

using Writes = std::set<std::string>;  // each has a key of its own

constexpr absl::Duration kSettlesIn = absl::Seconds(8);
constexpr absl::Duration kWarningsLast = absl::Seconds(80);  // after their cause
constexpr int kMaxStatusRuns = 80;

// In a record, a log entry or a backup.
void FindWrites(std::string_view bytes, Writes& found) {
  for (size_t at = 0; (at = bytes.find("<write-", at)) != std::string_view::npos; ++at)
    found.emplace(bytes.substr(at, bytes.find('>', at) + 1 - at));
}

Writes WritesOf(const SimMember& machine, bool with_log) {
  Writes found;
  const auto all = machine.member().view()->Range({.range = AllKeys()});
  for (const auto& pair : all.value().kvs) FindWrites(*pair, found);
  const raft::MemoryLog& log = machine.member().replica().log();
  std::vector<raft::Entry> entries;
  if (with_log && log.FirstIndex() <= log.LastIndex())
    log.Entries({log.FirstIndex(), log.LastIndex()}, SIZE_MAX, entries);
  for (const raft::Entry& entry : entries) FindWrites(entry.bytes(), found);
  return found;
}

Settings DiagnosisSettings(uint64_t seed, bool is_scripted) {
  constexpr std::array<size_t, 9> kSizes = {1, 2, 3, 3, 3, 4, 5, 5, 5};
  Settings settings = Draw(seed, is_scripted ? 3 : kSizes[seed % kSizes.size()]);
  settings.network = {.usual_delay = settings.network.usual_delay};
  settings.change_value_every = absl::InfiniteDuration();
  settings.manages_space = false;
  // As rare as in production, or they would reveal faults that the diagnosis has to find.
  settings.content_check_interval = settings.scrub_interval = absl::Hours(1);
  settings.index_every = absl::Seconds(10);
  return settings;
}

class DiagnosisSimulation final : public Site {
 public:
  DiagnosisSimulation(uint64_t seed, const Plan& plan, std::optional<DiagnosisScript> script)
      : Site(DiagnosisSettings(seed, script.has_value()), plan, seed ^ 0xd1a6), script_(script) {}

 private:
  absl::Status Play() override {
    Boot(AllPlaces());
    PINTLE_RETURN_IF_ERROR(Await("the cluster to start", [&] { return HasStarted(); }));
    WriteLater();
    // An upgraded cluster's level rises after 2 s: before the images, after them, or amid faults.
    Pass(absl::Milliseconds(random_.Between(300, 3000)));
    for (const auto& each : machines_) images_.push_back(each->TakeImage());
    Pass(absl::Milliseconds(random_.Below(2000)));
    clients_write_ = random_.Below(2) == 0;
    Pass(absl::Milliseconds(500));
    if (!script_ && random_.Below(32) == 0) {  // a disk or a clone then goes back by a whole chain
      Count("old-images");
      HoldElections(Hosts(), server::replica::EpochChain::kMaxEpochs + 2);
    }
    if (script_) PINTLE_RETURN_IF_ERROR(PlayScript(*script_));
    for (uint64_t faults = script_ ? 0 : random_.Between(1, 2); faults > 0; --faults) InjectFault();
    if (!script_ && random_.Below(16) == 0) OutrunChain(/*forks=*/random_.Below(2) == 0);
    faults_are_over_ = true;
    // A member that has stopped by itself counts as running.
    std::erase_if(owed_, [this](const auto& each) {
      return !HasExited(each.first) && each.first != absent_;
    });
    Pass(kSettlesIn);
    NoteOwedWrites();
    if (!script_ && random_.Below(3) == 0) RunUnadvisedCommand();
    PINTLE_RETURN_IF_ERROR(Operate());
    return CheckOwedWrites();
  }

  absl::Status PlayScript(DiagnosisScript script) {
    if (script != DiagnosisScript::kRollbackBesideHangingDisk) {
      OutrunChain(/*forks=*/script == DiagnosisScript::kForkBeforeLongAbsence);
      return absl::OkStatus();
    }
    Places others = Hosts();
    const Place hung = Take(others, 1).front();
    machine(hung).HangDisk(true);
    PINTLE_RETURN_IF_ERROR(Await("a write that is only in that member's memory", [&] {
      const std::string key = Write(others.front());
      Pass(absl::Milliseconds(500));
      return acknowledged_.contains(key) && WritesOf(machine(hung), false).contains(key);
    }));
    RollBack(others);
    return absl::OkStatus();
  }

  // ---- Faults ----

  void InjectFault() {
    struct Fault {
      const char* name;
      void (DiagnosisSimulation::*inject)(const Places&);
    };
    using Self = DiagnosisSimulation;
    constexpr std::array kFaults = {
        Fault{"rollback", &Self::RollBack},        Fault{"hung-disk", &Self::HangDisks},
        Fault{"broken-link", &Self::BreakLinks},   Fault{"clone", &Self::StartClone},
        Fault{"new-address", &Self::Move},         Fault{"expired-certificate", &Self::Expire},
        Fault{"stepped-clock", &Self::StepClocks}, Fault{"lost-member", &Self::LoseMembers},
        Fault{"stopped-member", &Self::PowerOff},  Fault{"emptied-disk", &Self::EmptyDisk}};
    // Rollbacks have the most outcomes.
    const Fault& fault = kFaults[random_.Below(6) == 0 ? 0 : random_.Below(kFaults.size())];
    Places victims = RemainingHosts();
    victims.resize(random_.Below(3) == 0 ? 1 : random_.Between(1, victims.size()));
    Tell(absl::StrCat("fault: ", fault.name, " of ", absl::StrJoin(victims, ",")));
    Count(fault.name);
    (this->*fault.inject)(victims);
    Pass(absl::Milliseconds(random_.Below(3000)));
  }

  void HangDisks(const Places& victims) {
    for (const Place place : victims) {
      machine(place).HangDisk(true);
      if (place != spared_ && random_.Below(2) == 0) dead_disks_.insert(place);
    }
  }

  void BreakLinks(const Places& victims) {
    for (const Place place : victims) {
      Places others = Hosts();
      std::erase(others, place);
      if (!others.empty() && random_.Below(4) != 0) others.resize(1);
      for (const Place other : others) {
        BreakLink(place, other);
        if (random_.Below(2) == 0) BreakLink(other, place);
      }
    }
  }

  // If they are a majority and the others are away, they commit a second history.
  void RollBack(const Places& victims) {
    was_rolled_back_ = true;
    Kill(victims, /*power=*/true);
    Isolate(victims);
    Pass(absl::Milliseconds(500));  // TCP would deliver nothing of the earlier processes
    for (const Place place : victims) LoadImage(place, images_[place]);
    for (const Place place : victims) owed_.erase(place);
    if (random_.Below(3) == 0) Kill(Hosts(), /*power=*/true);
    for (const Place place : victims) Start(place);
    if (random_.Below(2) == 0) {
      Pass(absl::Seconds(4));
      for (uint64_t writes = random_.Below(20); writes > 0; --writes) Write(victims.front());
      Pass(absl::Milliseconds(500));
    }
    RestoreBrokenLinks();
  }

  void StartClone(const Places& victims) {
    const Place place = victims.front();
    // Where it stands in for the original, the member's disk has gone back.
    was_rolled_back_ = true;
    SimMember& clone =
        AddClone(random_.Below(2) == 0 ? images_[place] : machine(place).TakeImage());
    if (random_.Below(2) == 0) clone.Advertise(UrlOf(place));
    if (random_.Below(2) == 0) supervised_.insert(clone.place());
    clone.Boot();
  }

  void Move(const Places& victims) {
    Kill(victims, /*power=*/false);
    for (const Place place : victims) {
      machine(place).MoveTo(absl::StrCat("http://new-m", place, ":2380"));
      Start(place);
    }
  }

  void Expire(const Places& victims) {
    for (const Place place : victims) ExpireCertificate(place);
  }

  void StepClocks(const Places& victims) {
    for (const Place place : victims) {
      const absl::Duration step =
          absl::Hours(random_.Below(2) == 0 ? 1 : 24 * 400) * (random_.Below(2) == 0 ? 1 : -1);
      machine(place).StepWallClock(step);
      if (random_.Below(2) == 0 && Stop(place)) Start(place);
      if (random_.Below(2) == 0)
        events_.After(absl::Seconds(2),
                      [this, place, step] { machine(place).StepWallClock(-step); });
    }
  }

  // Right after an acknowledgement, so that one survivor lacks the write, and the others may not
  // know that it is committed.
  void LoseMembers(const Places& drawn) {
    Places victims = RemainingHosts();
    std::erase(victims, spared_);
    std::stable_partition(victims.begin(), victims.end(), [this](Place place) {
      return machine(place).up() && machine(place).member().status().is_leader;
    });
    if (victims.size() > 2 && random_.Below(2) == 0) {
      victims.pop_back();  // two followers survive
    } else {
      victims = drawn;
    }
    Isolate({spared_});
    const std::string key = Write(victims.front());
    for (int step = 0; step < 2000 && !acknowledged_.contains(key); ++step)
      Pass(absl::Microseconds(20));
    for (const Place place : victims) {
      if (place != spared_) Lose(place);
    }
    Isolate(victims);
    Pass(absl::Milliseconds(500));
    RestoreBrokenLinks();
  }

  void PowerOff(const Places& victims) { Kill(victims, /*power=*/true); }

  // Only one, because a majority would found a new cluster, which has a scenario of its own.
  void EmptyDisk(const Places& victims) {
    const Place place = victims.front();
    if (place == spared_ || std::exchange(was_emptied_, true)) return;
    SimMember::Image empty = images_[place];
    empty.disk = {.folders = {"", "/disk"}};
    Kill({place}, /*power=*/true);
    Pass(absl::Milliseconds(500));  // for the messages of its earlier process
    LoadImage(place, empty);
    emptied_.insert(place);
    owed_.erase(place);
    Start(place);
  }

  // One member is away for more elections than the epoch chain holds. Nothing then tells it whether
  // the others have its writes, so those count although it does not run.
  void OutrunChain(bool forks) {
    Places others = RemainingHosts();
    const Place absent = Take(others, 1).front();
    if (others.size() < 2 || !machine(absent).up() || machine(absent).disk_hangs()) return;
    Tell(absl::StrCat("fault: long absence of ", absent));
    Count("long-absence");
    Write(absent);
    Pass(absl::Seconds(1));
    absent_ = absent;
    // Over a connection that outlasts the absence, the two have been compared before.
    if (script_ == DiagnosisScript::kLongAbsence || random_.Below(2) == 0) {
      Stop(absent);
    } else {
      for (const Place other : others) {
        BreakLink(absent, other);
        BreakLink(other, absent);
      }
    }
    if (forks) RollBack(others);
    HoldElections(others, server::replica::EpochChain::kMaxEpochs + 2);
  }

  // It may refuse. If it does not, it must succeed.
  void RunUnadvisedCommand() {
    const Place place = Hosts().front();
    const absl::Status status = machine(place).running()
                                    ? commands_.Recover(place)
                                    : commands_.Join(place, machine(place).name());
    Tell("  " + status.ToString());
    if (status.ok()) Pass(kSettlesIn);
  }

  // ---- The truth ----

  Places RemainingHosts() {
    Places hosts = Hosts();
    std::erase_if(hosts, [this](Place place) { return IsLost(place); });
    return hosts;
  }

  bool AreLinked(Place one, Place other) const {
    return !network_.IsCut(one, other) && !network_.IsCut(other, one);
  }

  // The machines of the voters that `here` lists, if they run at their listed URLs.
  Places RunningVoters(Place here) const {
    Places voters;
    if (!machine(here).up()) return voters;
    for (const auto& listed : machine(here).member().members()) {
      for (const auto& each : machines_) {
        if (each->up() && each->id().value() == listed.id && !listed.promotes_itself &&
            listed.peer_urls == std::vector{each->url()})
          voters.push_back(each->place());
      }
    }
    return voters;
  }

  // The machines through which a client's write is acknowledged.
  Places ProbeWrites() {
    const bool clients_wrote = std::exchange(clients_write_, false);
    Places serving = AllPlaces();
    std::vector<std::string> keys(serving.size());
    for (const Place place : serving) keys[place] = Write(place);
    Pass(absl::Seconds(1));
    std::erase_if(serving, [&](Place place) { return !acknowledged_.contains(keys[place]); });
    clients_write_ = clients_wrote;
    return serving;
  }

  // An election may begin right after the trial's write, so the oracle gets as long as the trial.
  bool CommitsBy(absl::Duration deadline) {
    while (now() < deadline) {
      if (!ProbeWrites().empty()) return true;
    }
    return false;
  }

  // Of the cluster that `here` belongs to, right after ProbeWrites. Empty: it is healthy.
  std::string WhyUnhealthy(Place here, const Places& serving) const {
    const Places voters = RunningVoters(here);
    if (voters.empty() || voters.size() != machine(here).member().members().size())
      return "a member does not vote at its listed URL";
    const Writes expected = WritesOf(machine(here), /*with_log=*/false);
    for (const Place place : voters) {
      if (machine(place).disk_hangs()) return "a disk hangs";
      if (std::ranges::count(serving, place) == 0) return "a member accepts no writes";
      if (WritesOf(machine(place), /*with_log=*/false) != expected) return "the members differ";
      if (!std::ranges::all_of(voters, [&](Place other) { return AreLinked(place, other); }))
        return "a link is broken";
      // The clone of a sole member contacts nobody.
      for (const Place clone : Clones()) {
        if (machine(clone).id() != machine(place).id()) continue;
        if (supervised_.contains(clone) && HasExited(clone) && voters.size() > 1)
          return "a clone keeps restarting";
        if (std::ranges::any_of(RunningVoters(clone), [&](Place other) {
              return other != place && std::ranges::count(voters, other) > 0;
            }))
          return "a clone runs";
      }
    }
    return "";
  }

  // ---- The verdicts ----

  // True: the cluster is healthy, says so, and has all remaining machines.
  absl::StatusOr<bool> Judge(const StatusOutput& output) {
    const absl::Duration deadline = now() + health::kTrialTimeout;
    const Places serving = ProbeWrites();
    const std::string fault = WhyUnhealthy(output.place, serving);
    const bool says_healthy = IsHealthy(output.survey, output.findings);
    Tell("in truth, " + (fault.empty() ? "it is healthy" : fault));
    Count(says_healthy ? "healthy" : "unhealthy");
    Mix(output.findings.size());
    if (says_healthy && !fault.empty())
      return absl::InternalError("the diagnosis is healthy, but " + fault);
    // A leader may step down just after it has acknowledged the trial's write.
    const bool has_seen_loss =
        output.survey.write && output.survey.write->passed() &&
        std::ranges::any_of(output.survey.members, [](const health::MemberReport& each) {
          return each.facts && !each.facts->has_leader;
        });
    if (serving.empty() && output.survey.Commits() && output.survey.write && !has_seen_loss &&
        output.survey.write->outcome != health::Trial::Outcome::kNoOwnRoute && !CommitsBy(deadline))
      return absl::InternalError("the diagnosis sees a quorum, but no write commits");
    // A machine that a recovery has left behind is rightly reported, if it can be reached.
    if (!fault.empty() || RunningVoters(output.place).size() != RemainingHosts().size()) {
      healthy_since_ = absl::InfiniteDuration();
      return false;
    }
    healthy_since_ = std::min(healthy_since_, now());
    const bool is_early =
        now() - healthy_since_ < (health::HasProblem(output.findings) ? kSettlesIn : kWarningsLast);
    if (says_healthy || is_early) return says_healthy;
    return absl::InternalError("the cluster is healthy, but the diagnosis is: " + Summary(output));
  }

  static std::string Summary(const StatusOutput& output) {
    return absl::StrJoin(output.findings, "; ", [](std::string* out, const health::Finding& each) {
      out->append(each.text);
    });
  }

  // If the advice on one machine changes nothing, the operator asks on the next.
  absl::Status Operate() {
    StatusOutput output;
    for (int runs = 0; runs < kMaxStatusRuns;) {
      bool all_are_done = true;
      for (const Place place : RemainingHosts()) {
        ++runs;
        output = commands_.Status(place);
        PINTLE_ASSIGN_OR_RETURN(const bool is_done, Judge(output));
        NoteOwedWrites();
        all_are_done = all_are_done && is_done;
        // Acting on a false finding could end it before Judge rejects it. But a member that has
        // yielded is reported until it rejoins, even if its machine is lost.
        if (healthy_since_ != absl::InfiniteDuration() &&
            std::ranges::none_of(output.findings, [](const health::Finding& each) {
              return each.kind.topic == "timeline" || each.kind == health::kinds::kDataSetAside;
            }))
          continue;
        const bool has_acted = operator_.Follow(output);
        PINTLE_RETURN_IF_ERROR(outcome_.violation);
        if (!has_acted) continue;
        healthy_since_ = absl::InfiniteDuration();
        break;
      }
      if (all_are_done) return absl::OkStatus();
      Pass(kSettlesIn);
    }
    return absl::InternalError("the advice leads to no healthy cluster: " + Summary(output));
  }

  void WillRecover(Place place, const Places& survivors) override {
    if (was_rolled_back_) return;  // there may be two histories
    const Writes kept = WritesOf(machine(place), /*with_log=*/true);
    for (const Place other : survivors) {
      for (const std::string& key : WritesOf(machine(other), /*with_log=*/true)) {
        if (acknowledged_.contains(key) && !kept.contains(key))
          Fail("a recovery drops an acknowledged write that another survivor has: " + key);
      }
    }
  }

  // A member cannot know that the end of its log was acknowledged. Raft keeps it all the same, but
  // not if other disks go back; nor can it be saved from a dead disk. Nothing can once the process
  // is gone.
  void NoteOwedWrites() {
    for (const Place place : Hosts()) {
      if (!machine(place).up() && dead_disks_.contains(place)) owed_.erase(place);
      if (machine(place).up())
        owed_[place].merge(
            WritesOf(machine(place), !was_rolled_back_ && !dead_disks_.contains(place)));
    }
  }

  void Stopping(SimMember& stopped) override {
    if (stopped.place() < settings_.members && stopped.running())
      owed_[stopped.place()].merge(WritesOf(stopped, /*with_log=*/false));
  }

  absl::Status CheckOwedWrites() {
    Pass(absl::Seconds(1));
    Writes kept = WritesOf(machine(spared_), /*with_log=*/false);
    for (const std::string& backup : backups()) {
      Count("backup");
      FindWrites(backup, kept);
    }
    Writes owed;
    for (auto& [place, writes] : owed_) owed.merge(writes);
    for (const std::string& key : owed) {
      if (acknowledged_.contains(key) && !kept.contains(key))
        return absl::InternalError("neither the cluster nor a backup has the acknowledged " + key);
    }
    return absl::OkStatus();
  }

  // ---- Clients ----

  std::string Write(Place place) {
    SimMember& target = machine(place);
    if (!target.up() || !target.member().Serves(server::replica::Access::kKeys)) return "";
    etcdserverpb::PutRequest put;
    put.set_key(absl::StrCat("<write-", ++outcome_.calls, ">"));
    target.member().Propose(server::replica::RequestKind::kPut, put.SerializeAsString(),
                            [this, key = put.key()](const auto& applied) {
                              if (!applied.ok()) return;
                              ++outcome_.answered;
                              acknowledged_.insert(key);
                            });
    target.Wake();
    return put.key();
  }

  void WriteLater() {
    events_.After(absl::Milliseconds(faults_are_over_ ? 700 : 100), [this] {
      WriteLater();
      if (clients_write_) Write(random_.Below(settings_.members));
    });
  }

  const std::optional<DiagnosisScript> script_;
  Commands commands_{*this};
  AdvisedOperator operator_{*this, commands_};
  const Place spared_ = random_.Below(settings_.members);  // never lost, nor is its disk
  std::vector<SimMember::Image> images_;
  bool clients_write_ = true;
  bool faults_are_over_ = false;
  bool was_rolled_back_ = false;
  bool was_emptied_ = false;
  std::optional<Place> absent_;
  absl::Duration healthy_since_ = absl::InfiniteDuration();
  Writes acknowledged_;
  std::map<Place, Writes> owed_;  // if they are acknowledged
};

}  // namespace

Outcome SimulateDiagnosis(uint64_t seed, const Plan& plan) {
  return DiagnosisSimulation(seed, plan, std::nullopt).Run();
}

Outcome SimulateDiagnosisScript(DiagnosisScript script, uint64_t seed, const Plan& plan) {
  return DiagnosisSimulation(seed, plan, script).Run();
}

}  // namespace pintle::sim
