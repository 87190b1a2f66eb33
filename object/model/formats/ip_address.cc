#include "object/model/formats/ip_address.h"

#include <arpa/inet.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "object/text.h"

namespace pintle::model {

std::optional<IpAddress> IpAddress::Parse(std::string_view text) {
  if (text.size() >= INET6_ADDRSTRLEN || text.find('\0') != std::string_view::npos)
    return std::nullopt;
  IpAddress address{.is_v6 = text.find(':') != std::string_view::npos};
  const int family = address.is_v6 ? AF_INET6 : AF_INET;
  if (inet_pton(family, std::string(text).c_str(), address.bytes.data()) != 1) return std::nullopt;
  return address;
}

std::string IpAddress::ToString() const {
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(is_v6 ? AF_INET6 : AF_INET, bytes.data(), text, sizeof text);
  // glibc prints the deprecated IPv4-compatible range with dots.
  if (is_v6 && !is_v4_mapped() && object::Contains(text, "."))
    return absl::StrCat("::", absl::Hex(bytes[12] << 8 | bytes[13]), ":",
                        absl::Hex(bytes[14] << 8 | bytes[15]));
  return text;
}

bool IpAddress::is_v4_mapped() const {
  const IpAddress first{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, true};
  return IpPrefix{first, 96}.Contains(*this);
}

bool IpAddress::is_unspecified() const { return *this == IpAddress{.is_v6 = is_v6}; }

bool IpAddress::is_loopback() const {
  if (!is_v6) return bytes[0] == 127;
  IpAddress loopback{.is_v6 = true};
  loopback.bytes.back() = 1;
  return *this == loopback;
}

bool IpAddress::is_link_local_unicast() const {
  return is_v6 ? bytes[0] == 0xfe && (bytes[1] & 0xc0) == 0x80 : bytes[0] == 169 && bytes[1] == 254;
}

bool IpAddress::is_link_local_multicast() const {
  return is_v6 ? bytes[0] == 0xff && (bytes[1] & 0x0f) == 2
               : bytes[0] == 224 && bytes[1] == 0 && bytes[2] == 0;
}

bool IpAddress::is_global_unicast() const {
  const bool is_multicast = is_v6 ? bytes[0] == 0xff : (bytes[0] & 0xf0) == 0xe0;
  const bool is_broadcast = *this == IpAddress{{255, 255, 255, 255}};
  return !is_unspecified() && !is_loopback() && !is_link_local_unicast() && !is_multicast &&
         !is_broadcast;
}

std::optional<IpPrefix> IpPrefix::Parse(std::string_view text) {
  const size_t slash = text.rfind('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const std::optional<IpAddress> address = IpAddress::Parse(text.substr(0, slash));
  const std::string_view digits = text.substr(slash + 1);
  int64_t length = 0;
  if (!address || !ParseInteger(digits, length) || StrCat(length) != digits || length < 0 ||
      length > address->bits())
    return std::nullopt;
  return IpPrefix{*address, static_cast<int>(length)};
}

std::string IpPrefix::ToString() const { return StrCat(address.ToString(), "/", length); }

IpPrefix IpPrefix::Masked() const {
  IpPrefix masked = *this;
  int left = length;
  for (uint8_t& byte : masked.address.bytes) {
    byte &= static_cast<uint8_t>(0xff00 >> std::clamp(left, 0, 8));
    left -= 8;
  }
  return masked;
}

bool IpPrefix::Contains(const IpAddress& other) const {
  return Masked() == IpPrefix{other, length}.Masked();
}

}  // namespace pintle::model
