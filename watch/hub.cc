#include "watch/hub.h"

#include <utility>

#include "base/fault_point.h"
#include "watch/hub_core.h"
#include "watch/subscription.h"

namespace pintle::watch {
namespace {

class HubImpl final : public Hub {
 public:
  HubImpl(HubOptions options, ViewSource views)
      : core_(std::make_shared<HubCore>(options, std::move(views))) {}

  void Publish(std::span<const kv::Event> events, int64_t revision) override {
    core_->audience.With([&](Audience& audience) {
      const size_t window_bytes = audience.index.size() > 0 ? core_->window_bytes : 0;
      const EventWindow::Position position = core_->window.With(
          [&](EventWindow& window) { return window.Append(events, revision, window_bytes); });
      for (size_t i = 0; i < events.size(); ++i) {
        audience.index.ForEach(events[i].key, [&](HubSubscription& subscription) {
          if (subscription.Gather(position + i, events[i])) touched_.push_back(&subscription);
        });
        const bool revision_ends =
            i + 1 == events.size() || events[i + 1].revision.main != events[i].revision.main;
        if (!revision_ends) continue;
        for (HubSubscription* subscription : touched_) subscription->OfferGathered();
        touched_.clear();
      }
      audience.offered_revision = revision;
    });
  }

  void Reset(int64_t revision) override {
    core_->audience.With([&](Audience& audience) {
      core_->window.With([&](EventWindow& window) { window.Reset(revision); });
      base::FaultPoint("watch.window_reset");
      const int64_t offered = std::exchange(audience.offered_revision, revision);
      audience.index.ForEachItem(
          [&](HubSubscription& subscription) { subscription.Rewind(offered); });
    });
  }

  std::unique_ptr<Subscription> Subscribe(SubscribeOptions options, std::function<void()> wake,
                                          int64_t& revision) override {
    auto subscription = std::make_unique<HubSubscription>(core_, std::move(options), wake);
    revision =
        core_->audience.With([&](Audience& audience) { return subscription->Begin(audience); });
    if (subscription->synced_revision() < 0) wake();  // it has a past to fetch, or has ended
    return subscription;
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
  std::vector<HubSubscription*> touched_;  // by the revision being published; apply thread only
};

}  // namespace

std::unique_ptr<Hub> Hub::Create(HubOptions options, ViewSource views) {
  return std::make_unique<HubImpl>(options, std::move(views));
}

}  // namespace pintle::watch
