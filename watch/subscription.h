// HubSubscription: one cursor into the stream of events. Live (fed through its inbox) or behind
// (it fetches what it missed, a piece per Next()); see hub.h for what it promises.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "watch/catch_up.h"
#include "watch/hub.h"
#include "watch/hub_core.h"
#include "watch/inbox.h"
#include "watch/large_revision.h"

namespace pintle::watch {

class HubSubscription final : public Subscription {
 public:
  HubSubscription(std::shared_ptr<HubCore> core, SubscribeOptions options,
                  std::function<void()> wake);
  ~HubSubscription() override;

  // Puts it into the index and decides where it begins. Returns the store's revision.
  int64_t Begin(Audience& audience);

  Batch Next(size_t max_bytes) override;
  bool behind() const override { return catch_up_ != nullptr || large_ != nullptr; }
  int64_t synced_revision() const override;
  void StandFor(int64_t watches) override;

  // Apply thread, under the audience's lock: gathers the wanted events of one revision (true for
  // the first of them), then hands them over together.
  bool Gather(EventWindow::Position position, const kv::Event& event);
  void OfferGathered();
  // Apply thread, under the audience's lock: Hub::Reset. It had been offered everything up to
  // `offered`.
  void Rewind(int64_t offered) { inbox_.Rewind(offered); }

 private:
  Batch EndAsCompacted();
  Batch EndBatch() const;
  Batch NextLive(size_t max_bytes);
  Batch NextMissed(size_t max_bytes);
  Batch NextPart(size_t max_bytes);
  void BeginCatchUp();
  // The events of the first items of taken_ that are still in the window: about `max_bytes`.
  std::vector<EventRef> Fetch(size_t max_bytes) const;
  // Goes live when nothing was missed up to now.
  bool TryGoLive();
  bool Wants(const kv::Event& event) const;
  // Fills `batch` with whole revisions, and stops after the one that exceeds `max_bytes`, or before
  // one that is large or unreadable. `cut`: the revision that `events` has only a part of, or 0.
  // Returns how many of `events` are dealt with.
  size_t Deliver(std::span<const EventRef> events, int64_t cut, int64_t compacted, size_t max_bytes,
                 Batch& batch);
  size_t BeginLarge(std::span<const EventRef> events, int64_t compacted, Batch& batch);

  const std::shared_ptr<HubCore> core_;
  const SubscribeOptions options_;
  const size_t max_revision_bytes_;
  Inbox inbox_;

  std::vector<Inbox::Item> gathered_;  // apply thread only

  // Subscriber's thread only.
  int64_t watches_ = 0;
  std::unique_ptr<CatchUp> catch_up_;     // from noticing that it is behind until it is live
  std::shared_ptr<LargeRevision> large_;  // being returned in parts, before anything else
  Inbox::Queue taken_;                    // out of the inbox, not yet delivered
  int64_t next_ = 0;                      // while behind: first revision to look at
  int64_t through_ = 0;            // everything up to here has been delivered or is not wanted
  int64_t start_ = 0;              // first revision wanted
  kv::Revision prefetched_;        // previous values of events up to here are being read
  size_t piece_bytes_ = SIZE_MAX;  // of events, while behind: about twice what fits a batch
  bool ended_ = false;
  int64_t compacted_ = 0;  // when it ended: the store may be another one when that is read
};

}  // namespace pintle::watch
