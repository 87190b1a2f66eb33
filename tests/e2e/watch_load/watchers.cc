#include "tests/e2e/watch_load/watchers.h"

#include <algorithm>
#include <iostream>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace pintle::tests {
namespace {

using etcdserverpb::WatchCreateRequest;
using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;

constexpr char kWatchPath[] = "/etcdserverpb.Watch/Watch";

WatchRequest CreateRequest(const history::WatchFilter& filter, int64_t start_revision) {
  WatchRequest request;
  WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key(filter.key);
  create.set_range_end(filter.range_end);
  create.set_start_revision(start_revision);
  if (!filter.puts) create.add_filters(WatchCreateRequest::NOPUT);
  if (!filter.deletes) create.add_filters(WatchCreateRequest::NODELETE);
  return request;
}

WatchResponse ParseResponse(const std::string& bytes) {
  WatchResponse response;
  PINTLE_CHECK(response.ParseFromString(bytes), "a watch stream carries WatchResponses");
  return response;
}

// Events above the revision `prev_kv_above` must have their prev_kv.
std::vector<history::WatchEvent> EventsOf(const WatchResponse& response, int64_t prev_kv_above) {
  std::vector<history::WatchEvent> events;
  for (const mvccpb::Event& event : response.events()) {
    const mvccpb::KeyValue& kv = event.kv();
    events.push_back(
        {kv.mod_revision(), kv.key(), kv.version(), std::hash<std::string>()(kv.value())});
    if (kv.mod_revision() > prev_kv_above) events.back().previous = event.prev_kv().mod_revision();
  }
  return events;
}

class Reference final : public StreamClient {
 public:
  explicit Reference(Run& run) : StreamClient(run, kWatchPath) {}

  bool caught_up() const override {
    return run_.history.revision() >= run_.acknowledged && run_.history.all_checked();
  }

 private:
  void Opened() override { Send(CreateRequest({"\x01", "\xff"}, run_.history.revision() + 1)); }

  void Receive(const std::string& bytes) override {
    const WatchResponse response = ParseResponse(bytes);
    if (response.canceled()) run_.Violation("the reference watch was cancelled");
    run_.Check(run_.history.Learn(EventsOf(response, INT64_MAX)));
    for (const mvccpb::Event& event : response.events()) {
      const mvccpb::KeyValue& kv = event.kv();
      if (!kv.key().starts_with("/registry/configmaps/default/")) continue;
      std::cout << '[' << kv.mod_revision() << ",\"" << kv.key() << "\","
                << (kv.version() == 0 ? "null" : kv.value()) << "]\n";
    }
  }
};

class Ballast final : public StreamClient {
 public:
  explicit Ballast(Run& run) : StreamClient(run, kWatchPath) {}

 private:
  void Opened() override {
    for (int i = 0; i < 500; ++i) Send(CreateRequest({"k/0", "k/2"}, INT32_MAX));
  }
  void Act() override {
    if (run_.OneIn(1000)) Reconnect();
  }
  void Receive(const std::string& bytes) override {
    if (!ParseResponse(bytes).events().empty()) run_.Violation("an event before the start");
  }
};

class Churn final : public StreamClient {
 public:
  Churn(Run& run, bool pauses) : StreamClient(run, kWatchPath, pauses), pauses_(pauses) {}

  bool caught_up() const override {
    return std::ranges::all_of(
        watches_, [this](const auto& each) { return each.second.cursor >= run_.acknowledged; });
  }

 private:
  static constexpr size_t kWatches = 12;
  static constexpr int kMaxUnanswered = 8;  // a paused member must not collect a backlog
  static constexpr int64_t kFromNow = -1;

  struct Watch {
    history::WatchFilter filter;
    bool prev_kv = false;
    int64_t cursor = kFromNow;  // it has everything up to here
    bool created = false;
    bool cancelling = false;
  };

  void Opened() override {
    newest_ = 0;
    unanswered_ = 0;
    for (const auto& [id, watch] : std::exchange(watches_, {})) Create(watch);
  }

  void Act() override {
    // Reconnecting or cancelling would hide a watch that has stopped.
    if (pauses_ && !run_.OneIn(20)) return;
    if (!pauses_ && run_.OneIn(500)) return Reconnect();
    if (unanswered_ >= kMaxUnanswered) return;
    if (run_.OneIn(2)) {
      WatchRequest request;
      request.mutable_progress_request();
      Send(request);
    }
    if (run_.stopping) {  // a start in the future would hold back progress for ever
      for (auto& [id, watch] : watches_) {
        if (watch.cursor > run_.acknowledged) Cancel(id, watch);
      }
    } else if (watches_.size() < kWatches) {
      Create(pauses_ ? Watch{.filter = {kLargeKey, ""}} : RandomWatch());
    } else if (!pauses_) {
      auto& [id, watch] = *std::next(watches_.begin(), run_.Below(watches_.size()));
      Cancel(id, watch);
    }
  }

