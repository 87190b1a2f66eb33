// WatchStream: one Watch call. Many watches by id, control messages in order, events pulled from
// the hub's subscriptions only while the client takes them.
//
// Watches that want the same share a subscription (a feed) once both have caught up: what a change
// costs is then spent once, and each watch more costs little but its copy.
//
// Thread: the call's; what a watch has missed is read by one of Service::catch_ups, so that nobody
// else waits for it. Lives as long as its call; ends its subscriptions when that closes.
// Limits: kMaxWatches per stream, and the client's share of WatchMemory; nothing is pulled while
// unsent bytes are above EtcdFaceOptions::watch_stream_bytes, or the connection's part is full
// (net/io/room.h): a stream that does not read costs one such amount, and then lags in the hub,
// alone. Without room for a large answer it continues in small pieces, whatever the size of a
// revision or a value.
//
// A large revision has the stream to itself while it goes to one watch: clientv3 cannot join
// fragments that have other responses between them. Requests wait meanwhile.
// A watch whose next event is unreadable waits for the repair, and is canceled if none comes.
#pragma once

#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/node_hash_map.h"
#include "proto/etcd/rpc.pb.h"
#include "server/etcd/service.h"
#include "server/etcd/watch/large_response.h"
#include "server/etcd/watch/leader_watch.h"
#include "server/etcd/watch/wake_box.h"
#include "server/etcd/watch/watch_messages.h"
#include "watch/hub.h"

namespace pintle::server::etcd {

class WatchStream : public std::enable_shared_from_this<WatchStream> {
 public:
  static constexpr size_t kMaxWatches = 100'000;

  WatchStream(ServicePtr service, std::shared_ptr<net::GrpcCall> call);

  void Begin();
  void Receive(std::string_view bytes);
  // As in etcd, a client that says no more goes on receiving until it cancels the call.
  void HalfClose() {}

 private:
  struct Watch {
    int64_t feed = 0;
    bool progress_notify = false;
    bool quiet = true;  // nothing sent since the last periodic notification, if there are any
  };
  // What the events of a watch depend on.
  struct Wanted {
    std::string key;
    std::string range_end;
    bool puts = true;
    bool deletes = true;
    bool prev_kv = false;
    bool fragment = false;

    bool operator==(const Wanted&) const = default;
    template <typename Hash>
    friend Hash AbslHashValue(Hash hash, const Wanted& wanted) {
      return Hash::combine(std::move(hash), wanted.key, wanted.range_end, wanted.puts,
                           wanted.deletes, wanted.prev_kv, wanted.fragment);
    }
  };
  struct Sending {
    EventMessages messages;
    int64_t next = std::numeric_limits<int64_t>::min();  // the watch that gets them, or one behind
  };
  // One subscription, and the watches that get what it returns.
  struct Feed {
    std::shared_ptr<watch::Subscription> subscription;
    int64_t started_after = 0;       // the client has, or does not want, everything up to here
    std::optional<Sending> sending;  // has not been sent to all of them
    absl::btree_set<int64_t> watches;
    Wanted wanted;
    net::Charge memory;
    bool ready = false;   // in ready_
    bool behind = false;  // in behind_, or being read for: its subscription is not ours to touch
    // Woken since the last pull began. A subscription wakes only once until it is pulled from, so
    // this has to outlast whatever the feed is busy with.
    bool woken = false;
    int failed_reads = 0;  // in a row
    std::unique_ptr<net::Executor::Timer> retry_timer;
  };
  // A walk over a tree would wait for one cache miss after the other.
  using Feeds = absl::node_hash_map<int64_t, Feed>;
  struct Large {
    int64_t feed = 0;
    std::shared_ptr<LargeResponse> response;
    bool busy = false;  // a worker has the response, or it waits for a retry
  };

