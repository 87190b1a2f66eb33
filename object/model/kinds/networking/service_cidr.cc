// IPAddress and ServiceCIDR: who has which address, and which there are. Services take theirs from
// the range that the members were started with.

#include <string>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void ValidateIpAddressObject(const Json& object, const Json*, FieldErrors& errors) {
  ValidateCanonicalIp(StringAt(object, {"metadata", "name"}), "metadata.name", errors);
}

void ValidateServiceCidr(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& ranges = At(object, {"spec", "cidrs"});
  if (old != nullptr) {  // a range of the other family may be added, nothing else
    const Json& before = At(*old, {"spec", "cidrs"});
    if (before.size() > ranges.size() || ranges.size() > 2)
      return ValidateImmutable(ranges, before, "spec.cidrs", errors);
    for (size_t i = 0; i < before.size(); ++i)
      ValidateImmutable(ranges[i], before[i], Indexed("spec.cidrs", i), errors);
    if (before.size() == ranges.size()) return;
  }
  if (ranges.size() > 2)
    return AddInvalid(errors, "spec.cidrs", ranges, "may only hold up to 2 values");
  std::set<bool> families;
  for (size_t i = 0; i < ranges.size(); ++i) {
    const std::optional<IpPrefix> range = ParseLegacyCidr(StringAt(ranges[i], {}));
    if (range && range->address.is_v6 && ranges[i] != range->ToString())
      AddInvalid(errors, Indexed("spec.cidrs", i), ranges[i],
                 "must be in canonical form (\"" + range->ToString() + "\")");
    if (range && !families.insert(range->address.is_v6).second)
      AddInvalid(errors, "spec.cidrs", ranges,
                 "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and "
                 "2001:db8::/64");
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
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), OwnerText(At(object, {"spec", "parentRef"})),
            ObjectAge(object)};
  };
  return row;
}

Resource ServiceCIDRRow() {
  Resource row = AddressRow("ServiceCIDR", "servicecidrs");
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.validate = ValidateServiceCidr;
  row.columns = {NameColumn(), TextColumn("CIDRs", "IP ranges in CIDR notation."), AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}),
            Join(StringsOf(At(object, {"spec", "cidrs"})), ","), ObjectAge(object)};
  };
  return row;
}

}  // namespace pintle::model
