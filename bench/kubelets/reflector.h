// Reflector: lists objects and then watches them, as client-go's does, and checks the events.
//
// A watch that breaks is resumed at once from the last resourceVersion. After a failed attempt it
// backs off for 0.8 to 1.6 s, doubling up to 30 s; it also relists after an ERROR event (410), an
// error status other than 429, or a watch that ends within a second without an event. A connection
// that is lost before the status is only retried, as by client-go's Request.Watch.
// Thread: the executor's. Limit: kMaxEventBytes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/kubelets/api_client.h"
#include "bench/kubelets/tally.h"

namespace pintle::bench {

class Reflector {
 public:
  static constexpr size_t kMaxEventBytes = size_t{4} << 20;

  struct Subject {
    std::string path;            // ends where a query parameter can follow
    std::string_view operation;  // its lists' name in the tally; a literal
    std::string node{};          // not empty: the objects are this node's pods
  };
  Reflector(net::Executor& executor, ApiClient& client, Tally& tally, Subject subject);

  // Begins with a list, also after an earlier Start. `on_watching` runs when the watch is open.
  void Start(absl::AnyInvocable<void()> on_watching);
  void Stop();
  bool interrupted() const { return started_ && !watching_; }

  // A write that this watch must report was acknowledged.
  void Expect(int64_t resource_version) {
    if (started_) expected_.push_back(resource_version);
  }
  // Expected events that have not arrived, and that no list has made unnecessary.
  int64_t CountMissing();
  void ForgetEvents();

 private:
  void List(const std::string& continue_token, absl::Time began);
  void Watch();
  void OnChunk(std::string_view chunk);
  void OnEvent(std::string_view event);
  void OnWatchEnd();
  void RetryLater();

  net::Executor& executor_;
  ApiClient& client_;
  Tally& tally_;
  const Subject subject_;
  absl::AnyInvocable<void()> on_watching_;
  std::unique_ptr<net::Executor::Timer> retry_;
  int run_ = 0;          // counts the Stops, so that late responses are ignored
  uint64_t stream_ = 0;  // of the watch
  absl::Time watch_began_;
  bool has_events_ = false;  // this watch, bookmarks included
  int failures_ = 0;
  bool started_ = false;
  bool watching_ = false;
  bool must_list_ = true;
  int64_t resource_version_ = 0;
  std::pair<int64_t, size_t> last_event_;  // its resourceVersion, and the hash of its object's UID
  std::string unread_;
  std::vector<int64_t> expected_;
  std::vector<int64_t> seen_;                        // ascending
  std::vector<std::pair<int64_t, int64_t>> listed_;  // (after, up to]
};

}  // namespace pintle::bench
