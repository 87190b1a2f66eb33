#include "object/model/kinds/warnings.h"

#include <algorithm>

#include "object/model/document/path.h"
#include "object/model/kinds/validation.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr size_t kMaxWarningsOfObject = 100;

constexpr struct OldNodeLabel {
  std::string_view key, since, successor;
} kOldNodeLabels[] = {
    {"beta.kubernetes.io/arch", "1.14", "kubernetes.io/arch"},
    {"beta.kubernetes.io/os", "1.14", "kubernetes.io/os"},
    {"beta.kubernetes.io/instance-type", "1.17", "node.kubernetes.io/instance-type"},
    {"failure-domain.beta.kubernetes.io/region", "1.17", "topology.kubernetes.io/region"},
    {"failure-domain.beta.kubernetes.io/zone", "1.17", "topology.kubernetes.io/zone"}};

void WarnOfStorage(const Json& resources, const std::string& field, Warnings& warnings) {
  WarnOfFractionalBytes(At(resources, {"storage"}), field + "[storage]", warnings);
}

void WarnOfBytes(const Json& resources, const std::string& field, Warnings& warnings) {
  for (const char* name : {"memory", "ephemeral-storage"}) {
    // The canonical form of a fraction has one of these.
    if (StringAt(resources, {name}).find_first_of("mun-") != std::string::npos)
      WarnOfFractionalBytes(At(resources, {name}), StrCat(field, "[", name, "]"), warnings);
  }
}

void WarnOfLabelKeys(const Json& labels, const std::string& field, Warnings& warnings) {
  for (const auto& [key, value] : labels.items()) {
    if (const std::string deprecation = NodeLabelDeprecation(key); !deprecation.empty())
      AddWarning(warnings, StrCat(field, "[", key, "]"), deprecation);
  }
}

void WarnOfTopologyKey(const Json& key, const std::string& field, Warnings& warnings) {
  const std::string deprecation = NodeLabelDeprecation(StringAt(key, {}));
  if (!deprecation.empty()) AddWarning(warnings, field, deprecation);
}

void WarnOfTopology(const Json& selector, const std::string& field, Warnings& warnings) {
  size_t i = 0;
  for (const Json& each : At(selector, {"matchExpressions"}))
    WarnOfNodeLabel(At(each, {"key"}), StrCat(field, ".matchExpressions[", i++, "].key"), warnings);
  for (const auto& [key, value] : At(selector, {"matchLabels"}).items())
    WarnOfTopologyKey(key, StrCat(field, ".matchLabels.", key), warnings);
}

}  // namespace

void AddWarning(Warnings& warnings, std::string_view field, std::string_view text) {
  if (warnings.size() < kMaxWarningsOfObject)
    warnings.push_back(StrCat(field, field.empty() ? "" : ": ", text));
}

std::string NodeLabelDeprecation(std::string_view key) {
  if (key == "app.kubernetes.io/created-by") return "deprecated since v1.9";
  if (key == "scheduler.alpha.kubernetes.io/preferAvoidPods")
    return "deprecated since v1.22; use Taints and Tolerations instead";
  if (key == "node-role.kubernetes.io/master")
    return R"(use "node-role.kubernetes.io/control-plane" instead)";
  const auto* label = std::ranges::find(kOldNodeLabels, key, &OldNodeLabel::key);
  if (label == std::end(kOldNodeLabels)) return "";
  return StrCat("deprecated since v", label->since, "; use ", Quoted(label->successor), " instead");
}

std::string_view CurrentNodeLabel(std::string_view key) {
  const auto* label = std::ranges::find(kOldNodeLabels, key, &OldNodeLabel::key);
  return label == std::end(kOldNodeLabels) ? key : label->successor;
}

void WarnOfIp(const Json& value, const std::string& field, Warnings& warnings) {
  const std::string text = StringAt(value, {});
  const std::optional<IpAddress> strict = IpAddress::Parse(text);
  if (strict && !strict->is_v6) return;
  const std::optional<IpAddress> address = ParseLegacyIp(text);
  if (!address || address->ToString() == text) return;
  const std::string given = Quoted(text), better = Quoted(address->ToString());
  AddWarning(
      warnings, field,
      strict == address
          ? StrCat("IPv6 address ", given, " should be in RFC 5952 canonical format (", better, ")")
          : StrCat("non-standard IP address ", given, " is invalid: use ", better));
}

void WarnOfCidr(const Json& value, const std::string& field, Warnings& warnings) {
  const std::string text = StringAt(value, {});
  const std::optional<IpPrefix> prefix = ParseLegacyCidr(text);
  if (!prefix) return;
  const std::string given = "CIDR value " + Quoted(text),
                    better = Quoted(prefix->Masked().ToString());
  const bool is_ambiguous = *prefix != prefix->Masked();
  if (is_ambiguous)
    AddWarning(warnings, field,
               StrCat(given, " is ambiguous in this context (should be ", better, " or \"",
                      prefix->address.ToString(), "/", prefix->address.bits(), "\"?)"));
  if (IpPrefix::Parse(text) != prefix) {
    AddWarning(warnings, field, StrCat("non-standard ", given, " is invalid: use ", better));
  } else if (!is_ambiguous && prefix->ToString() != text) {
    AddWarning(warnings, field,
               StrCat("IPv6 ", given, " should be in RFC 5952 canonical format (", better, ")"));
  }
}

void WarnOfNodeLabel(const Json& key, const std::string& field, Warnings& warnings) {
  const std::string text = StringAt(key, {}), deprecation = NodeLabelDeprecation(text);
  if (!deprecation.empty()) AddWarning(warnings, field, StrCat(text, " is ", deprecation));
}

void WarnOfFractionalBytes(const Json& value, const std::string& field, Warnings& warnings) {
  if (!value.is_string()) return;
  const absl::StatusOr<Quantity> bytes = Quantity::Parse(StringAt(value, {}));
  if (bytes.ok() && !bytes->is_whole())
    AddWarning(warnings, field,
               StrCat("fractional byte value ", Quoted(bytes->Canonical()),
                      " is invalid, must be an integer"));
}

void WarnOfLoadBalancer(const Json& object, const Json*, Warnings& warnings) {
  size_t i = 0;
  for (const Json& each : At(object, {"status", "loadBalancer", "ingress"}))
    WarnOfIp(At(each, {"ip"}), StrCat("status.loadBalancer.ingress[", i++, "]"), warnings);
}

void WarnOfAnnotation(const Json& object, std::string_view key, std::string_view text,
                      Warnings& warnings) {
  if (!At(object, {"metadata", "annotations", key}).is_null())
    AddWarning(warnings, StrCat("metadata.annotations[", key, "]"), text);
}

WarningCheck FindWarningCheck(std::string_view name) {
  if (name == "bytes") return WarnOfBytes;
  if (name == "node-labels") return WarnOfLabelKeys;
  if (name == "cidr") return WarnOfCidr;
  if (name == "ip") return WarnOfIp;
  if (name == "node-label") return WarnOfNodeLabel;
  if (name == "topology") return WarnOfTopology;
  if (name == "topology-key") return WarnOfTopologyKey;
  return name == "storage" ? WarnOfStorage : nullptr;
}

}  // namespace pintle::model
