#include "bench/kubelets/reflector.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/check.h"
#include "bench/kubelets/objects.h"
#include "bench/load/messages.h"

namespace pintle::bench {

Reflector::Reflector(net::Executor& executor, ApiClient& client, Tally& tally, std::string node)
    : executor_(executor),
      client_(client),
      tally_(tally),
      node_(std::move(node)),
      path_(node_.empty() ? "/api/v1/pods?"
                          : "/api/v1/pods?fieldSelector=spec.nodeName%3D" + node_ + "&") {}

void Reflector::Start(absl::AnyInvocable<void()> on_watching) {
  started_ = true;
  on_watching_ = std::move(on_watching);
  List("", absl::Now());
}

void Reflector::List(const std::string& continue_token, absl::Time began) {
  std::string target = path_ + "limit=500";
  if (!continue_token.empty()) {
    target += "&continue=" + continue_token;
  } else if (resource_version_ == 0) {  // a relist asks for the newest state
    target += "&resourceVersion=0";
  }
  client_.Call("GET", std::move(target), "",
               [this, began](const absl::StatusOr<std::string_view>& list) {
                 const ListPage page = ReadListPage(list.value_or(""));
                 tally_.Add(node_.empty() ? "informer_pods" : "node_pods", page.items);
                 if (!page.continue_token.empty()) {
                   return List(std::string(page.continue_token), began);
                 }
                 tally_.Record(node_.empty() ? "informer-list" : "kubelet-list",
                               absl::Now() - began, list.status());
                 if (!list.ok()) return RetryLater();
                 listed_.emplace_back(resource_version_, page.resource_version);
                 resource_version_ = page.resource_version;
                 must_list_ = false;
                 Watch();
               });
}

void Reflector::Watch() {
  unread_.clear();
  net::Http2ClientRequest request{.target =
                                      absl::StrCat(path_, "watch=true&allowWatchBookmarks=true",
                                                   "&resourceVersion=", resource_version_)};
  request.on_status = [this](int status) {
    watching_ = status == 200;
    if (status == 410) must_list_ = true;
    if (!watching_) return;
    failures_ = 0;
    tally_.Set("last_watch_opened_unix_ms", absl::ToUnixMillis(absl::Now()));
    if (on_watching_) std::exchange(on_watching_, nullptr)();
  };
  request.on_data = [this](std::string_view chunk) {
    if (watching_) OnChunk(chunk);
  };
  request.on_end = [this](const absl::Status&) { OnWatchEnd(); };
  client_.Stream(std::move(request));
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
  const std::string_view pod = Unwrap(Submessage(Submessage(event, 2), 1));
  const int64_t version = ResourceVersionOf(pod);
  if (type != "BOOKMARK") {
    tally_.Add("events");
    if (version <= resource_version_ || (!node_.empty() && NodeNameOf(pod) != node_)) {
      return tally_.Add("wrong_events");
    }
    seen_.push_back(version);
  }
  resource_version_ = std::max(resource_version_, version);
}

void Reflector::OnWatchEnd() {
  if (must_list_) tally_.Add("relists");
  if (!std::exchange(watching_, false)) return RetryLater();
  tally_.Add("broken_watches");
  Watch();
}

void Reflector::RetryLater() {
  const size_t chance = std::hash<std::string>()(absl::StrCat(node_, failures_)) % 1000;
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
