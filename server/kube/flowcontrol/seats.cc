#include "server/kube/flowcontrol/seats.h"

#include <algorithm>
#include <utility>

namespace pintle::server::kube {

void Seats::Configure(const std::map<std::string, LevelLimits>& levels) {
  Woken woken;
  {
    const base::MutexLock lock(mutex_);
    for (auto& [name, level] : levels_) level->is_configured = false;
    for (const auto& [name, limits] : levels) {
      std::shared_ptr<Level>& level = levels_[name];
      if (level == nullptr) level = std::make_shared<Level>();
      level->limits = limits;
      level->is_configured = true;
      for (auto& [key, flow] : level->flows) {
        if (!flow.queue.empty()) Review(*level, flow);
      }
    }
    std::erase_if(levels_, [](const auto& each) {
      return !each.second->is_configured && each.second->flows.empty();
    });
    woken = Dispatch();
  }
  for (OnSeated& each : woken) each();
}

// As upstream, a level without any seats still runs one request at a time.
bool Seats::HasFreeSeat(const Level& level) const {
  const LevelLimits& own = level.limits;
  if (own.is_exempt || level.used < std::max<int64_t>(own.nominal, 1)) return true;
  if (level.used >= own.nominal + own.borrowable) return false;
  int64_t spare = 0;
  for (const auto& [name, other] : levels_) {
    const LevelLimits& limits = other->limits;
    const int64_t unused = limits.nominal - other->used;
    if (other->is_configured)
      spare += std::min(limits.lendable, limits.is_exempt ? std::max<int64_t>(unused, 0) : unused);
  }
  return spare > 0;
}

bool Seats::IsAtLimit(const Level& level, const Flow& flow) const {
  const LevelLimits& limits = level.limits;
  return !limits.is_exempt &&
         flow.running >= std::max<int64_t>(limits.nominal + limits.borrowable, 1);
}

void Seats::Seat(Claim& claim) {
  claim.is_seated_ = true;
  ++claim.flow_->running;
  claim.level_->used += claim.seats();
}

// Lists a flow that can go on, and forgets one that has ended.
void Seats::Review(Level& level, Flow& flow) {
  if (flow.is_listed) return;
  if (flow.queue.empty()) {
    if (flow.running == 0) level.flows.erase(level.flows.find(flow.name));
  } else if (!IsAtLimit(level, flow)) {
    flow.is_listed = true;
    level.ready.push_back(&flow);
  }
}

void Seats::SeatNext(Level& level, Woken& woken) {
  while (!level.ready.empty()) {
    Flow& flow = *level.ready.front();
    level.ready.pop_front();
    flow.is_listed = false;
    const bool goes = !flow.queue.empty() && !IsAtLimit(level, flow);
    if (goes) {
      Seat(*flow.queue.front().first);
      woken.push_back(std::move(flow.queue.front().second));
      flow.queue.pop_front();
      --level.queued;
    }
    Review(level, flow);
    if (goes) return;
  }
}

// Of the levels that wait, the one that is furthest below its nominal seats goes first.
Seats::Woken Seats::Dispatch() {
  Woken woken;
  const auto load = [](const Level& level) {
    return static_cast<double>(level.used) / static_cast<double>(level.limits.nominal + 1);
  };
  for (;;) {
    Level* next = nullptr;
    for (const auto& [name, level] : levels_) {
      if (!level->ready.empty() && (next == nullptr || load(*level) < load(*next)) &&
          HasFreeSeat(*level))
        next = level.get();
    }
    if (next == nullptr) return woken;
    SeatNext(*next, woken);
  }
}

Seats::Outcome Seats::Enter(Claim& claim, const std::string& level_name,
                            const std::string& flow_name, OnSeated& on_seated) {
  const base::MutexLock lock(mutex_);
  const auto found = levels_.find(level_name);
  if (found == levels_.end()) return Outcome::kConcurrencyLimit;  // it has just been deleted
  Level& level = *found->second;
  const auto [entry, is_new] = level.flows.try_emplace(flow_name);
  Flow& flow = entry->second;
  if (is_new) flow.name = flow_name;
  const LevelLimits& limits = level.limits;
  const bool runs = flow.queue.empty() && !IsAtLimit(level, flow) && HasFreeSeat(level);
  const int64_t max_queued =
      level.queued < limits.queued_in_all ? limits.queued_per_flow : limits.queued_when_full;
  if (!runs && std::ssize(flow.queue) >= max_queued) {
    Review(level, flow);
    return limits.queued_per_flow == 0 ? Outcome::kConcurrencyLimit : Outcome::kQueueFull;
  }
  claim.level_ = found->second;
  claim.flow_ = &flow;
  if (runs) {
    Seat(claim);
    return Outcome::kSeated;
  }
  claim.place_ = flow.queue.emplace(flow.queue.end(), &claim, std::move(on_seated));
  ++level.queued;
  Review(level, flow);
  return Outcome::kQueued;
}

bool Seats::Cancel(Claim& claim) {
  OnSeated dropped;  // outlives the lock: it owns the request
  const base::MutexLock lock(mutex_);
  if (claim.level_ == nullptr || claim.is_seated_) return false;
  dropped = std::move(claim.place_->second);
  claim.flow_->queue.erase(claim.place_);
  --claim.level_->queued;
  Review(*std::exchange(claim.level_, nullptr), *claim.flow_);
  return true;
}

int64_t Seats::Adjust(Claim& claim, int more_pauses, int64_t more_width) {
  Woken woken;
  int64_t change = 0;
  {
    const base::MutexLock lock(mutex_);
    const int64_t before = claim.seats();
    claim.pauses_ += more_pauses;
    claim.width_ += more_width;
    change = claim.seats() - before;
    if (change != 0) claim.level_->used += change;
    if (change < 0) woken = Dispatch();
  }
  for (OnSeated& each : woken) each();
  return change;
}

int64_t Seats::Leave(Claim& claim) {
  Woken woken;
  int64_t seats = 0;
  {
    const base::MutexLock lock(mutex_);
    if (!claim.is_seated_) return 0;
    seats = claim.seats();
    claim.is_seated_ = false;
    const std::shared_ptr<Level> level = std::exchange(claim.level_, nullptr);
    level->used -= seats;
    --claim.flow_->running;
    Review(*level, *claim.flow_);
    woken = Dispatch();
  }
  for (OnSeated& each : woken) each();
  return seats;
}

void Seats::DropWaiting() {
  Woken dropped;  // outlives the lock
  const base::MutexLock lock(mutex_);
  for (auto& [name, level] : levels_) {
    level->queued = 0;
    for (auto& [key, flow] : level->flows) {
      for (auto& [claim, on_seated] : std::exchange(flow.queue, {})) {
        claim->level_ = nullptr;
        dropped.push_back(std::move(on_seated));
      }
    }
  }
}

}  // namespace pintle::server::kube
