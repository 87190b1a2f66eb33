#include "object/model/kinds/pod/pod_addresses.h"

#include <set>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

void ValidateOneIpPerFamily(const Json& list, const std::string& field, FieldErrors& errors) {
  std::set<bool> families;
  size_t count = 0;
  for (const Json& entry : list) {
    const std::string ip = StringAt(entry, {"ip"});
    const std::optional<IpAddress> strict = IpAddress::Parse(ip);
    const bool is_valid = strict && !strict->is_v4_mapped();
    if (!is_valid) ValidateIpAddress(ip, Indexed(field, count), errors);
    if (const auto address = is_valid ? strict : ParseLegacyIp(ip)) families.insert(address->is_v6);
    ++count;
  }
  if (count == 1 || families.size() == count) return;
  Json shown = Json::array();
  for (const Json& entry : list) shown.push_back({{"IP", StringAt(entry, {"ip"})}});
  AddInvalid(errors, field, shown, "may specify no more than one IP for each IP family");
}

}  // namespace

void SyncPodIps(Json& status) {
  const std::string ip = StringAt(status, {"podIP"});
  const Json& list = At(status, {"podIPs"});
  std::string first = list.is_array() && !list.empty() ? StringAt(list[0], {"ip"}) : "";
  if (ip == first) return;
  if (ip.empty()) {
    status["podIP"] = std::move(first);
  } else {
    status["podIPs"] = Json::array({{{"ip", ip}}});
  }
}

void ValidatePodAddresses(const Json& status, FieldErrors& errors) {
  ValidateOneIpPerFamily(At(status, {"podIPs"}), "status.podIPs", errors);
  const Json& hosts = At(status, {"hostIPs"});
  if (!hosts.is_array() || hosts.empty()) return;
  if (const std::string first = StringAt(hosts[0], {"ip"}); first != StringAt(status, {"hostIP"}))
    AddInvalid(errors, "status.hostIPs[0].ip", first, "must be equal to `hostIP`");
  ValidateOneIpPerFamily(hosts, "status.hostIPs", errors);
}

}  // namespace pintle::model
