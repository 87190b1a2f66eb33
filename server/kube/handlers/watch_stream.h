// WatchStream: one watch of a client, from the hub's subscription to frames on its exchange, by
// HTTP or by WebSocket.
//
// Order: the state it begins with, where one is asked for, and a bookmark behind it; then events.
// Owner: the exchange's close callback. Thread: the exchange's; the hub's wake only posts here.
// Pauses while the exchange holds kMaxUnsentBytes unsent and goes on when it drains: a slow client
// lags alone, in the store's history, and gets a 410 when that is gone. Events are sent at once,
// except under sustained load (flowcontrol/watch_batching.h). An event's object is
// made once for all watchers (response/object_items.h). Source of order and completeness:
// watch/hub.h.
//
// A member holds a hundred thousand idle watches, so it lets go of its Call as soon as it can, and
// every field counts (tests/cost/watch_memory.py).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/kube/flowcontrol/watch_group.h"
#include "server/kube/handlers/call.h"
#include "server/kube/handlers/conversion_webhook.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/page_reader.h"
#include "server/kube/response/object_items.h"
#include "watch/hub.h"

namespace pintle::server::kube {

class WatchStream final : public std::enable_shared_from_this<WatchStream>,
                          private WatchGroup::Member {
 public:
  explicit WatchStream(const CallPtr& call);

  // `view`: the state that it begins with, or after; nullopt: after a resourceVersion.
  void Start(const CallPtr& call, WatchOptions options, const std::optional<StoreView>& view);

 private:
  static constexpr size_t kMaxUnsentBytes = 256 << 10;
  static constexpr size_t kBatchBytes = 64 << 10;
  static constexpr int64_t kFirstSlice = 50;  // of the initial state, in pairs
  static constexpr int64_t kMostInSlice = 500;

  // The state that it begins with, while that is being sent.
  struct Initial {
    PageReader reader;
    ObjectItems items;
    const kv::KeyRange range;
    const int64_t revision;
    kv::KeyRange rest = range;
    int64_t slice = kFirstSlice;
  };

  bool Open(const Call& call);  // false: refused
  void Begin(const CallPtr& call, WatchOptions options, const std::optional<StoreView>& view);
  void OnBookmarkDue() override;
  void OnTimeout() override;
  void OnLeaderLost() override;
  void Subscribe(kv::KeyRange range, int64_t from_revision);
  std::unique_ptr<watch::Subscription> SubscribeTo(watch::SubscribeOptions options);
  std::function<void()> Waker();
  void Wake();
  void CheckDefinition();
  void PostPump();
  void Pump();  // as much as the exchange takes
  void PumpInitial();
  void SendPage(const SelectedPage& page);
  void PumpEvents();
  void SendBatch(ObjectItems& items, const watch::Batch& batch);
  void ConvertAndSend(ObjectItems items, watch::Batch batch);
  void SendEvent(ObjectItems& items, const watch::Delivered& delivered);
  void SendBookmark(int64_t revision, bool ends_initial);
  void SendLastRevision();
  void SendProgress();
  void SendError(const StatusError& error);  // and ends
  void SendExpired(int64_t compact_revision);
  // A large item is sent without a copy. It may lie in `pair`.
  void SendItem(ObjectItems& items, std::string_view type, const kv::EncodedKeyValue& pair,
                const Result<ObjectItems::Item>& item);
  ObjectItems NewItems() const { return {face_.store, resource_, form_, face_.options.now()}; }
  void Send(std::string frame);
  void Flush();
  void Finish();
  void FinishWithBookmark();

  // For one turn.
  bool HasEnough() { return unsent_.size() >= kMaxUnsentBytes || (unsent_.empty() && full()); }
  bool full() { return !exchange_->WantsMore(kMaxUnsentBytes); }

  FaceContext& face_;
  const std::shared_ptr<const Resource> kept_resource_;  // null: it is built in
  const Resource& resource_;
  const ResponseForm form_;
  const std::shared_ptr<net::HttpExchange> exchange_;
  net::Executor& executor_;  // the exchange's
  const TicketPtr ticket_;   // charges the watch to its user
  const std::shared_ptr<void> presence_;
  const CallPtr converting_;                // null: no event waits for a conversion webhook
  const size_t connection_;                 // a hash
  std::unique_ptr<const Matcher> matcher_;  // null: all objects of its range are selected
  std::shared_ptr<Initial> initial_;        // null: that is out
  // After the fields that their wake uses.
  std::unique_ptr<watch::Subscription> subscription_;
  std::unique_ptr<watch::Subscription> definition_changes_;  // of a custom resource
  int64_t definition_revision_ = 0, checked_revision_ = -1;
  std::unique_ptr<net::Executor::Timer> batch_timer_;  // while it collects events
  int64_t last_revision_ = 0;                          // told to the client, by event or bookmark
  std::string unsent_;   // frames of this turn; they leave in one piece
  bool socket_ = false;  // it is a WebSocket: each frame is a message
  // The client has a part of last_revision_. If it resumed from there, it would miss the rest.
  bool mid_revision_ = false;
  bool first_frame_ = true;
  bool wants_bookmarks_ = false;
  bool outdated_ = false;  // its CRD has changed or gone: it ends after the events so far
  bool pump_posted_ = false;
  bool waiting_ = false;  // for a page or a conversion webhook: nothing is sent meanwhile
  bool finished_ = false;
};

}  // namespace pintle::server::kube
