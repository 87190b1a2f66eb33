// RecentMap: a map that forgets what was not used for longest. It keeps at least the last
// kGeneration entries, and at most twice as many. A pointer lasts until the next call.
#pragma once

#include <cstddef>
#include <string>
#include <unordered_map>
#include <utility>

namespace pintle::server::undo {

template <typename Value>
class RecentMap {
 public:
  static constexpr size_t kGeneration = 50'000;

  Value* Find(const std::string& key) {
    if (const auto found = young_.find(key); found != young_.end()) return &found->second;
    auto node = old_.extract(key);
    return node ? Put(key, std::move(node.mapped())) : nullptr;
  }
  Value* Put(const std::string& key, Value value) {
    if (young_.size() >= kGeneration) old_ = std::exchange(young_, {});
    return &young_.insert_or_assign(key, std::move(value)).first->second;
  }
  void Erase(const std::string& key) {
    young_.erase(key);
    old_.erase(key);
  }

 private:
  std::unordered_map<std::string, Value> young_;
  std::unordered_map<std::string, Value> old_;
};

}  // namespace pintle::server::undo
