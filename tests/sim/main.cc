// pintle-sim: simulates whole clusters, one per seed, and looks for a broken promise.
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "tests/sim/archive_simulation.h"
#include "tests/sim/damage_simulation.h"
#include "tests/sim/diagnosis_simulation.h"
#include "tests/sim/fault_kinds.h"
#include "tests/sim/founding_simulation.h"
#include "tests/sim/random.h"
#include "tests/sim/simulation.h"
#include "tests/sim/timeline_simulation.h"

namespace {

using pintle::sim::Draw;
using pintle::sim::Outcome;
using pintle::sim::Plan;
using pintle::sim::Settings;
using pintle::sim::Simulation;

constexpr uint64_t kTwiceOneIn = 20;
constexpr uint64_t kTimelinesOneIn = 4;
constexpr uint64_t kFoundingOneIn = 7;
constexpr uint64_t kArchiveOneIn = 4;
constexpr uint64_t kDamageOneIn = 4;
constexpr uint64_t kDiagnosisOneIn = 4;

struct Arguments {
  uint64_t seeds = 100;
  uint64_t from = 1;
  size_t members = 0;
  double minutes = 0;
  double seconds = 20;
  bool trace = false;
  bool first = false;
  bool crash_points = false;
  bool timelines = false;
  bool founding = false;
  bool archive = false;
  bool damage = false;
  bool diagnosis = false;
  bool everything = false;
  std::vector<std::string> crash_at;  // NAME#N
  bool crash_at_every_operation = false;
  uint64_t crash_at_operation = 0;
  std::vector<std::string> without;  // kinds of faults
  uint64_t course = 0;
  bool list_faults = false;
  bool each = false;
};

struct Totals {
  uint64_t seeds = 0;
  uint64_t violations = 0;
  uint64_t calls = 0;
  uint64_t answered = 0;
  absl::Duration simulated;
  uint64_t hash = 0;
  std::map<std::string, uint64_t> faults;
  std::map<std::string, uint64_t> fault_points;
  std::map<std::string, uint64_t> crashes_at;
};

char replay[1024];  // for the signal handler

// What has to be asked for to see this run again, and nothing else.
void NoteReplay(const Arguments& arguments, uint64_t seed, const Plan& plan) {
  std::string command = absl::StrCat("pintle-sim --seeds 1 --from ", seed);
  if (arguments.damage) absl::StrAppend(&command, " --damage");
  if (arguments.members != 0) absl::StrAppend(&command, " --members ", arguments.members);
  if (arguments.seconds != 20) absl::StrAppend(&command, " --seconds ", arguments.seconds);
  if (arguments.everything || arguments.crash_points) absl::StrAppend(&command, " --everything");
  for (const auto& [name, passing] : plan.crash_at)
    absl::StrAppend(&command, " --crash-at ", name, "#", passing);
  if (plan.crash_at_operation != 0)
    absl::StrAppend(&command, " --crash-at-op ", plan.crash_at_operation);
  if (!arguments.without.empty())
    absl::StrAppend(&command, " --without ", absl::StrJoin(arguments.without, ","));
  if (arguments.course != 0) absl::StrAppend(&command, " --course ", arguments.course);
  std::snprintf(replay, sizeof replay, "%s", command.c_str());
}

void OnCrash(int signal) {
  const char text[] = "\npintle-sim: the process broke down; replay with: ";
  (void)!write(STDERR_FILENO, text, sizeof text - 1);
  (void)!write(STDERR_FILENO, replay, strlen(replay));
  (void)!write(STDERR_FILENO, " --trace\n", 9);
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

Outcome RunSeed(const Arguments& arguments, uint64_t seed, const Settings& settings, Plan plan) {
  NoteReplay(arguments, seed, plan);
  if (arguments.damage) return pintle::sim::SimulateDamage(seed, plan);
  Simulation simulation(settings, std::move(plan));
  return simulation.Run();
}

void Add(Totals& totals, const Outcome& outcome) {
  totals.calls += outcome.calls;
  totals.answered += outcome.answered;
  totals.simulated += outcome.simulated;
  totals.hash = (totals.hash ^ outcome.hash) * 0x100000001b3;
  for (const auto& [kind, count] : outcome.faults) totals.faults[kind] += count;
  for (const auto& [name, count] : outcome.fault_points) totals.fault_points[name] += count;
  for (const auto& [name, count] : outcome.crashes_at) totals.crashes_at[name] += count;
}

void Report(Totals& totals, const std::string& what, const Outcome& outcome) {
  if (outcome.violation.ok()) return;
  ++totals.violations;
  std::printf("\nVIOLATION in %s after %s:\n  %s\n  replay: %s --trace\n", what.c_str(),
              absl::FormatDuration(outcome.simulated).c_str(),
              std::string(outcome.violation.message()).c_str(), replay);
  std::fflush(stdout);
}

Plan PlanOf(const Arguments& arguments) {
  Plan plan;
  if (arguments.trace) {
    plan.tell = [](const std::string& line) { std::printf("%s\n", line.c_str()); };
  }
  for (const std::string& at : arguments.crash_at) {
    const std::pair<std::string, std::string> named = absl::StrSplit(at, absl::MaxSplits('#', 1));
    uint64_t passing = 1;
    if (!absl::SimpleAtoi(named.second, &passing)) passing = 1;
    plan.crash_at[named.first] = passing;
  }
  plan.crash_at_operation = arguments.crash_at_operation;
  return plan;
}

Settings SettingsOf(const Arguments& arguments, uint64_t seed) {
  Settings settings = Draw(seed, arguments.members);
  settings.duration = absl::Seconds(arguments.seconds);
  if (arguments.crash_points || arguments.everything) {
    HaveEverything(settings);
  } else {
    SometimesUseDefaultOptions(settings);
  }
  const bool planned = arguments.crash_points || !arguments.crash_at.empty() ||
                       arguments.crash_at_every_operation || arguments.crash_at_operation != 0;
  if (planned) settings.crash_at_fault_point = 0;
  for (const std::string& kind : arguments.without) SwitchOff(settings, kind);
  if (arguments.course != 0) settings.seed = pintle::sim::SimRandom(seed + arguments.course).Next();
  return settings;
}

void RunAgain(const Arguments& arguments, uint64_t seed, const Settings& settings,
              const Outcome& first, Totals& totals) {
  Plan silent = PlanOf(arguments);
  silent.tell = nullptr;
  Outcome again = RunSeed(arguments, seed, settings, std::move(silent));
  if (again.hash == first.hash) return;
  again.violation = absl::InternalError(absl::StrFormat(
      "the same seed gave two histories (hashes %016x and %016x)", first.hash, again.hash));
  Report(totals, absl::StrCat("seed ", seed), again);
}

void RunScenario(Outcome (*simulate)(uint64_t, const Plan&), const char* flag,
                 const Arguments& arguments, uint64_t seed, Totals& totals) {
  std::snprintf(replay, sizeof replay, "pintle-sim --seeds 1 --from %lu %s",
                static_cast<unsigned long>(seed), flag);
  const Outcome outcome = simulate(seed, PlanOf(arguments));
  Report(totals, absl::StrCat("seed ", seed), outcome);
  Add(totals, outcome);
}

void RunScenariosAfter(const Arguments& arguments, uint64_t seed, Totals& totals) {
  if (seed % kTimelinesOneIn == 0)
    RunScenario(pintle::sim::SimulateTimelines, "--timelines", arguments, seed, totals);
  if (seed % kFoundingOneIn == 0)
    RunScenario(pintle::sim::SimulateFounding, "--founding", arguments, seed, totals);
  if (seed % kDamageOneIn == 1)
    RunScenario(pintle::sim::SimulateDamage, "--damage", arguments, seed, totals);
  if (seed % kArchiveOneIn == 2)
    RunScenario(pintle::sim::SimulateArchive, "--archive", arguments, seed, totals);
  if (seed % kDiagnosisOneIn == 3)
    RunScenario(pintle::sim::SimulateDiagnosis, "--diagnosis", arguments, seed, totals);
}

void RunOne(const Arguments& arguments, uint64_t seed, Totals& totals) {
  const Settings settings = SettingsOf(arguments, seed);
  const Outcome outcome = RunSeed(arguments, seed, settings, PlanOf(arguments));
  Report(totals, absl::StrCat("seed ", seed), outcome);
  Add(totals, outcome);
  ++totals.seeds;
  if (seed % kTwiceOneIn == 0) RunAgain(arguments, seed, settings, outcome, totals);
  if (!arguments.damage) RunScenariosAfter(arguments, seed, totals);
  if (!arguments.each) return;
  std::printf("seed %lu: %.1f s simulated\n", static_cast<unsigned long>(seed),
              absl::ToDoubleSeconds(outcome.simulated));
  std::fflush(stdout);  // whatever becomes of the next one
}

// A short run crashes once at each point that a run passes: the first time, and some later one.
// Where a crash leads to points that no run had passed before, they are crashed at after it.
void SweepCrashPoints(const Arguments& arguments, uint64_t seed, Totals& totals) {
  const Settings settings = SettingsOf(arguments, seed);
  std::set<std::string> known;
  std::deque<Plan> plans{{}};
  while (!plans.empty()) {
    const Plan plan = std::move(plans.front());
    plans.pop_front();
    const Outcome outcome = RunSeed(arguments, seed, settings, plan);
    Report(totals, absl::StrCat("seed ", seed), outcome);
    Add(totals, outcome);
    ++totals.seeds;
    for (const auto& [name, passed] : outcome.fault_points) {
      if (!known.insert(name).second) continue;
      for (const uint64_t at : {uint64_t{1}, passed / 2 + 1}) {
        Plan next = plan;
        next.crash_at[name] = at;
        plans.push_back(std::move(next));
      }
    }
  }
}

void SweepOperations(const Arguments& arguments, uint64_t seed, Totals& totals) {
  const Settings settings = SettingsOf(arguments, seed);
  for (uint64_t at = 1;; ++at) {
    const Outcome outcome = RunSeed(arguments, seed, settings, {.crash_at_operation = at});
    Report(totals, absl::StrCat("seed ", seed), outcome);
    Add(totals, outcome);
    ++totals.seeds;
    if (!outcome.faults.contains("crash-at-operation")) return;  // there are no more
  }
}

// The oracle reads the members' state, so a bug could excuse every round. It excuses about a third.
void CheckRepairsWereDemanded(Totals& totals) {
  constexpr uint64_t kMinExcusedRounds = 50;
  const auto rounds = [&](const std::string& kind) -> uint64_t {
    const auto found = totals.faults.find("damage-rounds-" + kind);
    return found == totals.faults.end() ? 0 : found->second;
  };
  constexpr uint64_t kRoundsOfOneSeed = 3;
  if (rounds("ambiguous") > kRoundsOfOneSeed + rounds("repairable") / 1000) {
    ++totals.violations;
    std::printf("\nVIOLATION: too many damage rounds were excused by an ambiguous copy\n");
  }
  const uint64_t overtaken = rounds("overtaken-by-compaction");
  const uint64_t excused = rounds("beyond-repair") + overtaken;
  if (excused < kMinExcusedRounds || excused <= 3 * (rounds("repairable") - overtaken)) return;
  ++totals.violations;
  std::printf("\nVIOLATION: fewer than a quarter of the damage rounds required a repair\n");
}

// Of all threads of this process.
double CpuSeconds() {
  timespec used{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) * 1e-9;
}

int Finish(const Arguments& arguments, const Totals& totals, double real_seconds) {
  if (arguments.crash_points) {
    for (const auto& [name, count] : totals.fault_points) {
      const auto crashes = totals.crashes_at.find(name);
      std::printf(
          "  %-36s passed %lu, crashed %lu\n", name.c_str(), static_cast<unsigned long>(count),
          static_cast<unsigned long>(crashes == totals.crashes_at.end() ? 0 : crashes->second));
    }
  }
  std::string faults;
  for (const auto& [kind, count] : totals.faults) absl::StrAppend(&faults, " ", kind, "=", count);
  const double simulated = absl::ToDoubleSeconds(totals.simulated);
  std::printf(
      "%s: %lu seeds, %s simulated, %.0f x real time (%.0f x per core), %.0f calls per simulated "
      "second (%.0f%% answered), hash %016lx, violations %lu, faults:%s\n",
      totals.violations == 0 ? "OK" : "BROKEN", static_cast<unsigned long>(totals.seeds),
      absl::FormatDuration(absl::Trunc(totals.simulated, absl::Milliseconds(100))).c_str(),
      simulated / real_seconds, simulated / CpuSeconds(),
      static_cast<double>(totals.calls) / simulated,
      100.0 * static_cast<double>(totals.answered) / static_cast<double>(totals.calls + 1),
      static_cast<unsigned long>(totals.hash), static_cast<unsigned long>(totals.violations),
      faults.c_str());
  return totals.violations == 0 ? 0 : 1;
}

void AddOptions(CLI::App& app, Arguments& arguments) {
  app.add_option("--seeds", arguments.seeds, "how many seeds to run")->check(CLI::PositiveNumber);
  app.add_option("--from", arguments.from, "the first seed");
  app.add_option("--members", arguments.members, "members per cluster; by default drawn by seed")
      ->check(CLI::IsMember({1, 3, 5, 7}));
  app.add_option("--minutes", arguments.minutes,
                 "stop after so many minutes of real time, whatever --seeds says");
  app.add_option("--seconds", arguments.seconds, "simulated seconds with faults, per seed")
      ->check(CLI::Range(0.1, 100000.0));
  app.add_flag("--each", arguments.each, "a line for each seed that has run");
  app.add_flag("--first", arguments.first, "stop at the first violation");
  app.add_flag("--trace", arguments.trace, "tell the story of each seed");
  app.add_flag(
      "--crash-points", arguments.crash_points,
      "for each seed: crash once at every named point; then list how often each was passed");
  app.add_flag("--timelines", arguments.timelines,
               "only the recovery or restore beside a partition that follows every fourth seed");
  app.add_flag("--founding", arguments.founding,
               "only the scenario with emptied disks, which follows every seventh seed");
  app.add_flag("--archive", arguments.archive,
               "only the archive's scenario, which follows another fourth");
  app.add_flag("--damage", arguments.damage,
               "only the scenario with unlimited disk damage, which follows another fourth");
  app.add_flag("--diagnosis", arguments.diagnosis,
               "only the scenario that judges pintle status, which follows the last fourth");
  app.add_option("--crash-at", arguments.crash_at,
                 "NAME#N: crash at the N-th passing of that point");
  app.add_flag("--everything", arguments.everything,
               "every fault, each about once, as --crash-points has them");
  app.add_option("--crash-at-op", arguments.crash_at_operation,
                 "crash member 0 at its N-th write or sync");
  app.add_flag("--crash-at-every-op", arguments.crash_at_every_operation,
               "for each seed: crash member 0 at its 1st, 2nd, 3rd … write or sync");
  app.add_option("--without", arguments.without,
                 "kinds of faults that are left out, though the seed has drawn them: a,b,…")
      ->delimiter(',')
      ->check(CLI::IsMember(pintle::sim::AllFaultKinds()));
  app.add_option("--course", arguments.course,
                 "N: what the seed has drawn, and then another course of events");
  app.add_flag("--list-faults", arguments.list_faults,
               "run nothing: say which kinds of faults each seed has drawn");
}

void ListFaults(const Arguments& arguments) {
  for (uint64_t seed = arguments.from; seed < arguments.from + arguments.seeds; ++seed) {
    const Settings settings = SettingsOf(arguments, seed);
    std::printf("%s\n", absl::StrJoin(DrawnFaultKinds(settings), ",").c_str());
  }
}

}  // namespace

int main(int argc, char** argv) {
  Arguments arguments;
  CLI::App app{
      "Simulates whole Pintle clusters in virtual time, one per seed: production code on virtual "
      "disks, network and clocks that fail, with every promise checked.\n"
      "Exit status 0: nothing was broken."};
  AddOptions(app, arguments);
  CLI11_PARSE(app, argc, argv);
  if (arguments.list_faults) return ListFaults(arguments), 0;
  spdlog::set_level(arguments.trace ? spdlog::level::info : spdlog::level::off);
  std::signal(SIGABRT, OnCrash);
  std::signal(SIGSEGV, OnCrash);

  Totals totals;
  const auto start = std::chrono::steady_clock::now();
  const auto elapsed = [&start] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  };
  double told = 0;
  for (uint64_t seed = arguments.from; seed < arguments.from + arguments.seeds; ++seed) {
    if (arguments.crash_points) {
      SweepCrashPoints(arguments, seed, totals);
    } else if (arguments.crash_at_every_operation) {
      SweepOperations(arguments, seed, totals);
    } else if (arguments.timelines) {
      RunScenario(pintle::sim::SimulateTimelines, "--timelines", arguments, seed, totals);
      ++totals.seeds;
    } else if (arguments.founding) {
      RunScenario(pintle::sim::SimulateFounding, "--founding", arguments, seed, totals);
      ++totals.seeds;
    } else if (arguments.archive) {
      RunScenario(pintle::sim::SimulateArchive, "--archive", arguments, seed, totals);
      ++totals.seeds;
    } else if (arguments.diagnosis) {
      RunScenario(pintle::sim::SimulateDiagnosis, "--diagnosis", arguments, seed, totals);
      ++totals.seeds;
    } else {
      RunOne(arguments, seed, totals);
    }
    if (elapsed() - told >= 10) {
      told = elapsed();
      std::printf("seed %lu, %.0f s, %lu violations\n", static_cast<unsigned long>(seed), told,
                  static_cast<unsigned long>(totals.violations));
      std::fflush(stdout);
    }
    if (arguments.minutes > 0 && elapsed() > arguments.minutes * 60) break;
    if (arguments.first && totals.violations > 0) break;
  }
  if (!arguments.crash_points) CheckRepairsWereDemanded(totals);
  return Finish(arguments, totals, elapsed());
}
