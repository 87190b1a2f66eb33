#include "server/kube/admission/amounts.h"

#include <utility>

#include "object/text.h"
#include "server/kube/document/path.h"

namespace pintle::server::kube {
namespace {

void KeepLargerAmounts(Amounts& most, const Amounts& others) {
  for (const auto& [name, amount] : others) {
    const auto [known, added] = most.try_emplace(name, amount);
    if (!added && known->second < amount) known->second = amount;
  }
}

}  // namespace

Amounts ReadAmounts(const Json& list) {
  Amounts amounts;
  if (!list.is_object()) return amounts;
  for (const auto& [name, text] : list.items()) {
    if (!text.is_string()) continue;
    absl::StatusOr<Quantity> amount = Quantity::Parse(text.get_ref<const std::string&>());
    if (amount.ok()) amounts.emplace(name, *std::move(amount));
  }
  return amounts;
}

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

void AddAmounts(Amounts& sum, const Amounts& more) {
  for (const auto& [name, amount] : more) {
    const auto [known, added] = sum.try_emplace(name, amount);
    if (!added) known->second += amount;
  }
}

Amounts PodAmounts(const Json& spec, const char* list) {
  Amounts running;
  for (const Json& container : At(spec, {"containers"}))
    AddAmounts(running, ReadAmounts(At(container, {"resources", list})));
  Amounts sidecars, starting;
  for (const Json& container : At(spec, {"initContainers"})) {
    Amounts needed = ReadAmounts(At(container, {"resources", list}));
    if (StringAt(container, {"restartPolicy"}) == "Always") {
      AddAmounts(running, needed);
      AddAmounts(sidecars, needed);
      needed = sidecars;
    } else {
      AddAmounts(needed, sidecars);
    }
    KeepLargerAmounts(starting, needed);
  }
  KeepLargerAmounts(running, starting);
  for (auto& [name, amount] : ReadAmounts(At(spec, {"resources", list}))) running[name] = amount;
  return running;
}

Amounts PodAmountsWithOverhead(const Json& spec, const char* list) {
  Amounts amounts = PodAmounts(spec, list);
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
