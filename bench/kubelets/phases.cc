#include "bench/kubelets/phases.h"

#include <algorithm>
#include <future>
#include <map>
#include <utility>
#include <vector>

#include "absl/time/clock.h"

namespace pintle::bench {
namespace {

constexpr int kBurstConcurrency = 16;
constexpr double kTokenPeriodSeconds = 48 * 60;  // a kubelet renews a token at 80% of its hour
constexpr absl::Duration kPollInterval = absl::Milliseconds(20);

}  // namespace

struct Phases::Pacer {
  Operation operation = nullptr;
  absl::Duration interval;
  absl::Time due;
  absl::Time end;
  std::unique_ptr<net::Executor::Timer> timer{};
};

struct Phases::Workers {
  Step step;
  int64_t next = 0;
  int active = 0;
};

Phases::Phases(net::Executor& executor, Fleet& fleet, absl::Duration timeout)
    : executor_(executor), fleet_(fleet), timeout_(timeout) {}

void Phases::OnLoop(const std::function<void()>& work) {
  std::packaged_task<void()> task(work);
  const std::future<void> done = task.get_future();
  executor_.Post(std::move(task));
  done.wait();
}

absl::StatusOr<std::string> Phases::Add(const std::string& what, int concurrency) {
  using Adder = void (Fleet::*)(int, Fleet::Done);
  const std::map<std::string, std::pair<Adder, int>> kinds = {
      {"namespaces", {&Fleet::AddNamespace, fleet_.namespaces()}},
      {"roles", {&Fleet::AddRoles, fleet_.is_full() ? 1 : 0}},
      {"apps", {&Fleet::AddApp, fleet_.configured_apps()}},
      {"nodes", {&Fleet::AddNode, fleet_.nodes()}},
      {"pods", {&Fleet::AddPod, fleet_.pods()}},
      {"tokens", {&Fleet::AddToken, fleet_.token_users()}},
      {"watches", {&Fleet::StartReflector, fleet_.reflectors()}}};
  const auto found = kinds.find(what);
  if (found == kinds.end()) return absl::InvalidArgumentError("cannot add " + what);
  return RunClosedLoop(concurrency, [this, kind = found->second](int64_t index, Fleet::Done done) {
    if (index >= kind.second) return false;
    (fleet_.*kind.first)(static_cast<int>(index), std::move(done));
    return true;
  });
}

std::string Phases::StopWatches() {
  OnLoop([this] { fleet_.StopReflectors(); });
  return Finish();
}

absl::StatusOr<std::string> Phases::Burst(const std::string& operation, absl::Duration duration,
                                          int64_t max_count) {
  const std::map<std::string, Operation> operations = {
      {"lease", &Fleet::RenewLease},          {"node-status", &Fleet::PatchNodeStatus},
      {"pod-status", &Fleet::PatchPodStatus}, {"pod-create", &Fleet::CreateUnscheduledPod},
      {"list-node", &Fleet::ListByNode},      {"list-label", &Fleet::ListByLabel},
      {"list-page", &Fleet::ListFirstPage}};
  const auto found = operations.find(operation);
  if (found == operations.end()) return absl::InvalidArgumentError("no operation " + operation);
  // Nodes take turns, and two renewals of one Lease at a time would conflict.
  const int concurrency = std::clamp(fleet_.nodes() / 16, 1, kBurstConcurrency);
  return RunClosedLoop(concurrency, [this, send = found->second, end = absl::Now() + duration,
                                     max_count](int64_t index, Fleet::Done done) {
    const absl::Time now = absl::Now();
    if (index >= max_count || (index > 0 && now >= end)) return false;
    (fleet_.*send)(now, std::move(done));
    return true;
  });
}

void Phases::Work(const std::shared_ptr<Workers>& workers) {
  if (!workers->step(workers->next++, [workers] { Work(workers); })) --workers->active;
}

std::string Phases::RunClosedLoop(int concurrency, Step step) {
  const auto workers = std::make_shared<Workers>(Workers{std::move(step), 0, concurrency});
  OnLoop([&] {
    for (int i = 0; i < concurrency; ++i) Work(workers);
  });
  int64_t last_step = 0;
  absl::Time last_progress = absl::Now();
  for (bool running = true; running;) {
    absl::SleepFor(kPollInterval);
    OnLoop([&] {
      if (std::exchange(last_step, workers->next) != workers->next) last_progress = absl::Now();
      running = workers->active > 0 && absl::Now() < last_progress + timeout_;
      if (!running) workers->step = [](int64_t, const Fleet::Done&) { return false; };
    });
  }
  return Finish();
}

void Phases::Pace(Pacer& pacer) {
  const absl::Time now = absl::Now();
  for (; pacer.due <= now && pacer.due < pacer.end; pacer.due += pacer.interval) {
    fleet_.tally().Record("generator-delay", now - pacer.due, absl::OkStatus());
    (fleet_.*pacer.operation)(pacer.due, [] {});
  }
  if (pacer.due >= pacer.end) return;
  pacer.timer = executor_.After(pacer.due - now, [this, &pacer] { Pace(pacer); });
}

std::string Phases::Steady(const SteadyLoad& load, absl::Duration duration,
                           const std::function<void()>& wait) {
  const double full = fleet_.is_full() ? 1 : 0;
  // Of five pod changes, two are status patches and three make up one replacement.
  const std::vector<std::pair<Operation, double>> rates = {
      {&Fleet::RenewLease, fleet_.nodes() / load.lease_period_seconds},
      {&Fleet::PatchNodeStatus, fleet_.nodes() / load.node_status_period_seconds},
      {&Fleet::PatchPodStatus, load.pod_changes * 2 / 5},
      {&Fleet::ReplacePod, load.pod_changes / 5},
      {&Fleet::ListByNode, load.lists},
      {&Fleet::RenewToken, full * fleet_.pods() / kTokenPeriodSeconds},
      {&Fleet::UseToken, full * load.token_uses},
      {&Fleet::UpdateSlice, full * load.slice_changes}};
  OnLoop([this] { fleet_.NoteServers(); });
  const absl::Time start = absl::Now();
  std::vector<Pacer> pacers;
  for (const auto& [operation, rate] : rates) {
    if (rate <= 0) continue;
    // Staggered, so that different kinds of request are not always due together.
    const absl::Duration offset = absl::Microseconds(1370) * pacers.size();
    pacers.push_back({operation, absl::Seconds(1 / rate), start + offset, start + duration});
  }
  OnLoop([&] {
    for (Pacer& pacer : pacers) Pace(pacer);
  });
  duration == absl::InfiniteDuration() ? wait() : absl::SleepFor(start + duration - absl::Now());
  OnLoop([&] {
    for (Pacer& pacer : pacers) Pace(pacer);  // what is overdue
    pacers.clear();
  });
  return Finish();
}

std::string Phases::Finish() {
  const absl::Time deadline = absl::Now() + timeout_;
  std::string result;
  while (true) {
    OnLoop([&] {
      const int64_t missing = fleet_.CountMissingEvents();
      const int64_t not_watching = fleet_.CountNotWatching();
      if (fleet_.in_flight() + missing + not_watching > 0 && absl::Now() < deadline) return;
      fleet_.CountNodesByServer();
      Tally& tally = fleet_.tally();
      tally.Set("unfinished", fleet_.in_flight());
      tally.Set("missed_events", missing);
      tally.Set("not_watching", not_watching);
      result = std::exchange(tally, {}).ToJson();
      fleet_.ForgetEvents();
    });
    if (!result.empty()) return result;
    absl::SleepFor(kPollInterval);
  }
}

}  // namespace pintle::bench
