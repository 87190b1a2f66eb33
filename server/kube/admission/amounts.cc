#include "server/kube/admission/amounts.h"

#include <utility>

#include "absl/functional/function_ref.h"
#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// Source: k8s.io/component-helpers/resource of 1.37. Earlier releases compare each container.
Amounts AmountsDuringResize(const Json& spec, std::string_view list, const Json& status) {
  std::map<std::string, const Json*> reports;
  for (const char* statuses : {"containerStatuses", "initContainerStatuses"}) {
    for (const Json& each : At(status, {statuses}))
      reports.emplace(StringAt(each, {"name"}), &each);
  }
  const bool is_infeasible = IsResizeInfeasible(status);
  const auto wanted = [&](const Json& container) {
    return is_infeasible ? Amounts() : ReadAmounts(At(container, {"resources", list}));
  };
  Amounts most = SumOfContainers(spec, wanted);
  for (const bool actual : {true, false}) {
    const auto reported = [&](const Json& container) {
      const auto report = reports.find(StringAt(container, {"name"}));
      if (report == reports.end()) return wanted(container);
      Amounts has = actual ? ReadAmounts(At(*report->second, {"resources", list})) : Amounts();
      if (has.empty() && list == "requests")
        has = ReadAmounts(At(*report->second, {"allocatedResources"}));
      return has.empty() ? wanted(container) : has;
    };
    if (!reports.empty()) KeepLargerAmounts(most, SumOfContainers(spec, reported));
  }
  for (auto& [name, amount] : ReadAmounts(At(spec, {"resources", list}))) most[name] = amount;
  return most;
}

}  // namespace

Json WriteAmounts(const Amounts& amounts) {
  Json list = Json::object();
  for (const auto& [name, amount] : amounts) list[name] = amount.Canonical();
  return list;
}

std::string FormatAmounts(const Amounts& amounts) {
  std::string text;
  for (const auto& [name, amount] : amounts)
    StrAppend(&text, text.empty() ? "" : ",", name, "=", amount.Canonical());
  return text;
}

bool IsResizeInfeasible(const Json& status) {
  for (const Json& condition : At(status, {"conditions"})) {
    if (StringAt(condition, {"type"}) == "PodResizePending")
      return At(condition, {"reason"}) == "Infeasible";
  }
  return false;
}

Amounts PodAmounts(const Json& spec, const char* list) {
  return AmountsDuringResize(spec, list, nullptr);
}

Amounts PodAmountsWithOverhead(const Json& spec, const char* list, const Json& status) {
  Amounts amounts = AmountsDuringResize(spec, list, status);
  const bool are_limits = std::string_view(list) == "limits";
  for (const auto& [name, amount] : ReadAmounts(At(spec, {"overhead"}))) {
    const auto found = amounts.find(name);
    if (found != amounts.end()) {
      if (!are_limits || !found->second.is_zero()) found->second += amount;
    } else if (!are_limits) {  // what has no limit gets none by it
      amounts.emplace(name, amount);
    }
  }
  return amounts;
}

}  // namespace pintle::server::kube