  void Close();
  void CountWatches();  // after each change of their number
  void Take(const etcdserverpb::WatchRequest& request);
  void Create(const etcdserverpb::WatchCreateRequest& request);
  // OK: the caller may read that. Looked at once, when the watch begins, as etcd does.
  absl::Status CheckCaller(const kv::KeyRange& range) const;
  void WaitForToken(etcdserverpb::WatchRequest request);
  // Empty: fine. Else the reason of refusal: to this caller, and to any.
  std::string Denial(const etcdserverpb::WatchCreateRequest& request,
                     const kv::KeyRange& range) const;
  std::string_view Refusal(const etcdserverpb::WatchCreateRequest& request,
                           const kv::KeyRange& range) const;
  bool HasMemoryFor(const kv::KeyRange& range) const;
  void Cancel(int64_t watch_id);
  void Woken(const std::vector<int64_t>& feeds);
  // The feed may be gone after this: its watch goes on with one that others have.
  void ShareIfSynced(int64_t feed_id);
  void Forget(Feeds::iterator feed);

  // Pulls and sends as long as there is something and the client takes it; gives way to the
  // thread's other connections now and then.
  void Pump();
  void PostPump();
  bool PumpOne(int64_t feed_id, Feed& feed);  // true: there is more
  static EventMessages Pull(const Service& service, watch::Subscription& subscription,
                            bool fragment, bool has_room, uint64_t term_floor);
  bool Send(int64_t feed_id, Feed& feed);  // true: there is more; the feed may have ended
  // False: the failure is final.
  bool RetryLater(int64_t feed_id, const absl::Status& error);
  void Retry(int64_t feed_id);
  void BeginLarge(int64_t feed_id, const watch::Batch& batch, int64_t watch_id);
  void ReadLarge();
  void SendLarge(LargeResponse::Piece piece);
  void ReadForNext();
  void HasRead(int64_t feed_id, EventMessages pulled);
  static int64_t SyncedRevision(const Feed& feed);
  bool MaySend();
  void End(int64_t feed_id, const watch::Batch& last);
  void MarkReady(int64_t feed_id, Feed& feed);

  void PrefetchFeeds() const;
  void AnswerProgress();
  void SendProgress(int64_t watch_id, int64_t revision);
  void ArmProgressTimer();
  void NotifyProgressAfter(absl::Duration delay);
  void NotifyProgress();

  int64_t PickId();
  HeaderFacts FactsAt(int64_t revision);
  void SendControl(int64_t revision, const WatchControl& control);
  int64_t StoreRevision() const { return service_->member.view()->revision(); }

  const ServicePtr service_;
  std::shared_ptr<net::GrpcCall> call_;  // null once closed
  std::shared_ptr<WakeBox> wake_box_;
  absl::btree_map<int64_t, Watch> watches_;
  Feeds feeds_;
  absl::flat_hash_map<Wanted, int64_t> shared_;  // the feed that others who want the same may share
  int64_t next_feed_ = 0;
  std::deque<int64_t> ready_;   // feeds to pull from, in turn
  std::deque<int64_t> behind_;  // those that another thread reads for, one after the other
  std::unique_ptr<Large> large_;
  bool reading_ = false;
  int64_t next_id_ = 0;
  activity::ClientPtr client_;  // null until the first watch
  net::Charge memory_;          // of watches_; has an account once there is a client
  int64_t counted_watches_ = 0;
  bool counted_ = false;  // among the open streams
  bool progress_asked_ = false;
  // The newest revision sent with events or as progress. Feeds can be below it while the store is
  // being replaced, and report no progress until they are back.
  int64_t progress_floor_ = 0;
  // The newest term sent in a header. A watch of older revisions reads them from that state, so
  // its terms never go back, as in etcd.
  uint64_t term_floor_ = 0;
  bool token_waited_for_ = false;
  bool pump_posted_ = false;
  std::unique_ptr<LeaderWatch> leader_watch_;
  std::unique_ptr<net::Executor::Timer> progress_timer_;
};

}  // namespace pintle::server::etcd
