#include <algorithm>
#include <array>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/typed_equal.h"

namespace pintle::model {
namespace {

// Each of the old ones must stay, but for how long it lasts.
bool OnlyAddsTolerations(const Json& tolerations, const Json& old) {
  using Identity = std::array<std::string, 4>;
  const auto identity = [](const Json& each) -> Identity {
    return {StringAt(each, {"key"}), StringAt(each, {"operator"}), StringAt(each, {"value"}),
            StringAt(each, {"effect"})};
  };
  std::set<Identity> kept;
  for (const Json& each : tolerations) kept.insert(identity(each));
  return std::all_of(old.begin(), old.end(),
                     [&](const Json& before) { return kept.contains(identity(before)); });
}

void CopyImages(const Json& from, Json& to, const char* list) {
  const Json& sources = At(from, {list});
  const auto it = to.find(list);
  if (it == to.end() || it->size() != sources.size()) return;
  for (size_t i = 0; i < sources.size(); ++i) {
    (*it)[i]["image"] = At(sources[i], {"image"});
  }
}

void ValidateDeadlineUpdate(const Json& spec, const Json& old_spec, FieldErrors& errors) {
  const Json& deadline = At(spec, {"activeDeadlineSeconds"});
  const Json& old_deadline = At(old_spec, {"activeDeadlineSeconds"});
  if (!old_deadline.is_number()) return;
  if (!deadline.is_number()) {
    AddInvalid(errors, "spec.activeDeadlineSeconds", deadline,
               "must not update from a positive integer to nil value");
  } else if (deadline > old_deadline) {
    AddInvalid(errors, "spec.activeDeadlineSeconds", deadline,
               "must be less than or equal to previous value");
  }
}

void ValidateGatesUpdate(const Json& spec, const Json& old_spec, FieldErrors& errors) {
  const std::set<std::string> old = ValuesOf(At(old_spec, {"schedulingGates"}), "name");
  const Json& gates = At(spec, {"schedulingGates"});
  for (size_t i = 0; i < gates.size(); ++i) {
    if (old.contains(StringAt(gates[i], {"name"}))) continue;
    AddForbidden(errors, Indexed("spec.schedulingGates", i) + ".name",
                 "only deletion is allowed, but found new scheduling gate '" +
                     StringAt(gates[i], {"name"}) + "'");
  }
}

// Whether the term has all requirements of `old`, and maybe more. An empty one matches no node.
bool OnlyNarrowsTerm(const Json& term, const Json& old) {
  for (const char* name : {"matchExpressions", "matchFields"}) {
    const Json& before = At(old, {name});
    const Json& after = At(term, {name});
    if (after.size() < before.size() ||
        !std::equal(before.begin(), before.end(), after.begin(), SemanticEqual))
      return false;
  }
  return term.empty() || !old.empty();
}

// Before its gates are open, a pod may still be told where it may run, ever more narrowly.
void AllowNarrowing(const Json& spec, Json& allowed, FieldErrors& errors) {
  const Json old_selector = At(allowed, {"nodeSelector"});
  const Json& selector = At(spec, {"nodeSelector"});
  if (old_selector.is_object()) {
    for (const auto& [key, value] : old_selector.items()) {
      if (At(selector, {key}) == value) continue;
      AddInvalid(errors, "spec.nodeSelector", selector,
                 "only additions to spec.nodeSelector are allowed (no mutations or deletions)");
      break;
    }
  }
  allowed["nodeSelector"] = selector;
  const Json& affinity = At(spec, {"affinity", "nodeAffinity"});
  static constexpr const char* kTerms = "requiredDuringSchedulingIgnoredDuringExecution";
  const std::string field =
      std::string("spec.affinity.nodeAffinity.") + kTerms + ".nodeSelectorTerms";
  const Json& terms = At(affinity, {kTerms, "nodeSelectorTerms"});
  const Json& old = At(allowed, {"affinity", "nodeAffinity", kTerms, "nodeSelectorTerms"});
  if (!old.empty() && terms.size() != old.size())
    AddInvalid(errors, field, terms,
               "no additions/deletions to non-empty NodeSelectorTerms list are allowed");
  for (size_t i = 0; terms.size() == old.size() && i < old.size(); ++i) {
    if (!OnlyNarrowsTerm(terms[i], old[i]))
      AddInvalid(errors, Indexed(field, i), terms[i],
                 "only additions are allowed (no mutations or deletions)");
  }
  AllowNodeAffinity(spec, allowed);
}

}  // namespace

void AllowNodeAffinity(const Json& spec, Json& allowed) {
  const Json& wanted = At(spec, {"affinity"});
  for (const char* other : {"podAffinity", "podAntiAffinity"}) {
    if (!TypedFieldEqual("core.v1.Affinity", other, wanted, At(allowed, {"affinity"}))) return;
  }
  allowed["affinity"] = wanted;
}

void ValidatePodSpecUpdate(const Json& spec, const Json& old_spec, FieldErrors& errors) {
  for (const char* list : {"containers", "initContainers"}) {
    if (At(spec, {list}).size() != At(old_spec, {list}).size()) {
      AddForbidden(errors, std::string("spec.") + list,
                   "pod updates may not add or remove containers");
      return;
    }
  }
  const size_t before = errors.size();
  ValidateDeadlineUpdate(spec, old_spec, errors);
  if (errors.size() > before && spec.contains("activeDeadlineSeconds")) return;
  if (!OnlyAddsTolerations(At(spec, {"tolerations"}), At(old_spec, {"tolerations"}))) {
    AddForbidden(errors, "spec.tolerations",
                 "existing toleration can not be modified except its tolerationSeconds");
  }
  ValidateGatesUpdate(spec, old_spec, errors);
  Json allowed = old_spec;
  CopyImages(spec, allowed, "containers");
  CopyImages(spec, allowed, "initContainers");
  for (const char* name : {"activeDeadlineSeconds", "tolerations", "schedulingGates"}) {
    allowed[name] = At(spec, {name});
  }
  if (!At(old_spec, {"schedulingGates"}).empty()) AllowNarrowing(spec, allowed, errors);
  if (IntAt(old_spec, {"terminationGracePeriodSeconds"}) < 0 &&
      IntAt(spec, {"terminationGracePeriodSeconds"}) == 1) {
    allowed["terminationGracePeriodSeconds"] = 1;
  }
  if (!TypedEqual("core.v1.PodSpec", spec, allowed)) {
    AddForbidden(errors, "spec",
                 "pod updates may not change fields other than `spec.containers[*].image`,"
                 "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` "
                 "(only additions to existing tolerations),`spec.terminationGracePeriodSeconds` "
                 "(allow it to be set to 1 if it was previously negative)");
  }
}

}  // namespace pintle::model