  Watch RandomWatch() {
    static const history::WatchFilter kFilters[] = {
        {"k/0", ""},    {"k/0", "k/2"},      {"k/0", "k/2"},
        {"k/0", "k/2"}, {"k/1", "k/4"},      {"k/1", "k/4"},
        {"k/", "k0"},   {"k/", "k0", false}, {"k/1", "", true, false},
        {"quiet", ""}};
    Watch watch{.filter = kFilters[run_.Below(std::size(kFilters))], .prev_kv = run_.OneIn(5)};
    if (run_.OneIn(3)) return watch;
    const int64_t around = run_.OneIn(100) ? run_.compacted : run_.acknowledged;
    watch.cursor = std::max<int64_t>(1, around + 4 - run_.Below(12));
    return watch;
  }

  void Create(const Watch& watch) {
    WatchRequest request = CreateRequest(watch.filter, watch.cursor + 1);
    request.mutable_create_request()->set_watch_id(++last_id_);
    request.mutable_create_request()->set_prev_kv(watch.prev_kv);
    request.mutable_create_request()->set_progress_notify(true);
    watches_[last_id_] = {watch.filter, watch.prev_kv, watch.cursor};
    ++unanswered_;
    Send(request);
  }

  void Cancel(int64_t id, Watch& watch) {
    if (std::exchange(watch.cancelling, true)) return;
    WatchRequest request;
    request.mutable_cancel_request()->set_watch_id(id);
    Send(request);
  }

  void Receive(const std::string& bytes) override {
    const WatchResponse response = ParseResponse(bytes);
    const int64_t revision = response.header().revision();
    if (!response.created() && !response.canceled() && response.events().empty())
      return Progressed(response.watch_id(), revision);
    const auto found = watches_.find(response.watch_id());
    if (found == watches_.end() || found->second.created == response.created())
      return run_.Violation("a response outside the life of its watch");
    Watch& watch = found->second;
    if (response.canceled()) return Ended(watches_.extract(found).mapped(), response);
    if (response.created()) {
      --unanswered_;
      ++run_.counts["watches"];
      watch.created = true;
      if (watch.cursor == kFromNow) watch.cursor = revision;
      return;
    }
    run_.counts[pauses_ ? "events of paused readers" : "events"] += response.events_size();
    Advance(watch, revision, EventsOf(response, watch.prev_kv ? run_.compacted : INT64_MAX));
  }

  void Progressed(int64_t watch_id, int64_t revision) {
    ++run_.counts["progress"];
    if (revision < newest_)
      return run_.Violation(absl::StrCat("progress went back: ", revision, " after ", newest_));
    for (auto& [id, watch] : watches_) {
      if (watch.created && (watch_id == -1 || watch_id == id)) Advance(watch, revision, {});
    }
  }

  void Advance(Watch& watch, int64_t through, std::vector<history::WatchEvent> events) {
    run_.Check(run_.history.Observe({watch.filter, watch.cursor, through, std::move(events)}));
    watch.cursor = std::max(watch.cursor, through);
    newest_ = std::max(newest_, through);
  }

  void Ended(const Watch& watch, const WatchResponse& response) {
    if (const int64_t compacted = response.compact_revision(); compacted != 0) {
      ++run_.counts["compacted watches"];
      if (compacted <= watch.cursor + 1 || compacted > run_.compacted)
        run_.Violation(absl::StrCat("wrongly compacted: ", compacted, " at ", watch.cursor));
    } else if (!watch.cancelling) {
      run_.Violation("cancelled by the server: " + response.cancel_reason());
    } else if (!run_.stopping && run_.OneIn(2)) {
      ++run_.counts["resumed watches"];
      Create(watch);
    }
  }

  const bool pauses_;
  std::map<int64_t, Watch> watches_;
  int64_t last_id_ = 0;
  int64_t newest_ = 0;  // event or progress on this stream
  int unanswered_ = 0;  // creates
};

}  // namespace

std::unique_ptr<StreamClient> ReferenceWatcher(Run& run) {
  return std::make_unique<Reference>(run);
}
std::unique_ptr<StreamClient> ChurningWatcher(Run& run) {
  return std::make_unique<Churn>(run, /*pauses=*/false);
}
std::unique_ptr<StreamClient> PausingWatcher(Run& run) {
  return std::make_unique<Churn>(run, /*pauses=*/true);
}
std::unique_ptr<StreamClient> BallastWatcher(Run& run) { return std::make_unique<Ballast>(run); }

}  // namespace pintle::tests
