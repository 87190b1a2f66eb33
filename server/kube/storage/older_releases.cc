#include "server/kube/storage/older_releases.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/openapi/schema.h"

namespace pintle::server::kube {
namespace {

struct NewerField {
  std::string_view type;
  std::string_view name;
  int minor;  // of the first release that keeps it by default
};
constexpr NewerField kNewerFields[] = {
    {"CSIDriverSpec", "nodeAllocatableUpdatePeriodSeconds", 35},
    {"CSIDriverSpec", "preventPodSchedulingIfMissing", 37},
    {"CSIDriverSpec", "serviceAccountTokenInSecrets", 35},
    {"Container", "restartPolicyRules", 35},
    {"Device", "allowMultipleAllocations", 36},
    {"Device", "bindingConditions", 36},
    {"Device", "bindingFailureConditions", 36},
    {"Device", "bindsToNode", 36},
    {"Device", "consumesCounters", 36},
    {"Device", "nodeAllocatableResourceMappings", 37},
    {"Device", "taints", 36},
    {"DeviceAttribute", "bools", 37},
    {"DeviceAttribute", "ints", 37},
    {"DeviceAttribute", "strings", 37},
    {"DeviceAttribute", "versions", 37},
    {"DeviceCapacity", "requestPolicy", 36},
    {"DeviceClassSpec", "extendedResourceName", 36},
    {"DeviceConstraint", "distinctAttribute", 36},
    {"DeviceSubRequest", "capacity", 36},
    {"DeviceSubRequest", "tolerations", 36},
    {"EnvVarSource", "fileKeyRef", 35},
    {"ExactDeviceRequest", "capacity", 36},
    {"ExactDeviceRequest", "tolerations", 36},
    {"HPAScalingRules", "tolerance", 35},
    {"PodSpec", "hostnameOverride", 35},
    {"ResourceSliceSpec", "perDeviceNodeSelection", 36},
    {"ResourceSliceSpec", "sharedCounters", 36},
    {"Volume", "image", 35},
};
constexpr int kStillAlpha = 37;

bool BeginsWithDigit(const std::string& name) {
  return !name.empty() && absl::ascii_isdigit(static_cast<unsigned char>(name.front()));
}

void NoteNewerField(const Definition& owner, const std::string& name, const Json& value,
                    const std::string& path, std::vector<std::string>& found) {
  const auto* newer = std::ranges::find_if(kNewerFields, [&](const NewerField& each) {
    return each.name == name && each.type == owner.short_name;
  });
  if (newer != std::end(kNewerFields)) {
    found.push_back(newer->minor == kStillAlpha
                        ? path + " is dropped without its feature gate"
                        : StrCat(path, " is dropped before 1.", newer->minor));
  }
  if (name == "containers" && owner.short_name == "PodSpec" &&
      std::ranges::any_of(value, [](const Json& each) { return each.contains("restartPolicy"); }))
    found.push_back(path + "[].restartPolicy is rejected before 1.35");
  if (owner.short_name == "IngressServiceBackend" && name == "name" && value.is_string() &&
      BeginsWithDigit(value))
    found.push_back(path + " begins with a digit, which is rejected before 1.36");
}

void FindNewerFields(const Definition& definition, const Json& object, const std::string& prefix,
                     std::vector<std::string>& found) {
  if (!object.is_object() || definition.either) return;
  for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
    const Field* field = definition.FindField(name);
    if (field == nullptr || (prefix.empty() && (name == "status" || name == "metadata"))) continue;
    const std::string path = prefix + name;
    NoteNewerField(definition, name, value, path, found);
    if (field->definition == nullptr) continue;
    if (field->shape == FieldShape::kSingle) {
      FindNewerFields(*field->definition, value, path + ".", found);
      continue;
    }
    for (const auto& item : value.items())
      FindNewerFields(*field->definition, item.value(), StrCat(path, "[", item.key(), "]."), found);
  }
}

}  // namespace

std::vector<std::string> NewerFeaturesOf(const Json& object) {
  const std::string kind = StringAt(object, {"kind"});
  const Definition* definition = BuiltInSchema().FindByKind(StringAt(object, {"apiVersion"}), kind);
  if (definition == nullptr) return {};
  if (kind.starts_with("MutatingAdmissionPolicy"))
    return {"its kind is neither served nor enforced before 1.36"};
  std::vector<std::string> found;
  if (kind == "Service" && BeginsWithDigit(StringAt(object, {"metadata", "name"})))
    found.emplace_back("its name begins with a digit, which is rejected before 1.36");
  FindNewerFields(*definition, object, "", found);
  return found;
}

}  // namespace pintle::server::kube
