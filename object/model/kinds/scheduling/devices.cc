#include "object/model/kinds/scheduling/devices.h"

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {

const Json& ListWithin(const Json& parent, const char* name, size_t max_items) {
  static const Json& none = *new Json;
  const Json& list = At(parent, {name});
  return list.size() > max_items ? none : list;
}

void ValidateUniqueItems(const Json& list, const char* key, const std::string& field,
                         FieldErrors& errors) {
  std::set<std::string> seen;
  for (size_t i = 0; i < list.size(); ++i) {
    const std::string value = StringAt(list[i], {key});
    if (!seen.insert(value).second) AddDuplicate(errors, Indexed(field, i), value);
  }
}

std::set<std::string> DeviceRequestNames(const Json& requests) {
  std::set<std::string> names;
  for (const Json& request : requests) {
    const std::string name = StringAt(request, {"name"});
    names.insert(name);
    for (const Json& each : At(request, {"firstAvailable"})) {
      names.insert(name + "/" + StringAt(each, {"name"}));
    }
  }
  return names;
}

void ValidateDeviceRequestName(const Json& name, const std::set<std::string>& known,
                               const std::string& field, FieldErrors& errors) {
  const std::string text = StringAt(name, {});
  for (const std::string_view part : Split(text, '/'))
    AddComplaints(errors, field, part, CheckDns1123Label(part));
  if (known.contains(text)) return;
  AddInvalid(errors, field, name,
             "must be the name of a request in the claim or the name of a request and a "
             "subrequest separated by '/'");
}

void ValidateDeviceRequestNames(const Json& owner, const std::set<std::string>& known,
                                const std::string& field, FieldErrors& errors) {
  const Json& names = ListWithin(owner, "requests", kMaxDeviceRequests);
  for (size_t i = 0; i < names.size(); ++i)
    ValidateDeviceRequestName(names[i], known, Indexed(field + ".requests", i), errors);
}

void ValidateDeviceTolerations(const Json& owner, const std::string& field, FieldErrors& errors) {
  const Json& tolerations = At(owner, {"tolerations"});
  for (size_t i = 0; i < tolerations.size(); ++i) {
    const std::string value = StringAt(tolerations[i], {"value"});
    if (!value.empty() && At(tolerations[i], {"operator"}) == "Exists")
      AddInvalid(errors, Indexed(field + ".tolerations", i) + ".value", value,
                 "must be empty for operator `Exists`");
  }
}

void ValidateBindingConditions(const Json& owner, const std::string& field, FieldErrors& errors) {
  const Json& good = At(owner, {"bindingConditions"});
  const Json& bad = At(owner, {"bindingFailureConditions"});
  if (good.empty() && !bad.empty())
    AddInvalid(errors, field + ".bindingConditions", good,
               "bindingConditions are required to use bindingFailureConditions");
  if (bad.empty() && !good.empty())
    AddInvalid(errors, field + ".bindingFailureConditions", bad,
               "bindingFailureConditions are required to use bindingConditions");
  const std::set<Json> wanted(good.begin(), good.end());
  for (size_t i = 0; i < bad.size(); ++i) {
    if (wanted.contains(bad[i]))
      AddInvalid(errors, Indexed(field + ".bindingFailureConditions", i), bad[i],
                 "bindingFailureConditions must not overlap with bindingConditions");
  }
}

}  // namespace pintle::model
