#include "object/model/kinds/resource_names.h"

#include <algorithm>
#include <iterator>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/quantity.h"

namespace pintle::model {
namespace {

constexpr std::string_view kCountedResources[] = {"pods",
                                                  "replicationcontrollers",
                                                  "services",
                                                  "services.nodeports",
                                                  "secrets",
                                                  "configmaps",
                                                  "resourcequotas",
                                                  "services.loadbalancers",
                                                  "persistentvolumeclaims"};
constexpr std::string_view kMeasuredResources[] = {
    "requests.storage",        "requests.cpu",  "limits.cpu",
    "requests.memory",         "limits.memory", "requests.ephemeral-storage",
    "limits.ephemeral-storage"};

template <typename Names>
bool IsAmong(const Names& names, std::string_view name) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

bool IsContainerResource(std::string_view name) {
  return name == "cpu" || name == "memory" || name == "ephemeral-storage" || IsHugePages(name);
}

bool IsQuotaResource(std::string_view name) {
  return IsContainerResource(name) || IsAmong(kCountedResources, name) ||
         IsAmong(kMeasuredResources, name) || name.starts_with("requests.hugepages-");
}

// "hugepages-2Mi" come in pages of 2Mi.
bool IsWholePages(std::string_view name, const Quantity& amount) {
  const absl::StatusOr<Quantity> page = Quantity::Parse(name.substr(name.find('-') + 1));
  return page.ok() && amount.IsMultipleOf(*page);
}

void AddAmounts(Amounts& sum, const Amounts& more) {
  for (const auto& [name, amount] : more) {
    const auto [known, added] = sum.try_emplace(name, amount);
    if (!added) known->second += amount;
  }
}

}  // namespace

bool IsHugePages(std::string_view name) { return name.starts_with("hugepages-"); }

bool IsNativeResource(std::string_view name) {
  return name.find('/') == std::string_view::npos ||
         name.find("kubernetes.io/") != std::string_view::npos;
}

void ValidateResourceName(const std::string& name, const std::string& field, FieldErrors& errors) {
  const Complaints complaints = CheckQualifiedName(name);
  AddComplaints(errors, field, name, complaints);
  if (!complaints.empty() || name.find('/') != std::string::npos) return;
  if (!IsQuotaResource(name) && name != "storage") {
    AddInvalid(errors, field, name, "must be a standard resource type or fully qualified");
  }
}

void ValidateContainerResourceName(const std::string& name, const std::string& field,
                                   FieldErrors& errors) {
  ValidateResourceName(name, field, errors);
  if (name.find('/') == std::string::npos) {
    if (!IsContainerResource(name)) {
      AddInvalid(errors, field, name, "must be a standard resource for containers");
    }
  } else if (!IsNativeResource(name) && name.starts_with("requests.")) {
    AddInvalid(errors, field, name, "doesn't follow extended resource name standard");
  }
}

void ValidateQuotaResourceName(const std::string& name, const std::string& field,
                               FieldErrors& errors) {
  ValidateResourceName(name, field, errors);
  if (name.find('/') == std::string::npos && !IsQuotaResource(name)) {
    AddInvalid(errors, field, name, "must be a standard resource for quota");
  }
}

void ValidateResourceAmount(std::string_view name, const Json& amount, const std::string& field,
                            FieldErrors& errors, bool in_pod) {
  const absl::StatusOr<Quantity> quantity = Quantity::Parse(amount.get<std::string>());
  if (!quantity.ok()) return;
  if (quantity->is_negative()) {
    AddInvalid(errors, field, amount, "must be greater than or equal to 0");
  }
  if (in_pod && IsHugePages(name) && !IsWholePages(name, *quantity)) {
    AddInvalid(errors, field, amount,
               quantity->Canonical() + " is not positive integer multiple of " + std::string(name));
  }
  const bool counted = IsAmong(kCountedResources, name) ||
                       (!IsNativeResource(name) && !name.starts_with("requests."));
  if (counted && !quantity->is_whole()) AddInvalid(errors, field, amount, "must be an integer");
}

void RoundResourceLists(Json& parent, std::initializer_list<const char*> lists) {
  const auto is_fine = [](const Json& amount) {  // "5u", "5n", "5e-6"
    return StringAt(amount, {}).find_first_of("un-") != std::string::npos;
  };
  for (const char* list : lists) {
    const Json& amounts = At(parent, {list});
    if (std::none_of(amounts.begin(), amounts.end(), is_fine)) continue;
    for (Json& amount : parent[list]) {
      absl::StatusOr<Quantity> quantity = Quantity::Parse(StringAt(amount, {}));
      if (!quantity.ok()) continue;
      quantity->RoundUpToMilli();
      amount = quantity->Canonical();
    }
  }
}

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

void KeepLargerAmounts(Amounts& most, const Amounts& others) {
  for (const auto& [name, amount] : others) {
    const auto [known, added] = most.try_emplace(name, amount);
    if (!added && known->second < amount) known->second = amount;
  }
}

Amounts SumOfContainers(const Json& spec, absl::FunctionRef<Amounts(const Json&)> amounts_of) {
  Amounts running;
  for (const Json& container : At(spec, {"containers"})) AddAmounts(running, amounts_of(container));
  Amounts sidecars, starting;
  for (const Json& container : At(spec, {"initContainers"})) {
    Amounts needed = amounts_of(container);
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
  return running;
}

}  // namespace pintle::model
