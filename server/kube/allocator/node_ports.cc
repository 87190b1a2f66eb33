#include "server/kube/allocator/node_ports.h"

#include <algorithm>

#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::kube {

std::optional<PortRange> PortRange::Parse(std::string_view text) {
  const size_t sign = text.find_first_of("-+");
  PortRange range;
  if (!ParseInteger(text.substr(0, sign), range.first)) return std::nullopt;
  range.last = range.first;
  if (sign != std::string_view::npos && !ParseInteger(text.substr(sign + 1), range.last))
    return std::nullopt;
  if (range.first > UINT16_MAX || range.last > UINT16_MAX) return std::nullopt;
  if (sign != std::string_view::npos && text[sign] == '+') range.last += range.first;
  if (range.first < 0 || range.first > range.last || range.last > UINT16_MAX) return std::nullopt;
  return range;
}

std::string PortRange::ToString() const { return StrCat(first, "-", last); }

std::set<int64_t> HeldNodePorts(const Json& service) {
  std::set<int64_t> ports = {IntAt(service, {"spec", "healthCheckNodePort"})};
  for (const Json& port : At(service, {"spec", "ports"})) ports.insert(IntAt(port, {"nodePort"}));
  ports.erase(0);
  return ports;
}

Result<NodePorts> NodePorts::Load(const StoreView& view, PortRange configured) {
  KUBE_ASSIGN_OR_RETURN(RangeAllocation stored,
                        RangeAllocation::Load(view, "/registry/ranges/servicenodeports"));
  const std::optional<PortRange> before = PortRange::Parse(stored.range);
  NodePorts ports(std::move(stored), configured);
  RangeAllocation& own = ports.stored_;
  ports.was_corrupt_ = !before && own.mod_revision != 0;
  if (before) {
    ports.covered_ = {std::min(before->first, configured.first),
                      std::max(before->last, configured.last)};
  }
  if (own.range == ports.covered_.ToString()) return ports;
  own.range = ports.covered_.ToString();
  own.changed = own.mod_revision != 0;
  const Bitmap old_bits = std::exchange(own.bits, {});
  if (!before) return ports;
  for (int64_t port = before->first; port <= before->last; ++port) {
    if (old_bits.Test(static_cast<uint64_t>(port - before->first))) ports.Mark(port, true);
  }
  return ports;
}

bool NodePorts::IsTaken(int64_t port) const {
  return covered_.Contains(port) && stored_.bits.Test(static_cast<uint64_t>(port - covered_.first));
}

void NodePorts::Mark(int64_t port, bool taken) {
  if (covered_.Contains(port)) stored_.Mark(static_cast<uint64_t>(port - covered_.first), taken);
}

std::optional<int64_t> NodePorts::TakeAny() {
  const auto size = static_cast<uint64_t>(configured_.last - configured_.first + 1);
  const auto port_at = [this](uint64_t offset) {
    return configured_.first + static_cast<int64_t>(offset);
  };
  const std::optional<uint64_t> offset =
      PickOffset(size, size <= 16 ? 0 : std::clamp<uint64_t>(size / 32, 16, 128),
                 [&](uint64_t each) { return port_at(each) != 0 && !IsTaken(port_at(each)); });
  if (!offset) return std::nullopt;
  Mark(port_at(*offset), true);
  return port_at(*offset);
}

}  // namespace pintle::server::kube
