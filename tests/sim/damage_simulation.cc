#include "tests/sim/damage_simulation.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/status_macros.h"
#include "server/storage/fatal.h"
#include "tests/sim/damage_clients.h"
#include "tests/sim/record_copies.h"
#include "tests/sim/reference_store.h"
#include "tests/sim/scripted_cluster.h"

namespace pintle::sim {
namespace {

constexpr int kDamageRounds = 3;
constexpr absl::Duration kRepairLimit = absl::Seconds(90);
// A member that finds no copy may still fall back to a rebuild, which must destroy nothing.
constexpr absl::Duration kWatchUnrepaired = absl::Seconds(20);

Settings DamageSettings(uint64_t seed) {
  SimRandom random(seed ^ 0xda3a6e);
  constexpr std::array<size_t, 8> kSizes = {1, 2, 2, 3, 3, 3, 3, 5};
  Settings settings = Draw(seed, kSizes[random.Below(kSizes.size())]);
  settings.unlimited_damage = true;
  settings.change_value_every = absl::InfiniteDuration();
  settings.manages_space = false;
  settings.compacts = random.Below(4) != 0;
  settings.keys = random.Below(2) == 0 ? 20 : 150;
  settings.value_bytes = random.Below(2) == 0 ? 400 : 1500;
  settings.value_cache_bytes = random.Below(3) == 0 ? 32768 : 1;
  settings.store_segment_bytes = random.Below(2) == 0 ? 4096 : 16384;
  settings.first_segment_bytes = settings.largest_segment_bytes = 16384;
  settings.keeps_whole_log = random.Below(8) == 0;
  settings.retention = {.entries = settings.keeps_whole_log ? 1 << 30 : random.Between(5, 50)};
  if (!settings.keeps_whole_log && random.Below(2) == 0)
    settings.retention.bytes = settings.retention.most_bytes = 16384;
  settings.scrub_interval = absl::Seconds(random.Between(2, 8));
  if (random.Below(2) == 0) settings.content_check_interval = absl::InfiniteDuration();
  settings.crash_at_fault_point = random.Below(2) == 0 ? 0 : 0.05;
  return settings;
}

class DamageSimulation;
DamageSimulation* running_damage_simulation = nullptr;  // for the listeners

class DamageSimulation final : public ScriptedCluster {
 public:
  DamageSimulation(uint64_t seed, const Plan& plan)
      : ScriptedCluster(DamageSettings(seed), plan, seed ^ 0xda3),
        crash_at_(plan.crash_at),
        damages_logs_(random_.Below(6) == 0),
        damages_manifests_(random_.Below(3) == 0),
        loses_members_(random_.Below(3) == 0) {
    running_damage_simulation = this;
    base::SetFaultListener([](const char* name) { running_damage_simulation->OnFaultPoint(name); });
    server::storage::SetFatalListener(
        [](std::string_view text) { running_damage_simulation->OnFatal(text); });
  }
  ~DamageSimulation() override {
    base::SetFaultListener(nullptr);
    server::storage::SetFatalListener(nullptr);
  }

 private:
  absl::Status Play() override {
    for (const auto& machine : machines_) left_.push_back(machine.get());
    Boot(AllPlaces());
    PINTLE_RETURN_IF_ERROR(Await("the cluster to start", [&] { return HasStarted(); }));
    if (random_.Below(4) == 0) PINTLE_RETURN_IF_ERROR(AddLearner());
    Tell(absl::StrCat(settings_.members, " voters, ", left_.size(), " members",
                      settings_.keeps_whole_log ? ", whole logs" : ""));
    CallLater();
    for (int round = 1; round <= kDamageRounds; ++round) {
      active_ = true;
      network_.SetFaults(settings_.network);
      Pass(absl::Seconds(round == 1 ? 3 : 1));
      if (loses_members_) LoseMembers(/*all_but_one=*/round == kDamageRounds);
      for (uint64_t i = random_.Between(1, 4); i > 0 && outcome_.violation.ok(); --i) InjectFault();
      PINTLE_RETURN_IF_ERROR(outcome_.violation);
      PINTLE_RETURN_IF_ERROR(Settle());
    }
    if (beyond_repair_) Pass(kWatchUnrepaired);
    CheckRemovals();
    Mix(outcome_.answered);
    return outcome_.violation;
  }

