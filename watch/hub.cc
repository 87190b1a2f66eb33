#include "watch/hub.h"

#include <algorithm>
#include <utility>

#include "base/fault_point.h"
#include "base/read_mostly.h"
#include "watch/hub_core.h"
#include "watch/subscription.h"

namespace pintle::watch {
namespace {

// Bounds the list of terms. A watch that lags by more elections shows the oldest listed term.
constexpr size_t kMaxTermStarts = 128;

struct TermStart {
  uint64_t term = 0;
  int64_t revision = 0;
};

class HubImpl final : public Hub {
 public:
  HubImpl(HubOptions options, ViewSource views)
      : core_(std::make_shared<HubCore>(options, std::move(views))) {}

  void Publish(std::vector<kv::Event> events, int64_t revision) override {
    core_->audience.With([&](Audience& audience) {
      audience.offered_revision = revision;
      if (audience.index.size() == 0) {
        const int64_t before = events.empty() ? revision : events.front().revision.main - 1;
        core_->window.With([&](EventWindow& window) { window.Reset(before); });
        return audience.unwatched.swap(events);
      }
      const EventWindow::Position position = core_->window.With([&](EventWindow& window) {
        const size_t count = events.size();
        const EventWindow::Position first =
            window.Append(std::move(events), revision, core_->window_bytes);
        appended_.reserve(count);
        for (size_t i = 0; i < count; ++i) appended_.push_back(&window.Peek(first + i));
        return first;
      });
      for (size_t i = 0; i < appended_.size(); ++i) {
        const kv::Event& event = *appended_[i];
        audience.index.ForEach(event.key, [&](HubSubscription& subscription) {
          if (subscription.Gather(position + i, event)) touched_.push_back(&subscription);
        });
        const bool revision_ends =
            i + 1 == appended_.size() || appended_[i + 1]->revision.main != event.revision.main;
        if (!revision_ends) continue;
        for (HubSubscription* subscription : touched_) subscription->OfferGathered();
        touched_.clear();
      }
      appended_.clear();
    });
  }

  void Reset(int64_t revision) override {
    core_->audience.With([&](Audience& audience) {
      core_->window.With([&](EventWindow& window) { window.Reset(revision); });
      audience.unwatched.clear();
      base::FaultPoint("watch.window_reset");
      const int64_t offered = std::exchange(audience.offered_revision, revision);
      audience.index.ForEachItem(
          [&](HubSubscription& subscription) { subscription.Rewind(offered); });
    });
    ++resets_;
  }

  std::unique_ptr<Subscription> Subscribe(SubscribeOptions options, std::function<void()> wake,
                                          int64_t& revision) override {
    auto subscription = std::make_unique<HubSubscription>(core_, std::move(options), wake);
    revision =
        core_->audience.With([&](Audience& audience) { return subscription->Begin(audience); });
    if (subscription->synced_revision() < 0) wake();  // it has a past to fetch, or has ended
    return subscription;
  }

  uint64_t resets() const override { return resets_; }

  void NoteTerm(uint64_t term, int64_t revision) override {
    terms_.Write([&](std::vector<TermStart>& terms) {
      while (!terms.empty() && terms.back().term > term) terms.pop_back();
      if (!terms.empty() && terms.back().term == term) return;
      if (terms.size() == kMaxTermStarts) terms.erase(terms.begin());
      terms.push_back({term, revision});
    });
  }

  uint64_t TermAt(int64_t revision) const override {
    return terms_.Read([revision](const std::vector<TermStart>& terms) -> uint64_t {
      if (terms.empty()) return 0;
      const auto later = std::ranges::upper_bound(terms.begin() + 1, terms.end(), revision, {},
                                                  &TermStart::revision);
      return (later - 1)->term;
    });
  }

  Stats stats() const override {
    return {.watches = core_->watches.load(std::memory_order_relaxed),
            .behind = core_->behind.load(std::memory_order_relaxed),
            .events_delivered = core_->events_delivered.load(std::memory_order_relaxed),
            .window_bytes = core_->window.With(
                [](const EventWindow& window) { return static_cast<int64_t>(window.bytes()); })};
  }

 private:
  const std::shared_ptr<HubCore> core_;
  std::atomic<uint64_t> resets_ = 0;
  base::ReadMostly<std::vector<TermStart>> terms_;  // ascending
  std::vector<const kv::Event*> appended_;  // within Publish, whose lock keeps them in the window
  std::vector<HubSubscription*> touched_;   // by the revision being published; apply thread only
};

}  // namespace

std::unique_ptr<Hub> Hub::Create(HubOptions options, ViewSource views) {
  return std::make_unique<HubImpl>(options, std::move(views));
}

}  // namespace pintle::watch
