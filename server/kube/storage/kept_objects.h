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

  // `member` outlives this.
  KeptObjects(replica::LocalMember& member, const char* group, const char* plural, Make make)
      : follower_(member, CollectionRange(*FindResource(group, "v1", plural), ""),
                  {.forget =
                       [this] {
                         all_.clear();
                         changed_ = true;
                       },
                   .put =
                       [this, make](const kv::KeyValueView& pair) {
                         all_.insert_or_assign(std::string(pair.key),
                                               make(ParseStored(pair.value)));
                         changed_ = true;
                       },
                   .remove =
                       [this](std::string_view key) {
                         const auto found = all_.find(key);
                         if (found != all_.end()) all_.erase(found);
                         changed_ = true;
                       }}) {}

  // False: nothing has changed since the last call.
  bool CatchUp() {
    follower_.CatchUp();
    return std::exchange(changed_, false);
  }
  const All& all() const { return all_; }

 private:
  All all_;
  bool changed_ = false;
  StoreFollower follower_;
};

}  // namespace pintle::server::kube
