#include "server/kube/resources/scheduling/devices.h"

#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"

namespace pintle::server::kube {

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
  if (name.is_string() && known.contains(name.get<std::string>())) return;
  AddInvalid(errors, field, name,
             "must be the name of a request in the claim or the name of a request and a "
             "subrequest separated by '/'");
}

void ValidateDeviceRequestNames(const Json& owner, const std::set<std::string>& known,
                                const std::string& field, FieldErrors& errors) {
  const Json& names = At(owner, {"requests"});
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

}  // namespace pintle::server::kube
