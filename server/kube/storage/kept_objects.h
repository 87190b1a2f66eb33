// KeptObjects: what is made of the objects of one kind, by their keys, in step with the store.
//
// Threads: one at a time, which its owner sees to (store_follower.h).
#pragma once

#include <map>
#include <string>
#include <utility>

#include "server/kube/storage/store_follower.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

template <typename Made>
class KeptObjects {
 public:
  using Make = Made (*)(const Json& object);
  using All = std::map<std::string, Made, std::less<>>;

  // `store` outlives this.
  KeptObjects(Store& store, std::string_view group, const char* plural, Make make)
      : follower_(store, CollectionRange(*FindResource(group, "v1", plural), ""),
                  {.forget =
                       [this] {
                         all_.clear();
                         unreadable_.clear();
                         changed_ = true;
                       },
                   .put =
                       [this, make](const kv::KeyValueView& pair) {
                         Remove(pair.key);
                         if (const Json object = ParseStored(pair.value); object.is_object()) {
                           all_.emplace(pair.key, make(object));
                         } else {
                           unreadable_.emplace(pair.key, IsSealed(pair.value)
                                                             ? "it cannot be decrypted"
                                                             : "it cannot be decoded");
                         }
                       },
                   .remove = [this](std::string_view key) { Remove(key); }}) {}

  // False: nothing has changed since the last call.
  bool CatchUp() {
    current_ = follower_.CatchUp();
    return std::exchange(changed_, false);
  }
  const All& all() const { return all_; }
  // An error if all() may lack an object, as of the last CatchUp.
  Result<Done> CheckComplete() const {
    if (!current_) return UnreadableGuard("its configuration", "the store is not readable");
    if (unreadable_.empty()) return Done{};
    return UnreadableGuard(unreadable_.begin()->first, unreadable_.begin()->second);
  }

 private:
  void Remove(std::string_view key) {
    if (const auto found = all_.find(key); found != all_.end()) all_.erase(found);
    unreadable_.erase(std::string(key));
    changed_ = true;
  }

  All all_;
  std::map<std::string, std::string_view> unreadable_;  // the reason, by key
  bool current_ = false;
  bool changed_ = false;
  StoreFollower follower_;
};

}  // namespace pintle::server::kube
