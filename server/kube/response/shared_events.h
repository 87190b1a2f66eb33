// SharedEvents: what is made of one event for one watcher, kept for all others that want the same.
//
// Purpose: a hundred informers of pods get the same bytes. Whoever comes first makes it; those who
// come at the same instant may make it twice. Which events are kept is a matter of bytes: the
// newest, as all watchers are told of an event at about the same time. Who lags finds nothing here,
// and makes its own. Owner: FaceContext. Threads: any; locks are held for a look-up only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "kv/guarded.h"
#include "kv/types.h"

namespace pintle::server::kube {

// Things of one kind, found by a name that says how they were made.
template <typename Thing>
class MadeOnce {
 public:
  using Ptr = std::shared_ptr<const Thing>;

  template <typename Make>
  Ptr Get(std::string_view name, Make make) {
    if (Ptr known = Find(name)) return known;
    auto made = std::make_shared<const Thing>(make());
    things_.With([&](auto& things) { things.emplace_back(name, made); });
    return made;
  }

 private:
  Ptr Find(std::string_view name) const {
    return things_.With([&](const auto& things) -> Ptr {
      for (const auto& [known, thing] : things) {
        if (known == name) return thing;
      }
      return nullptr;
    });
  }

  mutable kv::Guarded<std::vector<std::pair<std::string, Ptr>>> things_;
};

struct SharedEvent {
  MadeOnce<std::string> frames;
};

class SharedEvents {
 public:
  static constexpr size_t kMostBytes = size_t{4} << 20;

  // What there is of the event at `revision`; never null. `text_bytes`: how large its object is.
  std::shared_ptr<SharedEvent> Find(kv::Revision revision, size_t text_bytes);

 private:
  struct Kept {
    kv::Revision revision;
    size_t bytes;
  };
  struct State {
    absl::flat_hash_map<std::pair<int64_t, int64_t>, std::shared_ptr<SharedEvent>> events;
    std::deque<Kept> order;  // of arrival
    size_t bytes = 0;
  };

  kv::Guarded<State> state_;
};

}  // namespace pintle::server::kube
