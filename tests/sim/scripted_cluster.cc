#include "tests/sim/scripted_cluster.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/status_macros.h"

namespace pintle::sim {

ScriptedCluster::ScriptedCluster(Settings settings, const Plan& plan, uint64_t script_seed)
    : settings_(std::move(settings)),
      random_(script_seed),
      network_(events_, settings_.seed),
      elsewhere_(events_, ~settings_.seed),
      plan_(plan) {
  for (VirtualNetwork* network : {&network_, &elsewhere_}) {
    network->SetFaults(settings_.network);
    network->on_sent = [this](const raft::Message& message) { Mix(message.body.index()); };
    network->on_arrived = [this](Place place) { machines_[place]->Wake(); };
    network->run_at = [this](Place place, auto action) { machines_[place]->Do(std::move(action)); };
    network->on_broken = [this](const std::string& what) { Fail(what); };
    network->on_answered = std::bind_front(&ScriptedCluster::Answered, this);
  }
  while (machines_.size() < settings_.members) AddMachine(/*joins=*/false);
}

SimMember& ScriptedCluster::AddMachine(bool joins) {
  const Place place = machines_.size();
  return *machines_.emplace_back(std::make_unique<SimMember>(
      place, settings_, events_, network_, Hooks(), SimMember::Start{UrlOf(place), joins}));
}

SimMember& ScriptedCluster::AddClone(const SimMember::Image& image) {
  SimMember& clone = AddMachine(image.joins);
  clone.LoadImage(image);
  return clone;
}

SimMember& ScriptedCluster::AddCloneElsewhere(const SimMember& original) {
  SimMember& clone = *machines_.emplace_back(std::make_unique<SimMember>(
      machines_.size(), settings_, events_, elsewhere_, Hooks(), SimMember::Start{original.url()}));
  clone.LoadImage(original.TakeImage());
  return clone;
}

void ScriptedCluster::Refused(SimMember& /*machine*/, server::replica::Refusal reason) {
  if (reason != server::replica::Refusal::kMustYield) Fail("a member has stopped without yielding");
}

Outcome ScriptedCluster::Run() {
  const absl::Status result = Play();
  outcome_.violation.Update(result);
  outcome_.simulated = events_.now();
  Kill(AllPlaces(), /*power=*/true);  // they answer what still waits, which the scenario must hear
  return outcome_;
}

SimMember::Hooks ScriptedCluster::Hooks() {
  const auto nothing = [](auto&&...) {};
  return {.learned = nothing,
          .booted = [this](SimMember& machine) { Booted(machine); },
          .stopping = [this](SimMember& machine) { Stopping(machine); },
          .written = nothing,
          .applied = std::bind_front(&ScriptedCluster::EntriesApplied, this),
          .restored = nothing,
          .rewound = nothing,
          .turned = [this](SimMember& machine) { Turned(machine); },
          .event =
              [this](SimMember& member, const std::string& what) {
                Tell(absl::StrCat("member ", member.place(), " ", what));
              },
          .broken = [this](const std::string& what) { Fail(what); },
          .refused =
              [this](SimMember& member, server::replica::Refusal reason) {
                Tell(absl::StrCat("member ", member.place(), " stops"));
                Refused(member, reason);
              },
          .urls = [this] { return JoinUrls(); }};
}

ScriptedCluster::Places ScriptedCluster::AllPlaces() const {
  Places all(machines_.size());
  for (Place place = 0; place < all.size(); ++place) all[place] = place;
  return all;
}

ScriptedCluster::Places ScriptedCluster::Take(Places& from, size_t count) {
  Places taken;
  while (taken.size() < count) {
    taken.push_back(from[random_.Below(from.size())]);
    std::erase(from, taken.back());
  }
  std::ranges::sort(taken);
  return taken;
}

void ScriptedCluster::Boot(const Places& places) {
  for (const Place place : places) {
    if (!machines_[place]->running()) machines_[place]->Boot();
  }
}

void ScriptedCluster::Kill(const Places& places, bool power) {
  for (const Place place : places) {
    if (machines_[place]->running()) machines_[place]->Kill(power);
  }
}

void ScriptedCluster::Isolate(const Places& places) {
  for (const Place inside : places) {
    for (const Place other : AllPlaces()) {
      if (std::ranges::count(places, other) > 0) continue;
      for (VirtualNetwork* network : {&network_, &elsewhere_}) {
        network->Cut(inside, other);
        network->Cut(other, inside);
      }
    }
  }
}

void ScriptedCluster::Heal() {
  network_.Heal();
  elsewhere_.Heal();
}

void ScriptedCluster::Pass(absl::Duration time) {
  const absl::Duration end = events_.now() + time;
  events_.After(time, [] {});
  while (events_.next() <= end) events_.RunNext();
}

absl::Status ScriptedCluster::Await(const std::string& what, absl::FunctionRef<bool()> holds) {
  for (const absl::Duration end = events_.now() + absl::Minutes(2); !holds();) {
    PINTLE_RETURN_IF_ERROR(outcome_.violation);
    if (events_.now() > end) return absl::InternalError("waited in vain for " + what);
    Pass(absl::Milliseconds(50));
  }
  return absl::OkStatus();
}

void ScriptedCluster::HoldElections(const Places& places, uint64_t count) {
  uint64_t term = 0;
  for (absl::Duration last = events_.now(); count > 0 && events_.now() < last + absl::Seconds(8);) {
    for (const Place place : places) {
      SimMember& machine = *machines_[place];
      if (!machine.up() || !machine.member().status().is_leader) continue;
      // An epoch begins only once its first entry is committed.
      const raft::RawNode& node = machine.member().replica().node();
      if (node.TermAt(node.commit_index()) != node.term()) continue;
      machine.TransferLeadership();
      if (node.term().value() <= term || count == 0) continue;
      term = node.term().value();
      last = events_.now();
      --count;
    }
    Pass(absl::Milliseconds(20));
  }
}

bool ScriptedCluster::HasStarted() const {
  return std::ranges::all_of(machines_, [](const std::unique_ptr<SimMember>& machine) {
    return machine->member().in_step() &&
           std::ranges::none_of(machine->member().members(),
                                [](const auto& each) { return each.name.empty(); });
  });
}

void ScriptedCluster::Tell(const std::string& what) const {
  if (plan_.tell) plan_.tell(absl::StrCat(absl::FormatDuration(events_.now()), "  ", what));
}

}  // namespace pintle::sim
