// Kubernetes' libraries for IP addresses and CIDRs.
#include <string>

#include "object/model/cel/library/overload.h"
#include "object/model/formats/ip_address.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

struct IpValue : IpAddress {
  static constexpr std::string_view kTypeName = "net.IP";
};
struct CidrValue : IpPrefix {
  static constexpr std::string_view kTypeName = "net.CIDR";
};

const IpAddress& IpOf(const Value& value) { return value.opaque<IpValue>(); }
const IpPrefix& CidrOf(const Value& value) { return value.opaque<CidrValue>(); }

std::string ShownAddress(const Value& text) {
  return StrCat("\"", text.text().substr(0, 100), "\"");
}

Value MappedAddressError(const Value& text) {
  return Value::Error(StrCat("IPv4-mapped IPv6 address ", ShownAddress(text), " is not allowed"));
}

// Each takes a string, or what is one already.
Value ToIp(const Value& value) {
  if (value.is(Kind::kOpaque)) return value;
  const std::optional<IpAddress> address = IpAddress::Parse(value.text());
  if (!address)
    return Value::Error(
        StrCat("IP Address ", ShownAddress(value), " parse error during conversion from string"));
  return address->is_v4_mapped() ? MappedAddressError(value) : Value::Opaque(IpValue{*address});
}

Value ToCidr(const Value& value) {
  if (value.is(Kind::kOpaque)) return value;
  const std::optional<IpPrefix> prefix = IpPrefix::Parse(value.text());
  if (!prefix)
    return Value::Error(
        StrCat("network address parse error during conversion from string: ", ShownAddress(value)));
  return prefix->address.is_v4_mapped() ? MappedAddressError(value)
                                        : Value::Opaque(CidrValue{*prefix});
}

template <bool (IpAddress::*Holds)() const>
Value TestIp(const Call& call) {
  return Value::Bool((IpOf(call[0]).*Holds)());
}

Value IsCanonical(const Call& call) {
  Value ip = ToIp(call[0]);
  return ip.is_error() ? ip : Value::Bool(IpOf(ip).ToString() == call[0].text());
}

Value ContainsIp(const Call& call) {
  Value ip = ToIp(call[1]);
  return ip.is_error() ? ip : Value::Bool(CidrOf(call[0]).Contains(IpOf(ip)));
}

Value ContainsCidr(const Call& call) {
  Value inner = ToCidr(call[1]);
  if (inner.is_error()) return inner;
  const IpPrefix& outer = CidrOf(call[0]);
  return Value::Bool(outer.length <= CidrOf(inner).length && outer.Contains(CidrOf(inner).address));
}

template <uint64_t Fixed, bool Parses>
Estimate ComparesAddresses(Extents arguments) {
  return {SaturatingAdd(Fixed, Parses ? ScanCost(arguments[1].size.max) : 0)};
}

}  // namespace

Library NetworkLibrary() {
  return {
      {"ip", "(string) net.IP", [](const Call& call) { return ToIp(call[0]); }, ScansFirst},
      {"isIP", "(string) bool",
       [](const Call& call) { return Value::Bool(!ToIp(call[0]).is_error()); }, ScansFirst},
      {"ip.isCanonical", "(string) bool", IsCanonical,
       [](Extents arguments) {
         return Estimate{ScanCost(SaturatingMultiply(arguments[0].size.max, 2))};
       }},
      {"string", "(net.IP) string",
       [](const Call& call) { return call.NewString(IpOf(call[0]).ToString()); }},
      {"family", "net.IP.() int",
       [](const Call& call) { return Value::Int(IpOf(call[0]).is_v6 ? 6 : 4); }},
      {"isUnspecified", "net.IP.() bool", TestIp<&IpAddress::is_unspecified>},
      {"isLoopback", "net.IP.() bool", TestIp<&IpAddress::is_loopback>},
      {"isLinkLocalMulticast", "net.IP.() bool", TestIp<&IpAddress::is_link_local_multicast>},
      {"isLinkLocalUnicast", "net.IP.() bool", TestIp<&IpAddress::is_link_local_unicast>},
      {"isGlobalUnicast", "net.IP.() bool", TestIp<&IpAddress::is_global_unicast>},
      {"cidr", "(string) net.CIDR", [](const Call& call) { return ToCidr(call[0]); }, ScansFirst},
      {"isCIDR", "(string) bool",
       [](const Call& call) { return Value::Bool(!ToCidr(call[0]).is_error()); }, ScansFirst},
      {"string", "(net.CIDR) string",
       [](const Call& call) { return call.NewString(CidrOf(call[0]).ToString()); }},
      {"containsIP", "net.CIDR.(net.IP) bool", ContainsIp, ComparesAddresses<4, false>},
      {"containsIP", "net.CIDR.(string) bool", ContainsIp, ComparesAddresses<4, true>},
      {"containsCIDR", "net.CIDR.(net.CIDR) bool", ContainsCidr, ComparesAddresses<7, false>},
      {"containsCIDR", "net.CIDR.(string) bool", ContainsCidr, ComparesAddresses<7, true>},
      {"ip", "net.CIDR.() net.IP",
       [](const Call& call) { return Value::Opaque(IpValue{CidrOf(call[0]).address}); }},
      {"masked", "net.CIDR.() net.CIDR",
       [](const Call& call) { return Value::Opaque(CidrValue{CidrOf(call[0]).Masked()}); }},
      {"prefixLength", "net.CIDR.() int",
       [](const Call& call) { return Value::Int(CidrOf(call[0]).length); }}};
}

}  // namespace pintle::model::cel
