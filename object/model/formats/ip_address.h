// IP addresses and CIDR prefixes, as Go's net/netip reads and prints them. Values; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace pintle::model {

struct IpAddress {
  std::array<uint8_t, 16> bytes{};  // IPv4 uses the first four
  bool is_v6 = false;

  // Rejects zones and leading zeros.
  static std::optional<IpAddress> Parse(std::string_view text);
  std::string ToString() const;  // RFC 5952

  int bits() const { return is_v6 ? 128 : 32; }
  bool is_v4_mapped() const;
  bool is_unspecified() const;
  bool is_loopback() const;
  bool is_link_local_unicast() const;
  bool is_link_local_multicast() const;
  bool is_global_unicast() const;
  bool operator==(const IpAddress&) const = default;
};

struct IpPrefix {
  IpAddress address;  // may have bits set beyond the prefix
  int length = 0;

  static std::optional<IpPrefix> Parse(std::string_view text);
  std::string ToString() const;

  IpPrefix Masked() const;
  bool Contains(const IpAddress& other) const;
  bool operator==(const IpPrefix&) const = default;
};

}  // namespace pintle::model
