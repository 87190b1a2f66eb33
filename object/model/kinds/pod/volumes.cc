#include "object/model/kinds/pod/volumes.h"

#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/names.h"

namespace pintle::model {
namespace {

constexpr std::pair<const char*, const char*> kAccessModes[] = {{"ReadWriteOnce", "RWO"},
                                                                {"ReadOnlyMany", "ROX"},
                                                                {"ReadWriteMany", "RWX"},
                                                                {"ReadWriteOncePod", "RWOP"}};

bool IsAccessMode(const Json& mode) {
  return std::any_of(std::begin(kAccessModes), std::end(kAccessModes),
                     [&](const auto& each) { return mode == each.first; });
}

}  // namespace

void ValidateAccessModes(const Json& modes, const std::string& field, std::string_view when_empty,
                         FieldErrors& errors) {
  if (modes.empty()) return AddRequired(errors, field, when_empty);
  bool alone = false, others = false;
  for (const Json& mode : modes) {
    (mode == "ReadWriteOncePod" ? alone : others) = true;
    if (IsAccessMode(mode)) continue;
    AddNotSupported(errors, field, mode,
                    {"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"});
  }
  if (alone && others) {
    AddForbidden(errors, field, "may not use ReadWriteOncePod with other access modes");
  }
}

void ValidateProvisionerParameters(const Json& parameters, FieldErrors& errors) {
  constexpr int kMostParameters = 512;
  constexpr int kMostBytes = 256 * 1024;
  if (!parameters.is_object()) return;
  if (parameters.size() > kMostParameters) {
    return AddTooLong(errors, "parameters", kMostParameters);
  }
  size_t bytes = 0;
  for (const auto& [key, value] : parameters.items()) {
    if (key.empty()) AddInvalid(errors, "parameters", key, "field can not be empty.");
    bytes += key.size() + value.get_ref<const std::string&>().size();
  }
  if (bytes > kMostBytes) AddTooLong(errors, "parameters", kMostBytes);
}

std::string FormatAccessModes(const Json& modes) {
  std::string text;
  for (const auto& [mode, letters] : kAccessModes) {
    if (std::find(modes.begin(), modes.end(), mode) == modes.end()) continue;
    if (!text.empty()) text += ",";
    text += letters;
  }
  return text;
}

std::string StorageAmount(const Json& resources) {
  const std::string amount = StringAt(resources, {"storage"});
  return amount.empty() ? "0" : amount;
}

std::string StorageClassOf(const Json& object) {
  const Json& annotated =
      At(object, {"metadata", "annotations", "volume.beta.kubernetes.io/storage-class"});
  return annotated.is_string() ? annotated.get<std::string>()
                               : StringAt(object, {"spec", "storageClassName"});
}

std::string VolumePhase(const Json& object) {
  return At(object, {"metadata", "deletionTimestamp"}).is_null()
             ? StringAt(object, {"status", "phase"})
             : "Terminating";
}

std::string OrUnset(std::string text) { return text.empty() ? "<unset>" : text; }

}  // namespace pintle::model
