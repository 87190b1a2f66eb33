#include "server/page/key_sizes.h"

#include <algorithm>
#include <functional>
#include <map>
#include <mutex>
#include <utility>

#include "absl/time/time.h"
#include "base/monotonic_clock.h"

namespace pintle::server::page {
namespace {

constexpr absl::Duration kLeastPause = absl::Seconds(5);
constexpr int kPauseForWork = 50;  // times as long as it took

// "/shop/" of "/shop/carts/"; empty: there is none above it.
std::string_view FolderOf(std::string_view beginning) {
  const size_t second = beginning.starts_with('/') ? beginning.find('/', 1) : beginning.npos;
  return second == beginning.npos || second + 1 == beginning.size()
             ? std::string_view()
             : beginning.substr(0, second + 1);
}

}  // namespace

std::string_view SharedBeginning(std::string_view key) {
  const size_t first = key.find('/', key.starts_with('/') ? 1 : 0);
  if (first == std::string_view::npos) {
    const size_t digit = key.find_first_of("0123456789");
    return key.substr(0, digit == 0 ? 1 : digit);
  }
  if (!key.starts_with('/')) return key.substr(0, first + 1);
  const size_t second = key.find('/', first + 1);
  return key.substr(0, second == std::string_view::npos ? first + 1 : second + 1);
}

struct KeySizes::Count : std::enable_shared_from_this<Count> {
  explicit Count(replica::LocalMember& own_member) : member(own_member) {}

  void Step();
  void Add(std::string_view key, int64_t bytes, bool live);
  Prefix& At(std::string_view beginning);
  void Merge(std::string_view folder);
  void Finish();

  replica::LocalMember& member;
  // Of the count under way; the background thread's.
  std::map<std::string, Prefix, std::less<>> prefixes;
  std::map<std::string, size_t, std::less<>> in_folders;  // how many prefixes; more: merged
  std::string next;
  absl::Duration took;

  std::mutex mutex;  // guards the rest
  std::shared_ptr<const Sizes> newest;
  bool counting = false;
  absl::Time not_before = absl::InfinitePast();
};

KeySizes::Prefix& KeySizes::Count::At(std::string_view beginning) {
  const auto found = prefixes.find(beginning);
  if (found != prefixes.end()) return found->second;
  const std::string name(prefixes.size() < kMostPrefixes ? beginning : "");
  return prefixes.try_emplace(name, Prefix{.text = name}).first->second;
}

void KeySizes::Count::Merge(std::string_view folder) {
  Prefix all{.text = std::string(folder)};
  auto each = prefixes.lower_bound(folder);
  while (each != prefixes.end() && each->first.starts_with(folder)) {
    all.keys += each->second.keys;
    all.bytes += each->second.bytes;
    each = prefixes.erase(each);
  }
  prefixes[all.text] = all;
}

void KeySizes::Count::Add(std::string_view key, int64_t bytes, bool live) {
  std::string_view beginning = SharedBeginning(key);
  const std::string_view folder = FolderOf(beginning);
  if (!folder.empty() && !prefixes.contains(beginning)) {
    auto known = in_folders.find(folder);
    if (known == in_folders.end()) known = in_folders.try_emplace(std::string(folder), 0).first;
    if (known->second == kMostInFolder) Merge(folder);
    if (known->second >= kMostInFolder) beginning = folder;
    ++known->second;
  }
  Prefix& prefix = At(beginning);
  prefix.keys += live ? 1 : 0;
  prefix.bytes += bytes;
}

void KeySizes::Count::Step() {
  const absl::Time begun = base::MonotonicNow();
  int left = kKeysAtATime;
  bool more = false;
  if (member.store_usable()) {
    member.view()->VisitSizes(next, [&](std::string_view key, int64_t bytes, bool live) {
      more = left-- == 0;
      if (more) {
        next = key;
      } else {
        Add(key, bytes, live);
      }
      return !more;
    });
  }
  took += base::MonotonicNow() - begun;
  if (!more) return Finish();
  member.RunInBackground([self = shared_from_this()] { self->Step(); });
}

void KeySizes::Count::Finish() {
  auto sizes = std::make_shared<Sizes>();
  for (auto& entry : prefixes) sizes->push_back(std::move(entry.second));
  std::ranges::sort(*sizes, std::ranges::greater(), &Prefix::bytes);
  prefixes.clear();
  in_folders.clear();
  next.clear();
  const std::lock_guard lock(mutex);
  newest = std::move(sizes);
  counting = false;
  not_before = base::MonotonicNow() + std::max(kLeastPause, kPauseForWork * took);
  took = absl::ZeroDuration();
}

KeySizes::KeySizes(replica::LocalMember& member) : count_(std::make_shared<Count>(member)) {}

std::shared_ptr<const KeySizes::Sizes> KeySizes::Read() {
  const std::lock_guard lock(count_->mutex);
  if (!count_->counting && base::MonotonicNow() >= count_->not_before) {
    // Overdue by this much, the last count is from before the last browser left.
    if (base::MonotonicNow() - count_->not_before > kLeastPause) count_->newest = nullptr;
    count_->counting = true;
    count_->member.RunInBackground([count = count_] { count->Step(); });
  }
  return count_->newest;
}

}  // namespace pintle::server::page
