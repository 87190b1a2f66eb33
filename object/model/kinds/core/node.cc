#include <set>

#include "absl/strings/str_replace.h"
#include "object/model/codec/decode.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/resource_names.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void SetNodeDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  const std::string cidr = StringAt(spec, {"podCIDR"});
  const Json& cidrs = At(spec, {"podCIDRs"});
  if (!cidr.empty() && (cidrs.empty() || cidrs[0] != cidr)) {
    spec["podCIDRs"] = Json::array({cidr});
  } else if (cidr.empty() && !cidrs.empty()) {
    spec["podCIDR"] = cidrs[0];
  }
  Json& status = MakeObject(object, "status");
  RoundResourceLists(status, {"allocatable", "capacity"});
  if (status.contains("capacity")) {
    const Json capacity = status["capacity"];
    if (At(status, {"allocatable"}).empty()) status["allocatable"] = capacity;
  }
}

void ValidateTaints(const Json& taints, std::string_view list, FieldErrors& errors) {
  std::set<std::string> seen;
  for (size_t i = 0; i < taints.size(); ++i) {
    const std::string field = Indexed(list, i);
    const std::string key = StringAt(taints[i], {"key"});
    const std::string effect = StringAt(taints[i], {"effect"});
    AddComplaints(errors, field + ".key", key, CheckQualifiedName(key));
    const std::string value = StringAt(taints[i], {"value"});
    if (!value.empty()) AddComplaints(errors, field + ".value", value, CheckLabelValue(value));
    if (effect.empty()) {
      AddRequired(errors, field + ".effect");
    } else if (effect != "NoSchedule" && effect != "PreferNoSchedule" && effect != "NoExecute") {
      AddNotSupported(errors, field + ".effect", effect,
                      {"NoSchedule", "PreferNoSchedule", "NoExecute"});
    }
    if (!seen.insert(key + ":" + effect).second) {
      errors.Add({FieldError::Type::kDuplicate, field,
                  "Duplicate value: {\"Key\":" + Dump(key) + ",\"Effect\":" + Dump(effect) + "}"});
    }
  }
}

void ValidateNodeAddresses(const Json& addresses, FieldErrors& errors) {
  std::set<std::pair<std::string, std::string>> seen;
  for (size_t i = 0; i < addresses.size(); ++i) {
    if (!seen.emplace(StringAt(addresses[i], {"type"}), StringAt(addresses[i], {"address"})).second)
      AddDuplicate(errors, Indexed("status.addresses", i), addresses[i]);
  }
}

// From before Nodes had taints in their spec. Go also accepts capitalized member names.
void ValidateNodeAnnotations(const Json& annotations, FieldErrors& errors) {
  constexpr const char* kTaints = "scheduler.alpha.kubernetes.io/taints";
  constexpr const char* kAvoid = "scheduler.alpha.kubernetes.io/preferAvoidPods";
  if (const std::string text = StringAt(annotations, {kTaints}); !text.empty()) {
    const Json taints =
        ParseJsonBody(
            absl::StrReplaceAll(text, {{"\"Key\"", "\"key\""}, {"\"Effect\"", "\"effect\""}}),
            nullptr)
            .value_or(false);
    if (taints.is_array() || taints.is_null()) {
      ValidateTaints(taints, StrCat("metadata.annotations.", kTaints), errors);
    } else {
      AddInvalid(errors, "metadata.annotations", kTaints, "must be a JSON list of taints");
    }
  }
  const std::string text = Lower(StringAt(annotations, {kAvoid}));
  if (text.empty()) return;
  const Json avoid = ParseJsonBody(text, nullptr).value_or(false);
  if (!avoid.is_object() && !avoid.is_null())
    return AddInvalid(errors, "metadata.annotations.AvoidPods", kAvoid, "must be a JSON object");
  size_t i = 0;
  for (const Json& entry : At(avoid, {"preferavoidpods"})) {
    const std::string at = StrCat("metadata.annotations.", kAvoid, "[", i++, "].PodSignature");
    if (const Json& owner = At(entry, {"podsignature", "podcontroller"}); owner.is_null()) {
      AddRequired(errors, at);
    } else if (At(owner, {"controller"}) != true) {
      AddInvalid(errors, at + ".PodController.Controller", false, "must point to a controller");
    }
  }
}

void ValidateNodeStatus(const Json& status, const Json* old, FieldErrors& errors) {
  for (const char* list : {"capacity", "allocatable"}) {
    if (old != nullptr && At(status, {list}) == At(*old, {"status", list})) continue;
    for (const auto& [name, amount] : At(status, {list}).items())
      ValidateResourceAmount(name, amount, StrCat("status.", list, ".", name), errors,
                             /*in_pod=*/false);
  }
  const Json& features = At(status, {"declaredFeatures"});
  for (size_t i = 1; i < features.size(); ++i) {
    if (features[i] < features[i - 1])
      AddInvalid(errors, Indexed("status.declaredFeatures", i), features[i],
                 "list must be sorted alphabetically");
  }
  if (old != nullptr) return ValidateNodeAddresses(At(status, {"addresses"}), errors);
  if (const int64_t swap = IntAt(status, {"nodeInfo", "swap", "capacity"}, 1); swap <= 0)
    AddInvalid(errors, "metadata.nodeSwapStatus.capacity", swap, "must be greater than zero");
}

// Dynamic kubelet configuration was removed, so only a Node that has these fields keeps them.
void DropKubeletConfig(Json& node, const Json& old) {
  for (const auto& [part, name] : {std::pair("spec", "configSource"), {"status", "config"}}) {
    if (!At(node, {part, name}).is_null() && At(old, {part, name}).is_null())
      node[part].erase(name);
  }
}

