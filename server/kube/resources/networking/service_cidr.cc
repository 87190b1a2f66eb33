// IPAddress and ServiceCIDR: who has which address, and which there are. Services take theirs from
// the range that the members were started with.
#include <arpa/inet.h>

#include <string>

#include "absl/strings/ascii.h"
#include "object/names.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

bool IsIpv6Text(const std::string& text) { return text.find(':') != std::string::npos; }

// As the C library writes it, which is the canonical form.
std::string CanonicalIp(const std::string& text) {
  unsigned char bytes[16];
  char written[INET6_ADDRSTRLEN] = {};
  const int family = IsIpv6Text(text) ? AF_INET6 : AF_INET;
  if (inet_pton(family, text.c_str(), bytes) != 1) return "";
  return inet_ntop(family, bytes, written, sizeof(written)) == nullptr ? "" : written;
}

void ValidateIpAddressObject(const Json& object, const Json*, FieldErrors& errors) {
  const std::string name = StringAt(object, {"metadata", "name"});
  const std::string canonical = CanonicalIp(name);
  if (canonical.empty()) {
    AddInvalid(errors, "metadata.name", name,
               "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)");
  } else if (canonical != name) {
    AddInvalid(errors, "metadata.name", name, "must be a canonical format IP address");
  }
}

void ValidateServiceCidr(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& ranges = At(object, {"spec", "cidrs"});
  if (ranges.empty()) return;
  if (ranges.size() > 2) {
    return AddInvalid(errors, "spec.cidrs", ranges, "may only hold up to 2 values");
  }
  if (ranges.size() == 2 &&
      IsIpv6Text(ranges[0].get<std::string>()) == IsIpv6Text(ranges[1].get<std::string>())) {
    AddInvalid(errors, "spec.cidrs", ranges,
               "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and "
               "2001:db8::/64");
  }
  if (old == nullptr) return;
  // A range of the other family may be added, nothing else.
  const Json& before = At(*old, {"spec", "cidrs"});
  if (before.size() > ranges.size()) return ValidateImmutable(ranges, before, "spec.cidrs", errors);
  for (size_t i = 0; i < before.size(); ++i) {
    ValidateImmutable(ranges[i], before[i], Indexed("spec.cidrs", i), errors);
  }
}

std::string OwnerText(const Json& owner) {
  if (owner.is_null()) return "<none>";
  std::string text = StringAt(owner, {"resource"});
  const std::string group = StringAt(owner, {"group"});
  if (!group.empty()) text += "." + group;
  text = absl::AsciiStrToLower(text);
  const std::string name_space = StringAt(owner, {"namespace"});
  if (!name_space.empty()) text += "/" + name_space;
  return text + "/" + StringAt(owner, {"name"});
}

std::string RangesText(const Json& ranges) {
  std::string text;
  for (const Json& range : ranges) text += (text.empty() ? "" : ",") + range.get<std::string>();
  return text;
}

Resource AddressRow(const char* kind, const char* plural) {
  Resource row = PlainRow("networking.k8s.io", "io.k8s.api.networking.v1", kind, plural);
  row.namespaced = false;
  return row;
}

}  // namespace

Resource IPAddressRow() {
  Resource row = AddressRow("IPAddress", "ipaddresses");
  row.short_names = {"ip"};
  row.name_rule = NameRule::kPathSegment;
  row.validate = ValidateIpAddressObject;
  row.columns = {NameColumn(), TextColumn("ParentRef", "Object that the address is assigned to."),
                 AgeColumn()};
  row.row = [](const Json& object, absl::Time now) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), OwnerText(At(object, {"spec", "parentRef"})),
            ObjectAge(object, now)};
  };
  return row;
}

Resource ServiceCIDRRow() {
  Resource row = AddressRow("ServiceCIDR", "servicecidrs");
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.validate = ValidateServiceCidr;
  row.columns = {NameColumn(), TextColumn("CIDRs", "IP ranges in CIDR notation."), AgeColumn()};
  row.row = [](const Json& object, absl::Time now) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), RangesText(At(object, {"spec", "cidrs"})),
            ObjectAge(object, now)};
  };
  return row;
}

}  // namespace pintle::server::kube
