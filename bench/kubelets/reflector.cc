#include "bench/kubelets/reflector.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/check.h"
#include "bench/kubelets/objects.h"
#include "bench/load/messages.h"

namespace pintle::bench {

Reflector::Reflector(net::Executor& executor, ApiClient& client, Tally& tally, Subject subject)
    : executor_(executor), client_(client), tally_(tally), subject_(std::move(subject)) {}

void Reflector::Start(absl::AnyInvocable<void()> on_watching) {
  Stop();
  started_ = true;
  on_watching_ = std::move(on_watching);
  List("", absl::Now());
}

void Reflector::Stop() {
  ++run_;
  if (stream_ != 0) client_.Cancel(std::exchange(stream_, 0));
  retry_.reset();
  started_ = watching_ = false;
  must_list_ = true;
  resource_version_ = failures_ = 0;
  ForgetEvents();
}

void Reflector::List(const std::string& continue_token, absl::Time began) {
  std::string target = subject_.path + "limit=500";
  if (!continue_token.empty()) {
    target += "&continue=" + continue_token;
  } else if (resource_version_ == 0) {  // a relist asks for the newest state
    target += "&resourceVersion=0";
  }
  client_.Call("GET", std::move(target), "",
               [this, began, run = run_](const absl::StatusOr<std::string_view>& list) {
                 if (run != run_) return;
                 const ListPage page = ReadListPage(list.value_or(""));
                 if (!page.continue_token.empty()) {
                   return List(std::string(page.continue_token), began);
                 }
                 tally_.Record(subject_.operation, absl::Now() - began, list.status());
                 if (!list.ok()) return RetryLater();
                 listed_.emplace_back(resource_version_, page.resource_version);
                 resource_version_ = page.resource_version;
                 must_list_ = false;
                 Watch();
               });
}

void Reflector::Watch() {
  unread_.clear();
  watch_began_ = absl::Now();
  has_events_ = false;
  Http2ClientRequest request{.target =
                                 absl::StrCat(subject_.path, "watch=true&allowWatchBookmarks=true",
                                              "&resourceVersion=", resource_version_)};
  request.on_status = [this, run = run_](int status) {
    if (run != run_) return;
    watching_ = status == 200;
    if (!watching_ && status != 429) must_list_ = true;
    if (!watching_) return;
    failures_ = 0;
    tally_.Set("last_watch_opened_unix_ms", absl::ToUnixMillis(absl::Now()));
    if (on_watching_) std::exchange(on_watching_, nullptr)();
  };
  request.on_data = [this, run = run_](std::string_view chunk) {
    if (run == run_ && watching_) OnChunk(chunk);
  };
  request.on_end = [this, run = run_](const absl::Status&) {
    if (run == run_) OnWatchEnd();
  };
  stream_ = client_.Stream(std::move(request));
}

// Each event follows its length in four big-endian bytes.
void Reflector::OnChunk(std::string_view chunk) {
  unread_ += chunk;
  std::string_view rest = unread_;
  while (rest.size() >= 4) {
    size_t length = 0;
    for (const char byte : rest.substr(0, 4)) length = length << 8 | static_cast<uint8_t>(byte);
    PINTLE_CHECK(length <= kMaxEventBytes, "a watch event is too large");
    if (rest.size() < 4 + length) break;
    OnEvent(rest.substr(4, length));
    rest.remove_prefix(4 + length);
  }
  unread_.erase(0, unread_.size() - rest.size());
}

void Reflector::OnEvent(std::string_view event) {
  const std::string_view type = Submessage(event, 1);
  if (type == "ERROR") {
    must_list_ = true;
    watching_ = false;
    return;
  }
  has_events_ = true;
  const std::string_view object = Unwrap(Submessage(Submessage(event, 2), 1));
  const int64_t version = ResourceVersionOf(object);
  if (type != "BOOKMARK") {
    tally_.Add("events");
    const std::string& node = subject_.node;
    // A member writes the slices of the Service "kubernetes" in one revision.
    const std::pair identity(version, std::hash<std::string_view>()(UidOf(object)));
    const auto previous = std::exchange(last_event_, identity);
    const bool is_new =
        version > resource_version_ || (version == previous.first && identity != previous);
    if (!is_new || (!node.empty() && NodeNameOf(object) != node)) {
      return tally_.Add("wrong_events");
    }
    seen_.push_back(version);
  }
  resource_version_ = std::max(resource_version_, version);
}

void Reflector::OnWatchEnd() {
  stream_ = 0;
  if (watching_ && !has_events_ && absl::Now() - watch_began_ < absl::Seconds(1)) must_list_ = true;
  if (must_list_) tally_.Add("relists");
  if (!std::exchange(watching_, false) || must_list_) return RetryLater();
  tally_.Add("broken_watches");
  Watch();
}

void Reflector::RetryLater() {
  const size_t chance = std::hash<std::string>()(absl::StrCat(subject_.path, failures_,
                                                              absl::ToUnixNanos(watch_began_))) %
                        1000;
  const absl::Duration least =
      std::min(absl::Milliseconds(800) * (1 << std::min(failures_++, 6)), absl::Seconds(30));
  retry_ = executor_.After(least + least * static_cast<double>(chance) / 1000,
                           [this] { must_list_ ? List("", absl::Now()) : Watch(); });
}

int64_t Reflector::CountMissing() {
  std::erase_if(expected_, [this](int64_t version) {
    return std::ranges::binary_search(seen_, version) ||
           std::ranges::any_of(listed_, [version](const auto& range) {
             return range.first < version && version <= range.second;
           });
  });
  return static_cast<int64_t>(expected_.size());
}

void Reflector::ForgetEvents() {
  expected_.clear();
  seen_.clear();
  listed_.clear();
}

}  // namespace pintle::bench
