#include "server/kube/admission/large_rules.h"

#include <utility>

#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kLargeRulesBytes = size_t{32} << 10;

}  // namespace

LargeRules::LargeRules(Store& store, std::string_view group, std::string_view plural)
    : range_(CollectionRange(*FindResource(group, "v1", plural), "")),
      follower_(store, range_,
                {.forget =
                     [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
                       by_key_.clear();
                       by_namespace_.clear();
                       large_namespaces_ = 0;
                     },
                 .put = [this](const kv::KeyValueView& pair) ABSL_EXCLUSIVE_LOCKS_REQUIRED(
                            mutex_) { SetSize(pair.key, pair.value.size()); },
                 .remove = [this](std::string_view key)
                               ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { SetSize(key, 0); }}) {}

void LargeRules::SetSize(std::string_view key, size_t bytes) {
  const std::string_view path = key.substr(range_.key.size());
  const auto total = by_namespace_.try_emplace(std::string(path.substr(0, path.find('/')))).first;
  const auto own = by_key_.try_emplace(std::string(key)).first;
  const bool was_large = total->second >= kLargeRulesBytes;
  total->second += bytes - std::exchange(own->second, bytes);
  if (was_large != (total->second >= kLargeRulesBytes)) large_namespaces_ += was_large ? -1 : 1;
  if (bytes == 0) by_key_.erase(own);
  if (total->second == 0) by_namespace_.erase(total);
}

bool LargeRules::AreIn(const std::string& name_space) {
  if (large_namespaces_ == 0 && !follower_.has_news()) return false;
  const base::MutexLock lock(mutex_);
  follower_.CatchUp();
  const auto found = by_namespace_.find(name_space);
  return found != by_namespace_.end() && found->second >= kLargeRulesBytes;
}

}  // namespace pintle::server::kube
