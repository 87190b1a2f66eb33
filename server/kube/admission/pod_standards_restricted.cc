// The level "restricted": what a hardened pod states, beyond "baseline".
#include <algorithm>
#include <set>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/pod_standards.h"

namespace pintle::server::kube {
namespace {

// Windows has none of these; since 1.25 a pod says what it runs on.
bool RunsOnWindows(const PodToCheck& pod) {
  return pod.minor >= 25 && StringAt(pod.spec, {"os", "name"}) == "windows";
}

std::vector<std::string> ListedValues(const std::set<std::string>& values) {
  return {values.begin(), values.end()};
}

RuleResult CheckEscalation(const PodToCheck& pod) {
  const std::vector<std::string> bad = ContainersThat(pod, [](const Json& container) {
    return At(container, {"securityContext", "allowPrivilegeEscalation"}) != false;
  });
  if (bad.empty() || RunsOnWindows(pod)) return std::nullopt;
  return Violation{
      "allowPrivilegeEscalation != false",
      StrCat(ContainersText(bad), " must set securityContext.allowPrivilegeEscalation=false")};
}

RuleResult CheckDroppedCapabilities(const PodToCheck& pod) {
  std::vector<std::string> keeping, adding;
  std::set<std::string> added;
  ForEachContainer(pod, [&](const Json& container) {
    const std::string name = StringAt(container, {"name"});
    const Json& capabilities = At(container, {"securityContext", "capabilities"});
    const Json& dropped = At(capabilities, {"drop"});
    if (std::find(dropped.begin(), dropped.end(), "ALL") == dropped.end()) keeping.push_back(name);
    bool adds = false;
    for (const Json& each : At(capabilities, {"add"})) {
      if (each == "NET_BIND_SERVICE") continue;
      added.insert(each.get<std::string>());
      adds = true;
    }
    if (adds) adding.push_back(name);
  });
  if (RunsOnWindows(pod)) return std::nullopt;
  std::vector<std::string> details;
  if (!keeping.empty())
    details.push_back(
        StrCat(ContainersText(keeping), " must set securityContext.capabilities.drop=[\"ALL\"]"));
  if (!adding.empty())
    details.push_back(StrCat(ContainersText(adding), " must not include ",
                             QuotedList(ListedValues(added)),
                             " in securityContext.capabilities.add"));
  if (details.empty()) return std::nullopt;
  return Violation{"unrestricted capabilities", Join(details, "; ")};
}

RuleResult CheckVolumeTypes(const PodToCheck& pod) {
  static const std::set<std::string> kAllowed = {"configMap", "csi",       "downwardAPI",
                                                 "emptyDir",  "ephemeral", "persistentVolumeClaim",
                                                 "projected", "secret"};
  std::vector<std::string> bad;
  std::set<std::string> types;
  for (const Json& volume : At(pod.spec, {"volumes"})) {
    for (const auto& [member, value] : volume.items()) {
      if (member == "name" || kAllowed.contains(member)) continue;
      bad.push_back(StringAt(volume, {"name"}));
      types.insert(member);
    }
  }
  if (bad.empty()) return std::nullopt;
  return Violation{
      "restricted volume types",
      StrCat(Plural(bad.size(), "volume ", "volumes "), QuotedList(bad),
             Plural(bad.size(), " uses ", " use "),
             Plural(types.size(), "restricted volume type ", "restricted volume types "),
             QuotedList(ListedValues(types)))};
}

RuleResult CheckNonRoot(const PodToCheck& pod) {
  const Json& by_pod = At(pod.spec, {"securityContext", "runAsNonRoot"});
  std::vector<std::string> refusing, silent;
  ForEachContainer(pod, [&](const Json& container) {
    const Json& own = At(container, {"securityContext", "runAsNonRoot"});
    if (own == false) refusing.push_back(StringAt(container, {"name"}));
    if (own.is_null() && by_pod != true) silent.push_back(StringAt(container, {"name"}));
  });
  if (const std::string setters = SettersText(by_pod == false, refusing); !setters.empty())
    return Violation{"runAsNonRoot != true",
                     StrCat(setters, " must not set securityContext.runAsNonRoot=false")};
  if (silent.empty()) return std::nullopt;
  return Violation{"runAsNonRoot != true", StrCat("pod or ", ContainersText(silent),
                                                  " must set securityContext.runAsNonRoot=true")};
}

RuleResult CheckRootUser(const PodToCheck& pod) {
  const auto is_root = [](const Json& owner) {
    return At(owner, {"securityContext", "runAsUser"}) == 0;
  };
  const std::string setters = SettersText(is_root(pod.spec), ContainersThat(pod, is_root));
  if (setters.empty()) return std::nullopt;
  return Violation{"runAsUser=0", StrCat(setters, " must not set runAsUser=0")};
}

RuleResult CheckSeccompIsSet(const PodToCheck& pod) {
  if (RunsOnWindows(pod)) return std::nullopt;
  if (RuleResult lax = CheckSeccomp(pod)) return lax;
  const auto lacks_profile = [](const Json& owner) {
    return At(owner, {"securityContext", "seccompProfile"}).is_null();
  };
  if (!lacks_profile(pod.spec)) return std::nullopt;
  const std::vector<std::string> silent = ContainersThat(pod, lacks_profile);
  if (silent.empty()) return std::nullopt;
  return Violation{"seccompProfile",
                   StrCat("pod or ", ContainersText(silent),
                          " must set securityContext.seccompProfile.type to \"RuntimeDefault\" or "
                          "\"Localhost\"")};
}

}  // namespace

const std::vector<SecurityRule>& RestrictedRules() {
  static const auto& rules = *new std::vector<SecurityRule>{
      {.since = 8, .check = CheckEscalation},
      {.since = 22, .check = CheckDroppedCapabilities},
      {.since = 35, .check = CheckProcMount},
      {.check = CheckVolumeTypes},
      {.host_users_only_since = 35, .check = CheckNonRoot},
      {.since = 23, .host_users_only_since = 35, .check = CheckRootUser},
      {.since = 19, .check = CheckSeccompIsSet},
  };
  return rules;
}

}  // namespace pintle::server::kube