// Free to change: taints, cordoning; addresses and the provider's id once, from nothing.
void ValidateNodeUpdate(const Json& spec, const Json& old_spec, FieldErrors& errors) {
  if (!At(old_spec, {"podCIDRs"}).empty() && At(spec, {"podCIDRs"}) != At(old_spec, {"podCIDRs"})) {
    AddForbidden(errors, "spec.podCIDRs",
                 "node updates may not change podCIDR except from \"\" to valid");
  } else if (!StringAt(old_spec, {"podCIDR"}).empty() &&
             At(spec, {"podCIDR"}) != At(old_spec, {"podCIDR"})) {
    AddForbidden(errors, "spec.podCIDR",
                 "node updates may not change podCIDR except from \"\" to valid");
  }
  if (!StringAt(old_spec, {"providerID"}).empty() &&
      At(spec, {"providerID"}) != At(old_spec, {"providerID"})) {
    AddForbidden(errors, "spec.providerID",
                 "node updates may not change providerID except from \"\" to valid");
  }
  if (StringAt(spec, {"externalID"}) != StringAt(old_spec, {"externalID"}))
    AddForbidden(errors, "spec.externalID", "may not be updated");
}

void ValidateNode(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateTaints(At(spec, {"taints"}), "metadata.taints", errors);
  ValidateNodeAnnotations(At(object, {"metadata", "annotations"}), errors);
  ValidateNodeStatus(At(object, {"status"}), old, errors);
  const Json& cidrs = At(spec, {"podCIDRs"});
  const auto is_v6 = [&](size_t i) { return Contains(StringAt(cidrs[i], {}), ":"); };
  if (cidrs.size() > 2 || (cidrs.size() == 2 && is_v6(0) == is_v6(1)))
    AddInvalid(errors, "spec.podCIDRs", cidrs,
               "may specify no more than one CIDR for each IP family");
  if (old != nullptr) ValidateNodeUpdate(spec, At(*old, {"spec"}), errors);
}

std::string Status(const Json& node) {
  std::string text = "Unknown";
  for (const Json& condition : At(node, {"status", "conditions"})) {
    if (StringAt(condition, {"type"}) != "Ready") continue;
    text = StringAt(condition, {"status"}) == "True" ? "Ready" : "NotReady";
  }
  if (At(node, {"spec", "unschedulable"}) == true) text += ",SchedulingDisabled";
  return text;
}

std::string Roles(const Json& node) {
  constexpr std::string_view kPrefix = "node-role.kubernetes.io/";
  std::set<std::string> roles;
  const Json& labels = At(node, {"metadata", "labels"});
  if (labels.is_object()) {
    for (const auto& [key, value] : labels.items()) {
      if (key.starts_with(kPrefix) && key.size() > kPrefix.size()) {
        roles.insert(key.substr(kPrefix.size()));
      } else if (key == "kubernetes.io/role" && value != "") {
        roles.insert(value.get<std::string>());
      }
    }
  }
  return OrNone(Join({roles.begin(), roles.end()}, ","));
}

std::string Address(const Json& node, std::string_view type) {
  for (const Json& address : At(node, {"status", "addresses"})) {
    if (StringAt(address, {"type"}) == type) return StringAt(address, {"address"});
  }
  return "<none>";
}

std::string NodeInfoCell(const Json& node, std::string_view name) {
  const std::string text = StringAt(node, {"status", "nodeInfo", name});
  return text.empty() ? "<unknown>" : text;
}

std::vector<Column> NodeColumns() {
  return {NameColumn(),
          {"Status", "string", "", "Readiness and schedulability of the node.", 0},
          {"Roles", "string", "", "Roles of the node, from its labels.", 0},
          AgeColumn(),
          {"Version", "string", "", "Kubelet version.", 0},
          WideColumn("Internal-IP", "string", "Internal IP address."),
          WideColumn("External-IP", "string", "External IP address."),
          WideColumn("OS-Image", "string", "Operating system image."),
          WideColumn("Kernel-Version", "string", "Kernel version."),
          WideColumn("Container-Runtime", "string", "Container runtime and its version.")};
}

std::vector<Json> NodeCells(const Json& node) {
  return {StringAt(node, {"metadata", "name"}),
          Status(node),
          Roles(node),
          ObjectAge(node),
          StringAt(node, {"status", "nodeInfo", "kubeletVersion"}),
          Address(node, "InternalIP"),
          Address(node, "ExternalIP"),
          NodeInfoCell(node, "osImage"),
          NodeInfoCell(node, "kernelVersion"),
          NodeInfoCell(node, "containerRuntimeVersion")};
}

}  // namespace

Resource NodeRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Node", "nodes");
  row.short_names = {"no"};
  row.namespaced = false;
  row.subresources = {ProxySubresource("NodeProxyOptions"), StatusSubresource()};
  row.has_status = true;
  row.set_defaults = SetNodeDefaults;
  row.prepare_for_create = [](Json& node, absl::Time) { DropKubeletConfig(node, {}); };
  row.prepare_for_update = DropKubeletConfig;
  row.subresources.back().keep = [](Json& node, const Json& old, absl::Time) {
    DropKubeletConfig(node, old);
  };
  row.validate = ValidateNode;
  row.columns = NodeColumns();
  row.row = NodeCells;
  row.field_labels = {{"spec.unschedulable", [](const Json& object) {
                         return At(object, {"spec", "unschedulable"}) == true ? "true" : "false";
                       }}};
  return row;
}

}  // namespace pintle::model
