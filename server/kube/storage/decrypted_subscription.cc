#include "server/kube/storage/decrypted_subscription.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "kv/guarded.h"
#include "server/kube/storage/encryption/encryption.h"
#include "server/kube/storage/encryption/sealed.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {
namespace {

class DecryptedSubscription final : public watch::Subscription {
 public:
  DecryptedSubscription(const Store& store, watch::Hub& hub, watch::SubscribeOptions options,
                        std::function<void()> wake, std::shared_ptr<const Encryption> encryption,
                        OnPendingKey on_pending)
      : store_(store),
        range_begin_(options.range.key),
        encryption_(std::move(encryption)),
        on_pending_(on_pending) {
    waker_->With([&wake](Waker& waker) { waker.wake = wake; });
    int64_t revision = 0;
    subscription_ = hub.Subscribe(std::move(options), std::move(wake), revision);
  }
  ~DecryptedSubscription() override {
    waker_->With([](Waker& waker) { waker.wake = nullptr; });
  }

  watch::Batch Next(size_t max_bytes) override {
    if (held_ && waker_->With([](const Waker& waker) { return waker.is_waiting; }))
      return {.partial = true};
    const bool was_held = held_.has_value();
    watch::Batch stored =
        was_held ? *std::exchange(held_, std::nullopt) : subscription_->Next(max_bytes);
    if (stored.events.empty()) return stored;
    watch::Batch batch = stored;
    const std::optional<uint64_t> seed = Decrypt(batch);
    if (!seed || on_pending_ == OnPendingKey::kDeliver) {
      awaited_.clear();
      batch.more = batch.more || was_held;  // a wake-up may have been used up meanwhile
      return batch;
    }
    if (*seed != kAllSeeds) awaited_.insert(*seed);
    held_ = std::move(stored);
    WakeWhenSettled(*seed);
    return {.partial = true};  // it may be in the middle of a revision
  }

  bool behind() const override { return subscription_->behind(); }
  int64_t synced_revision() const override { return held_ ? -1 : subscription_->synced_revision(); }
  void StandFor(int64_t watches) override { subscription_->StandFor(watches); }

 private:
  struct Waker {
    std::function<void()> wake;  // null: the subscription is gone
    bool is_waiting = false;
  };

  // Returns a pending seed that has not been awaited yet.
  std::optional<uint64_t> Decrypt(watch::Batch& batch) const {
    if (encryption_->rules()->For(range_begin_) == nullptr) return std::nullopt;
    const StoreView view = store_.view();
    std::optional<uint64_t> seed;
    const auto decrypt = [&](kv::EncodedKeyValue& encoded) {
      encoded = view.DecryptEvent(std::move(encoded));
      kv::KeyValueView pair;
      if (IsAwaitingKey(encoded) && kv::ParseKeyValue(*encoded, pair) &&
          !awaited_.contains(PendingSeedIn(pair.value)))
        seed = PendingSeedIn(pair.value);
    };
    for (watch::Delivered& each : batch.events) {
      decrypt(each.prev_kv);
      if (each.event->type == kv::EventType::kDelete) continue;
      auto event = std::make_shared<kv::Event>(*each.event);
      decrypt(event->kv);
      each.event = std::move(event);
    }
    return seed;
  }

  void WakeWhenSettled(uint64_t seed) {
    waker_->With([](Waker& waker) { waker.is_waiting = true; });
    auto wake = [shared = waker_] {
      shared->With([](Waker& waker) {
        waker.is_waiting = false;
        if (waker.wake != nullptr) waker.wake();
      });
    };
    encryption_->kms().WhenSettled(std::move(wake), seed);
  }

  const Store& store_;
  const std::string range_begin_;
  const std::shared_ptr<const Encryption> encryption_;
  const OnPendingKey on_pending_;
  const std::shared_ptr<kv::Guarded<Waker>> waker_ = std::make_shared<kv::Guarded<Waker>>();
  std::unique_ptr<watch::Subscription> subscription_;
  std::optional<watch::Batch> held_;  // as it is stored
  std::set<uint64_t> awaited_;        // for that batch
};

}  // namespace

std::unique_ptr<watch::Subscription> SubscribeDecrypted(
    const Store& store, watch::Hub& hub, watch::SubscribeOptions options,
    std::function<void()> wake, std::shared_ptr<const Encryption> encryption,
    OnPendingKey on_pending) {
  return std::make_unique<DecryptedSubscription>(store, hub, std::move(options), std::move(wake),
                                                 std::move(encryption), on_pending);
}

}  // namespace pintle::server::kube
