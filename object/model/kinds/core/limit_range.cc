#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/resource_names.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr const char* kLimitLists[] = {"max", "min", "default", "defaultRequest",
                                       "maxLimitRequestRatio"};

// item[to] gets what it lacks of item[from].
void AddMissingLimits(Json& item, const char* from, const char* to) {
  const Json source = At(item, {from});
  if (source.empty()) return;
  for (const auto& [name, amount] : source.items()) {
    SetDefault(MakeObject(item, to), name.c_str(), amount);
  }
}

void SetLimitRangeDefaults(Json& object) {
  ForEach(MakeObject(object, "spec"), "limits", [](Json& item) {
    for (const char* list : kLimitLists) RoundResourceLists(item, {list});
    if (StringAt(item, {"type"}) != "Container") return;
    AddMissingLimits(item, "max", "default");
    AddMissingLimits(item, "default", "defaultRequest");
    AddMissingLimits(item, "min", "defaultRequest");
  });
}

// What may not be above what, and how it is said: at `field`, about the value in `value`.
struct LimitOrder {
  const char* low;
  const char* high;
  const char* field;
  const char* value;
  const char* low_name;
  const char* high_name;
};
constexpr LimitOrder kLimitOrders[] = {
    {"min", "max", "min", "min", "min", "max"},
    {"min", "defaultRequest", "defaultRequest", "defaultRequest", "min", "default request"},
    {"defaultRequest", "max", "defaultRequest", "defaultRequest", "default request", "max"},
    {"defaultRequest", "default", "defaultRequest", "defaultRequest", "default request",
     "default limit"},
    {"min", "default", "default", "min", "min", "default"},
    {"default", "max", "default", "max", "default", "max"},
};

void CompareLimits(const Json& item, const std::string& name, const std::string& field,
                   FieldErrors& errors) {
  for (const LimitOrder& order : kLimitOrders) {
    const std::string low = StringAt(item, {order.low, name});
    const std::string high = StringAt(item, {order.high, name});
    const absl::StatusOr<Quantity> least = Quantity::Parse(low);
    const absl::StatusOr<Quantity> most = Quantity::Parse(high);
    if (low.empty() || high.empty() || !least.ok() || !most.ok() || !(*most < *least)) continue;
    AddInvalid(errors, Keyed(field + "." + order.field, name), At(item, {order.value, name}),
               std::string(order.low_name) + " value " + low + " is greater than " +
                   order.high_name + " value " + high);
  }
  const auto amount = [&](const char* list) {
    return Quantity::Parse(StringAt(item, {list, name}));
  };
  const auto reject = [&](const char* list, const auto&... why) {
    AddInvalid(errors, Keyed(field + "." + list, name), At(item, {list, name}), StrCat(why...));
  };
  const auto limit = amount("default"), request = amount("defaultRequest");
  if ((!IsNativeResource(name) || IsHugePages(name)) && limit.ok() && request.ok() &&
      *limit != *request)
    reject("defaultRequest", "default value ", limit->Canonical(),
           " must equal to defaultRequest value ", request->Canonical(), " in ", name);
  constexpr const char* kRatio = "maxLimitRequestRatio";
  const auto ratio = amount(kRatio), min = amount("min"), max = amount("max");
  if (!ratio.ok()) return;
  if (*ratio < Quantity::Whole(1)) reject(kRatio, "ratio ", ratio->Canonical(), " is less than 1");
  if (!min.ok() || !max.ok() || min->is_zero()) return;
  const double span =
      static_cast<double>(max->Thousandths()) / static_cast<double>(min->Thousandths());
  if (static_cast<double>(ratio->Thousandths()) / 1000 > span)
    reject(kRatio, "ratio ", ratio->Canonical(),
           " is greater than max/min = ", std::to_string(span));
}

void ValidateLimits(const Json& item, const std::string& field, FieldErrors& errors) {
  const std::string type = StringAt(item, {"type"});
  const bool of_pods = type == "Pod" || type == "Container";
  std::set<std::string> names;
  for (const char* list : kLimitLists) {
    const Json& limits = At(item, {list});
    if (limits.empty()) continue;
    const std::string at = field + "." + list;
    if (type == "Pod" && std::string_view(list).starts_with("default")) {
      AddForbidden(errors, at, "may not be specified when `type` is 'Pod'");
      continue;
    }
    for (const auto& [name, amount] : limits.items()) {
      (of_pods ? ValidateContainerResourceName : ValidateResourceName)(name, Keyed(at, name),
                                                                       errors);
      names.insert(name);
    }
  }
  if (type == "PersistentVolumeClaim" && At(item, {"min", "storage"}).is_null() &&
      At(item, {"max", "storage"}).is_null()) {
    AddRequired(errors, field + ".limits",
                "either minimum or maximum storage value is required, but neither was provided");
  }
  for (const std::string& name : names) CompareLimits(item, name, field, errors);
}

void ValidateLimitRange(const Json& object, const Json*, FieldErrors& errors) {
  const Json& limits = At(object, {"spec", "limits"});
  for (size_t i = 0; i < limits.size(); ++i) {
    const std::string at = Indexed("spec.limits", i);
    const std::string type = StringAt(limits[i], {"type"});
    const Complaints complaints = CheckQualifiedName(type);
    AddComplaints(errors, at + ".type", type, complaints);
    if (complaints.empty() && type != "Pod" && type != "Container" &&
        type != "PersistentVolumeClaim" && type.find('/') == std::string::npos) {
      AddInvalid(errors, at + ".type", type, "must be a standard limit type or fully qualified");
    }
    ValidateLimits(limits[i], at, errors);
  }
}

}  // namespace

Resource LimitRangeRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "LimitRange", "limitranges");
  row.short_names = {"limits"};
  row.create_on_update = true;
  row.set_defaults = SetLimitRangeDefaults;
  row.validate = ValidateLimitRange;
  PrintCreationTime(row);
  return row;
}

}  // namespace pintle::model
