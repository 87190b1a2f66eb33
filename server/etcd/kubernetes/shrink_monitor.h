// ShrinkMonitor: ends a block once the blocked kind has shrunk, however full the store remains
// (docs/decisions/0045-full-store.md).
//
// The member that decides measures one block after the other in the key index, a slice for each
// tick. Thread: the main loop.
#pragma once

#include <map>
#include <optional>

#include "server/replica/space/space_record.h"

namespace pintle::server::etcd {

class ShrinkMonitor {
 public:
  ShrinkMonitor(int64_t quota_bytes, const kv::Store& store, replica::SpaceRecord& record)
      : quota_(quota_bytes), store_(store), record_(record) {}

  void Tick(absl::Time now);

 private:
  struct Measurement {
    std::shared_ptr<const kv::ReadView> view;
    int64_t store_bytes = 0;  // at that view
    replica::SpaceRecord::State::Block block;
    std::string next_key;
    int64_t bytes = 0;

    // True: it is complete.
    bool AddSlice();
  };

  void Step(replica::SpaceRecord::State& state);
  int64_t EndBytesOf(const Measurement& first) const;

  const int64_t quota_;
  const kv::Store& store_;
  replica::SpaceRecord& record_;
  absl::Time next_step_ = absl::InfinitePast();
  std::optional<Measurement> measurement_;
  int next_block_ = 0;
  // By prefix, of the blocks since the store last had space.
  std::map<std::string, int64_t> end_bytes_;
};

}  // namespace pintle::server::etcd