  absl::Status AddLearner() {
    SimMember& learner = AddMachine(/*joins=*/true);
    left_.push_back(&learner);
    return Await("the learner to join", [&] {
      if (learner.up()) return HasStarted();
      machines_[0]->member().ChangeMembers(
          {.id = learner.id().value(), .peer_urls = {learner.url()}, .learner = true},
          [](const auto&) {});
      machines_[0]->Wake();
      Pass(absl::Milliseconds(500));
      learner.Boot();
      return false;
    });
  }

  void CallLater() {
    events_.After(absl::Milliseconds(random_.Below(24)), [this] {
      CallLater();
      SimMember& machine = AnyMember();
      if (active_) machine.Do([this, &machine] { clients_.Call(machine); });
    });
  }

  SimMember& AnyMember() { return *left_[random_.Below(left_.size())]; }

  void Note(const SimMember& machine, const std::string& fault) {
    ++outcome_.faults["damage-" + fault];
    Tell(absl::StrCat("member ", machine.place(), ": ", fault));
  }

  // Before a fault takes copies away, also for members that have crashed since their last turn.
  void CheckRemovals() {
    for (SimMember* machine : left_)
      outcome_.violation.Update(copies_.CheckRemovals(*machine, left_));
  }

  void LoseMembers(bool all_but_one) {
    CheckRemovals();
    while (left_.size() > 1 && (all_but_one || random_.Below(3) == 0)) {
      SimMember& machine = AnyMember();
      Note(machine, "member-lost");
      Kill({machine.place()}, /*power=*/true);
      std::erase(left_, &machine);
    }
  }

  void InjectFault() {
    if (random_.Below(4) == 0) {
      const SimMember& machine = AnyMember();
      Note(machine, "cut");
      Isolate({machine.place()});
    }
    const bool stops = random_.Below(2) == 0;
    const bool hashes = random_.Below(3) == 0;
    for (SimMember* machine : random_.Below(2) == 0 ? left_ : Members{&AnyMember()}) {
      if (stops && random_.Below(4) != 0) {
        Note(*machine, "crash");
        Kill({machine->place()}, /*power=*/random_.Below(2) == 0);
      }
      CheckRemovals();
      for (int i = random_.Below(6) == 0 ? 4 : 1; i > 0; --i) DamageDisk(*machine);
      copies_.AcceptDamage(*machine);
      if (hashes) machine->Do([this, machine] { clients_.Hash(*machine); });
    }
    Pass(absl::Milliseconds(random_.Below(800)));
    if (random_.Below(4) != 0) BootAll();
    Pass(absl::Milliseconds(random_.Below(2000)));
    if (random_.Below(2) == 0) Heal();
  }

  void Heal() {
    Tell("the network is healed");
    network_.Heal();
  }

  void BootAll() {
    for (const SimMember* machine : left_) Boot({machine->place()});
  }

  void DamageDisk(SimMember& machine) {
    const DiskDamage kind = random_.Below(3) == 0
                                ? DiskDamage::kFlippedBit
                                : kAllDiskDamage[random_.Below(std::size(kAllDiskDamage))];
    if (damages_logs_ && !machine.running() && random_.Below(2) == 0)
      return DamageLog(machine, kind);
    const uint64_t draw = random_.Below(10);
    const std::string part = draw == 0                        ? "/index"
                             : draw < 3 && damages_manifests_ ? "/manifest"
                                                              : ".ldb";
    if (part == "/manifest") may_not_start_.insert(machine.place());
    VirtualDisk& disk = machine.disk();
    if (random_.Below(8) == 0) {
      disk.FailNextReads(random_.Below(2) == 0 ? 1 : random_.Between(2, 20), part);
      Note(machine, part.substr(1) + "-read-error");
    } else if (kind == DiskDamage::kOldTail) {
      if (disk.TruncateFile(part)) Note(machine, part.substr(1) + "-truncated");
    } else if (disk.Damage(kind, part, ".ldb")) {
      Note(machine, absl::StrCat(part.substr(1), "-", NameOf(kind)));
    }
  }

