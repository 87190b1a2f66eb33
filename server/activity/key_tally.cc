#include "server/activity/key_tally.h"

#include <algorithm>
#include <utility>

#include "object/storage_key.h"
#include "server/activity/printable.h"

namespace pintle::server::activity {
namespace {

// "/shop/" of "/shop/carts/"; empty: there is none above it.
std::string_view FolderOf(std::string_view beginning) {
  const size_t second = beginning.starts_with('/') ? beginning.find('/', 1) : beginning.npos;
  return second == beginning.npos || second + 1 == beginning.size()
             ? std::string_view()
             : beginning.substr(0, second + 1);
}

template <typename Measure>
void KeepIfGreat(std::vector<Tally>& rows, std::string_view name, const Tally& key,
                 Measure measure) {
  const int64_t value = std::invoke(measure, key);
  const bool is_full = rows.size() == KeyTally::kRows;
  if (value <= (is_full ? std::invoke(measure, rows.back()) : 0)) return;
  if (is_full) rows.pop_back();
  rows.insert(std::ranges::upper_bound(rows, value, std::greater(), measure), key)->name = name;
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

void Tally::Add(const Tally& more) {
  keys += more.keys;
  versions += more.versions;
  live_bytes += more.live_bytes;
  history_bytes += more.history_bytes;
  writes += more.writes;
  written_bytes += more.written_bytes;
}

void KeyTally::Groups::Add(std::string_view name, const Tally& key) {
  if (last_ == nullptr || name != last_name_) {
    auto found = groups_.find(name);
    if (found == groups_.end()) {
      if (groups_.size() >= kMaxGroups) DropSmallerHalf();
      found = groups_.emplace(name, Group{.missing_bytes = most_dropped_bytes_}).first;
    }
    last_name_ = found->first;
    last_ = &found->second;
  }
  last_->tally.Add(key);
}

void KeyTally::Groups::DropSmallerHalf() {
  std::vector<std::pair<int64_t, std::string_view>> sizes;
  sizes.reserve(groups_.size());
  for (const auto& [name, group] : groups_)
    sizes.emplace_back(group.tally.bytes() + group.missing_bytes, name);
  const auto half = sizes.begin() + static_cast<ptrdiff_t>(sizes.size() / 2);
  std::ranges::nth_element(sizes, half);
  for (auto each = sizes.begin(); each != half; ++each) {
    const auto group = groups_.find(each->second);
    most_dropped_bytes_ = std::max(most_dropped_bytes_, each->first);
    dropped_.Add(group->second.tally);
    groups_.erase(group);
  }
}

void KeyTally::Groups::Merge(std::string_view folder) {
  Group all{.missing_bytes = dropped_.bytes()};
  auto each = groups_.lower_bound(folder);
  for (; each != groups_.end() && each->first.starts_with(folder); each = groups_.erase(each))
    all.tally.Add(each->second.tally);
  groups_.emplace(folder, all);
  last_name_ = {};
  last_ = nullptr;
}

std::vector<Tally> KeyTally::Groups::Largest(bool with_dropped) && {
  std::vector<Tally> rows;
  for (auto& [name, group] : groups_) {
    group.tally.is_estimate = group.missing_bytes > group.tally.bytes() / 100;
    KeepIfGreat(rows, name, group.tally, &Tally::bytes);
  }
  if (with_dropped) KeepIfGreat(rows, "", dropped_, &Tally::bytes);
  return rows;
}

KeyTally::KeyTally(std::vector<std::string> roots) : roots_(std::move(roots)) {
  roots_.emplace_back(kDefaultKeyRoot);
  std::ranges::sort(roots_);
}

std::string_view KeyTally::PrefixFor(std::string_view key) {
  const std::string_view beginning = SharedBeginning(key), folder = FolderOf(beginning);
  if (folder.empty() || folder == kDefaultKeyRoot) return beginning;
  if (folder != folder_) {
    folder_ = folder;
    in_folder_ = 0;
  }
  if (in_folder_ <= kMaxInFolder && !prefixes_.Has(beginning) && in_folder_++ == kMaxInFolder)
    prefixes_.Merge(folder);
  return in_folder_ > kMaxInFolder ? folder : beginning;
}

void KeyTally::Add(const kv::KeySize& size) {
  const std::string_view name = size.key.substr(0, kMaxNameBytes);
  const Tally key{.keys = size.live ? 1 : 0,
                  .versions = size.versions,
                  .live_bytes = size.live_bytes,
                  .history_bytes = size.history_bytes,
                  .writes = size.writes,
                  .written_bytes = size.written_bytes};
  result_.total.Add(key);
  if (const std::optional<StorageKey> object = ParseStorageKeyAmong(roots_, name)) {
    // The custom resources of a group share one row.
    prefixes_.Add(name.substr(0, name.find('/', object->root.size()) + 1), key);
    if (!object->name_space.empty() && !IsServerRecordPath(object->resource))
      namespaces_.Add(object->name_space, key);
  } else {
    prefixes_.Add(PrefixFor(name), key);
  }
  KeepIfGreat(result_.keys, name, key, &Tally::bytes);
  KeepIfGreat(result_.written_keys, name, key, &Tally::writes);
}

KeyTally::Result KeyTally::Finish() && {
  result_.prefixes = std::move(prefixes_).Largest(/*with_dropped=*/true);
  result_.namespaces = std::move(namespaces_).Largest(/*with_dropped=*/false);
  return std::move(result_);
}

}  // namespace pintle::server::activity
