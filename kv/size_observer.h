// SizeObserver: follows the bytes that each key takes, with its history, as the quota counts them.
//
// A compaction frees bytes at each member's own pace, so what an observer knows must never decide
// the outcome of a command. Thread: apply.
#pragma once

#include <cstdint>
#include <string_view>

#include "kv/read_view.h"

namespace pintle::kv {

class SizeObserver {
 public:
  virtual ~SizeObserver() = default;

  // The store has this content now, and earlier calls no longer count.
  virtual void Loaded(const ReadView& view) = 0;
  // A write has added a version, or a compaction has removed one, in which case `bytes` is
  // negative.
  virtual void Resized(std::string_view key, int64_t bytes) = 0;
};

}  // namespace pintle::kv
