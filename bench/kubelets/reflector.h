// Reflector: lists pods and then watches them, as client-go's does, and checks the events.
//
// A watch that breaks is resumed at once from the last resourceVersion. After a failed attempt it
// backs off for 0.8 to 1.6 s, doubling up to 30 s; after an ERROR event (410) it also relists.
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

  // `node` empty: all pods.
  Reflector(net::Executor& executor, ApiClient& client, Tally& tally, std::string node);

  // `on_watching` runs once, when the first watch is open.
  void Start(absl::AnyInvocable<void()> on_watching);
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
  const std::string node_;
  const std::string path_;  // ends where a parameter can follow
  absl::AnyInvocable<void()> on_watching_;
  std::unique_ptr<net::Executor::Timer> retry_;
  int failures_ = 0;
  bool started_ = false;
  bool watching_ = false;
  bool must_list_ = true;
  int64_t resource_version_ = 0;
  std::string unread_;
  std::vector<int64_t> expected_;
  std::vector<int64_t> seen_;                        // ascending
  std::vector<std::pair<int64_t, int64_t>> listed_;  // (after, up to]
};

}  // namespace pintle::bench
