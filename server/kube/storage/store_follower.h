// StoreFollower: keeps what is made of some keys of the store in step with them.
//
// There is no thread for it. A subscription says that something has changed, and whoever needs the
// newest takes the changes in first: a load when there are none. Where a value cannot be decrypted
// everything is loaded again every second: the keys may be there by then. While a KMS plugin
// owes one, or a value is damaged, each use reads that value again, and notes it as a need
// (meta/needs.h). Threads: has_news() from any; the rest one at a time, which its owner sees
// to, and the listener's functions within it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "kv/types.h"
#include "server/kube/meta/needs.h"
#include "server/kube/storage/store.h"
#include "watch/hub.h"

namespace pintle::server::kube {

class StoreFollower {
 public:
  struct Listener {
    std::function<void()> forget;  // everything: it is told anew
    std::function<void(const kv::KeyValueView& pair)> put;
    std::function<void(std::string_view key)> remove;
  };

  // `store` outlives this.
  StoreFollower(Store& store, kv::KeyRange range, Listener listener);

  // False: all that this member has applied has been told.
  bool has_news() const {
    return has_news_.load(std::memory_order_acquire) || has_gap_ || WantsSealed();
  }
  // False: the store could not be read, and the listener may have missed changes.
  bool CatchUp();
  // As of the last CatchUp, which has noted it: because of damage or a KMS plugin.
  const Gap& gap() const { return gap_; }
  // Also true if no configured key decrypts a value, which CatchUp does not note.
  bool has_sealed() const { return sealed_at_.load(std::memory_order_relaxed) != 0; }

 private:
  bool Load();
  bool TellAll(const StoreView& view);
  bool TakeEvents();  // false: the subscription has ended
  void Put(const kv::KeyValueView& pair);
  bool WantsSealed() const;
  bool HasGapChanged();

  Store& store_;
  const kv::KeyRange range_;
  const Listener listener_;
  std::atomic<bool> has_news_ = true;
  std::atomic<int64_t> sealed_at_ = 0;  // when a value was told that is still encrypted; 0: none is
  std::atomic<bool> has_gap_ = false;
  Gap gap_;
  std::string key_of_missing_;  // the value that `gap_` is about
  std::unique_ptr<watch::Subscription> subscription_;
};

}  // namespace pintle::server::kube