  // Raft is unsafe without the newest term and vote, and goes on without an entry that no log has
  // (raft/vote_floor.h). So one log is damaged at a time, and a sole voter's never looks just torn.
  void DamageLog(SimMember& machine, DiskDamage kind) {
    for (SimMember* other : left_) {
      if (other != &machine && (other->disk().IsDamaged(".wal") ||
                                other->LogOnDisk().hard_state.vote_floor != raft::EntryId{}))
        return;
    }
    const raft::HardState before = machine.LogOnDisk().hard_state;
    if (!machine.disk().Damage(kind, ".wal", ".ldb")) return;
    const server::storage::WalContents log = machine.LogOnDisk();
    const raft::HardState& after = log.hard_state;
    const bool looks_torn = !log.damaged && after.vote_floor != raft::EntryId{};
    if (after.term != before.term || after.vote != before.vote ||
        (settings_.members == 1 && looks_torn))
      return machine.disk().UndoDamage();
    may_not_start_.insert(machine.place());
    Note(machine, "log");
  }

  // No client reads meanwhile, so members must find the damage by themselves.
  absl::Status Settle() {
    Tell("faults end");
    active_ = beyond_repair_ = false;
    network_.HealAll();
    for (SimMember* machine : left_) machine->disk().FailNextReads(0, "");
    BootAll();
    Members running;
    size_t voters = 0;
    for (SimMember* machine : left_) {
      if (machine->up()) {
        running.push_back(machine);
        voters += machine->place() < settings_.members;
      } else if (settings_.members > 1 || !may_not_start_.contains(machine->place())) {
        return absl::InternalError(absl::StrCat("member ", machine->place(), " does not start"));
      }
    }
    // Restarted members have yet to learn what is committed, and to complete their logs.
    const auto is_repairable = [&] {
      return voters > settings_.members / 2 && std::ranges::all_of(running, HasWholeLog) &&
             copies_.AllHaveACopy(running, settings_.members);
    };
    for (int i = 0; i < 6 && outcome_.violation.ok(); ++i) {
      if (is_repairable()) return AwaitRepair(running);
      Pass(absl::Seconds(1));
      BootAll();
    }
    beyond_repair_ = true;
    ++outcome_.faults["damage-rounds-beyond-repair"];
    return outcome_.violation;
  }

  static bool HasWholeLog(const SimMember* machine) {
    return machine->up() && machine->member().replica().node().vote_floor() == raft::EntryId{};
  }

  absl::Status AwaitRepair(const Members& running) {
    Tell("every live record has a copy");
    ++outcome_.faults["damage-rounds-repairable"];
    const uint64_t fresh = reference_.last_index() + 1;
    const absl::Duration end = events_.now() + kRepairLimit;
    const int64_t compacted = reference_.compacted();
    std::string missing;
    while (events_.now() < end && outcome_.violation.ok()) {
      SimMember& writer = AnyMember();
      if (clients_.acknowledged() < fresh) writer.Do([this, &writer] { clients_.Put(writer); });
      Pass(absl::Milliseconds(500));
      BootAll();
      missing = clients_.acknowledged() < fresh ? "; no write succeeds" : "";
      for (SimMember* machine : running) {
        if (const absl::Status whole = CheckWhole(*machine); !whole.ok())
          absl::StrAppend(&missing, "; member ", machine->place(), ": ", whole.message());
      }
      if (missing.empty()) return outcome_.violation;
    }
    // The verdict may have relied on log entries that a member had yet to apply. A compaction that
    // was still under way can remove what those entries need.
    Tell(absl::StrCat("compacted up to ", compacted, " before, and now ", reference_.compacted()));
    const bool all_up = std::ranges::all_of(running, &SimMember::up);
    if (reference_.compacted() > compacted && all_up &&
        !copies_.AllHaveACopy(running, settings_.members)) {
      ++outcome_.faults["damage-rounds-overtaken-by-compaction"];
      return outcome_.violation;
    }
    // A guess could bring a deleted key back, and hide another.
    if (const auto doubt = all_up ? copies_.FindAmbiguousCopy(running) : std::nullopt) {
      Tell(*doubt);
      ++outcome_.faults["damage-rounds-ambiguous"];
      return outcome_.violation;
    }
    return absl::InternalError("no repair, although every live record had a copy" + missing);
  }

