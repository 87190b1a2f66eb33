#include "server/etcd/kubernetes/shrink_monitor.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "server/replica/space_report.h"

namespace pintle::server::etcd {
namespace {

constexpr absl::Duration kMeasurementPause = absl::Milliseconds(100);
constexpr int64_t kVersionsPerSlice = 20'000;  // about a millisecond
constexpr size_t kMaxRememberedBlocks = 1000;

}  // namespace

void ShrinkMonitor::Tick(absl::Time now) {
  if (now < next_step_) return;
  next_step_ = now + kMeasurementPause;
  if (store_.size_bytes() < replica::PercentOf(quota_, replica::kNearlyFullPercent) ||
      end_bytes_.size() > kMaxRememberedBlocks)
    end_bytes_.clear();
  const std::shared_ptr<const replica::SpaceRecord::State> recorded = record_.Get();
  for (const auto& block : recorded->blocks()) {
    if (block.end_bytes() > 0) end_bytes_[block.prefix()] = block.end_bytes();
  }
  bool has_stepped = false;
  if (!recorded->blocks().empty()) {
    record_.Update([&](replica::SpaceRecord::State& state) {
      has_stepped = !state.blocks().empty();
      if (has_stepped) Step(state);
    });
  }
  if (!has_stepped) measurement_.reset();  // its view would keep the index's old nodes in memory
}

void ShrinkMonitor::Step(replica::SpaceRecord::State& state) {
  auto& blocks = *state.mutable_blocks();
  if (!measurement_) {
    next_block_ = (next_block_ + 1) % blocks.size();
    const auto& block = blocks[next_block_];
    measurement_ = Measurement{store_.view(), store_.size_bytes(), block, block.prefix()};
  }
  if (!measurement_->AddSlice()) return;
  const Measurement measured = *std::exchange(measurement_, std::nullopt);
  const auto block = std::find_if(blocks.begin(), blocks.end(), [&](const auto& each) {
    return each.prefix() == measured.block.prefix() && each.revision() == measured.block.revision();
  });
  if (block == blocks.end()) return;
  if (block->end_bytes() == 0) block->set_end_bytes(EndBytesOf(measured));
  if (measured.bytes > block->end_bytes()) return;
  base::LogInfo("{} have shrunk, and may grow again", block->name());
  blocks.erase(block);
}

bool ShrinkMonitor::Measurement::AddSlice() {
  int64_t versions = 0;
  view->VisitSizes(std::exchange(next_key, {}), 0, [&](const kv::KeySize& size) {
    if (!size.key.starts_with(block.prefix())) return false;
    if (versions >= kVersionsPerSlice) {
      next_key = size.key;
      return false;
    }
    versions += size.versions;
    bytes += size.live_bytes + size.history_bytes;
    return true;
  });
  return next_key.empty();
}

int64_t ShrinkMonitor::EndBytesOf(const Measurement& first) const {
  // A compaction may have shrunk the kind between the block and its first measurement.
  const int64_t freed = std::max<int64_t>(first.block.store_bytes() - first.store_bytes, 0);
  const int64_t half = first.block.growth_bytes() / 2;
  const int64_t bytes = std::max({first.bytes + freed - half, half, int64_t{1}});
  // A writer that keeps a part of what it adds must not gain that part with every block.
  const auto earlier = end_bytes_.find(first.block.prefix());
  return earlier == end_bytes_.end() ? bytes : std::min(bytes, earlier->second);
}

}  // namespace pintle::server::etcd
