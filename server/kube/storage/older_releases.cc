#include "server/kube/storage/older_releases.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/schema/schema.h"
#include "object/release.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

bool BeginsWithDigit(const std::string& name) {
  return !name.empty() && absl::ascii_isdigit(static_cast<unsigned char>(name.front()));
}

void NoteNewerField(const Definition& owner, const Field& field, const Json& value,
                    const std::string& path, std::vector<std::string>& found) {
  const std::string& name = field.name;
  if (field.history.is_alpha) found.push_back(path + " is dropped without its feature gate");
  if (field.history.on > kOldestKubernetesMinor && value != field.default_value)
    found.push_back(StrCat(path, " is dropped before 1.", field.history.on));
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
    NoteNewerField(definition, *field, value, path, found);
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
  if (definition->history.on > kOldestKubernetesMinor)
    return {StrCat("its kind is neither served nor enforced before 1.", definition->history.on)};
  std::vector<std::string> found;
  if (kind == "Service" && BeginsWithDigit(StringAt(object, {"metadata", "name"})))
    found.emplace_back("its name begins with a digit, which is rejected before 1.36");
  if (kind == "HorizontalPodAutoscaler" && At(object, {"spec", "minReplicas"}) == 0)
    found.emplace_back("spec.minReplicas is 0, which needs HPAScaleToZero before 1.37");
  FindNewerFields(*definition, object, "", found);
  return found;
}

}  // namespace pintle::server::kube