  absl::Status CheckWhole(SimMember& machine) {
    PINTLE_RETURN_IF_ERROR(copies_.CheckWhole(machine));
    if (!machine.up() || !machine.whole()) return absl::InternalError("it awaits a new store");
    const server::replica::Member& member = machine.member();
    PINTLE_ASSIGN_OR_RETURN(const auto view, member.ServedView(server::replica::Access::kKeys));
    if (view->sequence().value() < reference_.last_index())
      return absl::InternalError("it has not applied every entry");
    if (member.counters().damage.Get().damaged()) return absl::InternalError("it reports damage");
    PINTLE_RETURN_IF_ERROR(reference_.Compare(*member.store().NewSnapshot()));
    PINTLE_ASSIGN_OR_RETURN(const kv::RangeResult all, view->Range({.range = AllKeys()}));
    if (Describe(all) != Describe(reference_.view()->Range({.range = AllKeys()}).value()))
      Fail(absl::StrCat("member ", machine.place(), " serves wrong keys after its repair"));
    return absl::OkStatus();
  }

  void Turned(SimMember& machine) override {
    if (!outcome_.violation.ok()) return;
    outcome_.violation.Update(reference_.Follow(machine));
    if (copies_.HasRemovedFiles(machine))
      outcome_.violation.Update(copies_.CheckRemovals(machine, left_));
  }

  void Stopping(SimMember& machine) override {
    clients_.Stopping(machine);
    if (!machine.running()) return;
    outcome_.faults["damage-records-repaired"] +=
        machine.member().counters().repaired_records.Get();
  }

  // Only at the points of the store and its repair. Frequent points get fewer crashes per passing.
  void OnFaultPoint(std::string_view name) {
    constexpr std::array kParts = {"repair.", "damage.", "store.", "data_dir.", "member."};
    SimMember* const machine = RunningMember();
    if (!active_ || machine == nullptr || machine->disk().frozen() ||
        std::ranges::none_of(kParts, [&](const char* part) { return name.starts_with(part); }))
      return;
    const std::string point(name);
    const uint64_t passed = ++outcome_.fault_points[point];
    const bool is_planned = crash_at_.contains(point) && crash_at_.at(point) == passed;
    if (!random_.Chance(settings_.crash_at_fault_point / (name.starts_with("store.") ? 50 : 1)) &&
        !is_planned)
      return;
    ++outcome_.faults["damage-crash-at-point"];
    ++outcome_.crashes_at[point];
    machine->Freeze("at fault point " + point);
  }

  // A snapshot may be damaged between its arrival and its installation. A restart follows.
  void OnFatal(std::string_view text) {
    SimMember& machine = *RunningMember();
    if (!machine.disk().frozen() && !text.starts_with("loading the store from a snapshot") &&
        !text.starts_with("the manifest is readable again"))
      Fail(absl::StrCat("damage stops member ", machine.place(), ": ", std::string(text)));
    machine.Freeze(std::string(text));
  }

  const std::map<std::string, uint64_t> crash_at_;
  const bool damages_logs_;
  const bool damages_manifests_;
  const bool loses_members_;
  ReferenceStore reference_;
  RecordCopies copies_{reference_};
  DamageClients clients_{settings_, reference_, outcome_};
  Members left_;                   // not lost for good
  std::set<Place> may_not_start_;  // as the only voter: its log or manifest was damaged
  bool active_ = false;            // clients and crashes
  bool beyond_repair_ = false;     // after the latest round
};

}  // namespace

Outcome SimulateDamage(uint64_t seed, const Plan& plan) {
  return DamageSimulation(seed, plan).Run();
}

}  // namespace pintle::sim
