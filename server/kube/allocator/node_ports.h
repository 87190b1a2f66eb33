// NodePorts: the node ports that are taken, in /registry/ranges/servicenodeports. The stored range
// only grows: it covers the configured one and whatever other members have stored. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "server/kube/allocator/range_allocation.h"

namespace pintle::server::kube {

struct PortRange {
  int64_t first = 30000;
  int64_t last = 32767;

  static std::optional<PortRange> Parse(std::string_view text);  // "30000-32767", "30000+2767"
  std::string ToString() const;
  bool Contains(int64_t port) const { return port >= first && port <= last; }
};

// Those of its ports, and its health check port.
std::set<int64_t> HeldNodePorts(const Json& service);

class NodePorts {
 public:
  // A corrupt bitmap counts as empty.
  static Result<NodePorts> Load(const StoreView& view, PortRange configured);

  bool was_corrupt() const { return was_corrupt_; }
  const PortRange& covered() const { return covered_; }
  bool IsTaken(int64_t port) const;
  void Mark(int64_t port, bool taken);  // ignores a port that is not covered
  std::optional<int64_t> TakeAny();     // of the configured range
  void AddTo(StoreTxn& txn) const { stored_.AddTo(txn); }

 private:
  NodePorts(RangeAllocation stored, PortRange configured)
      : stored_(std::move(stored)), configured_(configured), covered_(configured) {}

  RangeAllocation stored_;
  PortRange configured_, covered_;
  bool was_corrupt_ = false;
};

}  // namespace pintle::server::kube
