// The Pod Security Standards: what a pod may not do at the levels "baseline" and "restricted", in
// each version since 1.0, and how it is told. Source: kubernetes.io/docs/concepts/security/
// pod-security-standards and k8s.io/pod-security-admission/policy. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

enum class SecurityLevel { kPrivileged, kBaseline, kRestricted };  // from lax to strict

struct SecurityPolicy {
  static constexpr int kLatest = 1 << 30;

  SecurityLevel level = SecurityLevel::kPrivileged;
  int minor = kLatest;  // of version 1

  // False: `text` is none, and the strictest or the latest is set.
  bool SetLevel(std::string_view text);
  bool SetVersion(std::string_view text);
  std::string Text() const;  // "restricted:v1.25", "baseline:latest"
  friend bool operator==(const SecurityPolicy&, const SecurityPolicy&) = default;
};

struct Violation {
  std::string reason;  // "host namespaces"
  std::string detail;  // "hostNetwork=true"
};

// A pod, or a template of one.
struct PodToCheck {
  const Json& metadata;
  const Json& spec;
  int minor = SecurityPolicy::kLatest;
};

std::vector<Violation> FindViolations(const SecurityPolicy& policy, const Json& metadata,
                                      const Json& spec);
// "hostPort, privileged", and the same with what exactly is wrong in brackets.
std::string ReasonsOf(const std::vector<Violation>& violations);
std::string DetailsOf(const std::vector<Violation>& violations);

// --- For pod_standards_*.cc: one function a rule; nothing: it is kept.
using RuleResult = std::optional<Violation>;
struct SecurityRule {
  int since = 0;
  // The level "restricted" has a stricter rule for the same from this version on.
  int replaced_since = SecurityPolicy::kLatest + 1;
  // From this version on, it does not apply to pods with a user namespace of their own.
  int host_users_only_since = SecurityPolicy::kLatest + 1;
  RuleResult (*check)(const PodToCheck& pod) = nullptr;
};
// Rules of both levels.
RuleResult CheckSeccomp(const PodToCheck& pod);
RuleResult CheckProcMount(const PodToCheck& pod);
const std::vector<SecurityRule>& BaselineRules();
const std::vector<SecurityRule>& RestrictedRules();

// All of them: those that start first, the others, those for debugging.
template <typename Visit>
void ForEachContainer(const PodToCheck& pod, Visit visit) {
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"}) {
    const auto found = pod.spec.find(list);
    if (found == pod.spec.end()) continue;
    for (const Json& container : *found) visit(container);
  }
}
// The names of the containers for which `is` holds.
template <typename Is>
std::vector<std::string> ContainersThat(const PodToCheck& pod, Is is) {
  std::vector<std::string> names;
  ForEachContainer(pod, [&](const Json& container) {
    if (is(container)) names.push_back(StringAt(container, {"name"}));
  });
  return names;
}

// "a", "b"
std::string QuotedList(const std::vector<std::string>& items);
// One word or the other: for one, for more.
std::string_view Plural(size_t count, std::string_view one, std::string_view more);
// `container "a"`, `containers "a", "b"`.
std::string ContainersText(const std::vector<std::string>& names);
// `pod and container "a"`: who has set something.
std::string SettersText(bool pod, const std::vector<std::string>& containers);

}  // namespace pintle::server::kube
