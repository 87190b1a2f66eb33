// PodSecurity: namespaces say by labels which of the Pod Security Standards their pods must keep
// (enforce), and about which their makers are told (warn). Templates of workloads are only told
// about: it is their pods that are refused. What "audit" names goes to the audit log.
// Source: k8s.io/pod-security-admission.
#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/release.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/pod_standards.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/metrics/metric_family.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kSecurityLabel = "pod-security.kubernetes.io/";
constexpr int64_t kMostPodsToCheck = 500;  // when a namespace's labels change

struct SecurityPolicies {
  SecurityPolicy enforce, audit, warn;
  FieldErrors errors;

  bool matter() const {
    return std::max({enforce.level, audit.level, warn.level}) != SecurityLevel::kPrivileged;
  }
};

// What is misspelt is "restricted" where it is enforced, and nothing elsewhere.
SecurityPolicies PoliciesOf(const Json& name_space, const PodSecurityConfig& config) {
  SecurityPolicies policies{config.enforce, config.audit, config.warn, {}};
  const Json& labels = At(name_space, {"metadata", "labels"});
  const auto read = [&](const char* mode, SecurityPolicy& policy) {
    const std::string key = StrCat(kSecurityLabel, mode);
    if (const Json& level = At(labels, {key}); level.is_string()) {
      if (!policy.SetLevel(level.get<std::string>())) {
        AddInvalid(policies.errors, Keyed("metadata.labels", key), level,
                   "must be one of privileged, baseline, restricted");
        if (&policy != &policies.enforce) policy.level = SecurityLevel::kPrivileged;
      }
    }
    const std::string version_key = StrCat(key, "-version");
    if (const Json& version = At(labels, {version_key}); version.is_string()) {
      if (!policy.SetVersion(version.get<std::string>()))
        AddInvalid(policies.errors, Keyed("metadata.labels", version_key), version,
                   "must be \"latest\" or \"v1.x\"");
    }
  };
  read("enforce", policies.enforce);
  read("audit", policies.audit);
  read("warn", policies.warn);
  // Without a level of its own, `warn` tells of what `enforce` will reject.
  if (!labels.contains("pod-security.kubernetes.io/warn") && policies.errors.empty() &&
      labels.contains("pod-security.kubernetes.io/enforce") &&
      policies.enforce.level > policies.warn.level) {
    policies.warn.level = policies.enforce.level;
    if (!labels.contains("pod-security.kubernetes.io/warn-version"))
      policies.warn.minor = policies.enforce.minor;
  }
  return policies;
}

const PodSecurityConfig& SecurityConfigOf(const AdmissionRequest& request) {
  return request.context.admission->config().pod_security;
}

bool HasExemptRuntime(const PodSecurityConfig& config, const Json& spec) {
  return !config.exempt_runtime_classes.empty() &&
         std::ranges::count(config.exempt_runtime_classes, StringAt(spec, {"runtimeClassName"})) >
             0;
}

// Null: the pod is not exempt.
const char* ExemptionOf(const AdmissionRequest& request, const Json& spec) {
  const PodSecurityConfig& config = SecurityConfigOf(request);
  const RequestInfo& info = request.context.info;
  if (std::ranges::count(config.exempt_namespaces, info.name_space) > 0) return "namespace";
  if (info.user != nullptr && std::ranges::count(config.exempt_users, info.user->name) > 0)
    return "user";
  return HasExemptRuntime(config, spec) ? "runtimeClass" : nullptr;
}

Result<SecurityPolicies> PoliciesFor(AdmissionRequest& request, const Json& spec) {
  static const Resource* const namespaces = FindResource("", "v1", "namespaces");
  request.pod_security_verdicts.clear();  // the step may be repeated
  if (const char* exemption = ExemptionOf(request, spec)) {
    request.pod_security_verdicts.emplace_back();
    if (AuditNotes* notes = request.context.audit_notes)
      (*notes)[StrCat(kSecurityLabel, "exempt")] = exemption;
    return SecurityPolicies();
  }
  const PodSecurityConfig& config = SecurityConfigOf(request);
  KUBE_RETURN_IF_ERROR(KnowNamespace(request));
  const StoredPair& pair = request.name_space;
  // Most namespaces have no such label, and their text says so.
  if (!pair || (pair.value.starts_with('{') && !Contains(pair.value, kSecurityLabel)))
    return SecurityPolicies{config.enforce, config.audit, config.warn, {}};
  KUBE_ASSIGN_OR_RETURN(const Json name_space, DecodeStored(*namespaces, pair));
  return PoliciesOf(name_space, config);
}

void WarnOfExemption(AdmissionRequest& request, const Json& name_space,
                     const SecurityPolicies& policies) {
  const PodSecurityConfig& config = SecurityConfigOf(request);
  std::vector<std::string> ignored;
  for (const auto& [mode, policy, usual] : {std::tuple("enforce", policies.enforce, config.enforce),
                                            std::tuple("audit", policies.audit, config.audit),
                                            std::tuple("warn", policies.warn, config.warn)}) {
    if (policy.level != SecurityLevel::kPrivileged && policy != usual &&
        At(name_space, {"metadata", "labels"}).contains(StrCat(kSecurityLabel, mode)))
      ignored.push_back(StrCat(mode, "=", policy.Text()));
  }
  if (ignored.empty()) return;
  request.warnings.push_back(StrCat("namespace ", Quoted(Name(name_space)),
                                    " is exempt from Pod Security, and the policy (",
                                    Join(ignored, ", "), ") will be ignored"));
}

void CountVerdict(AdmissionRequest& request, const char* mode, const SecurityPolicy& policy,
                  bool allows) {
  const std::string text = policy.Text();  // "baseline:v1.30"
  const size_t colon = text.find(':');
  std::string version =
      policy.level == SecurityLevel::kPrivileged ? "latest" : text.substr(colon + 1);
  if (version != "latest" && policy.minor > kKubernetesMinor) version = "future";
  request.pod_security_verdicts.push_back(
      LabelValues({allows ? "allow" : "deny", text.substr(0, colon), version, mode}));
}

void WarnOf(AdmissionRequest& request, const SecurityPolicy& policy, const Json& metadata,
            const Json& spec) {
  const std::vector<Violation> violations = FindViolations(policy, metadata, spec);
  if (violations.empty()) return;
  CountVerdict(request, "warn", policy, /*allows=*/false);
  request.warnings.push_back(
      StrCat("would violate PodSecurity ", Quoted(policy.Text()), ": ", DetailsOf(violations)));
}

void NoteOf(AdmissionRequest& request, const SecurityPolicy& policy, const Json& metadata,
            const Json& spec) {
  AuditNotes* const notes = request.context.audit_notes;
  if (policy.level == SecurityLevel::kPrivileged) return;
  const std::vector<Violation> violations = FindViolations(policy, metadata, spec);
  if (violations.empty()) return;
  CountVerdict(request, "audit", policy, /*allows=*/false);
  if (notes == nullptr) return;
  (*notes)[StrCat(kSecurityLabel, "audit-violations")] =
      StrCat("would violate PodSecurity ", Quoted(policy.Text()), ": ", DetailsOf(violations));
}

// All else that the standards look at cannot change.
bool HasOtherImages(const Json& pod, const Json& old) {
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"}) {
    const Json& now = At(pod, {"spec", list});
    const Json& before = At(old, {"spec", list});
    if (now.size() != before.size()) return true;
    for (size_t i = 0; i < now.size(); ++i) {
      if (At(now[i], {"image"}) != At(before[i], {"image"})) return true;
    }
  }
  return false;
}

struct AlikePods {
  std::string first;
  size_t count = 0;
};

std::string WarningOf(const std::string& reasons, const AlikePods& pods) {
  const size_t others = pods.count - 1;
  if (others == 0) return StrCat(pods.first, ": ", reasons);
  return StrCat(pods.first, " (and ", others, Plural(others, " other pod): ", " other pods): "),
                reasons);
}

Result<Done> WarnOfPodsIn(AdmissionRequest& request, const std::string& name_space,
                          const SecurityPolicy& policy) {
  static const Resource* const pods = FindResource("", "v1", "pods");
  kv::RangeRequest wanted;
  wanted.range = CollectionRange(*pods, name_space);
  wanted.limit = kMostPodsToCheck;
  wanted.max_bytes = 32 * kMaxPageBytes;
  KUBE_ASSIGN_OR_RETURN(const PairPage found, ReadPairs(request.view, wanted));
  std::map<std::string, AlikePods> by_reasons;
  for (const StoredPair& pair : found.pairs) {
    KUBE_ASSIGN_OR_RETURN(const Json pod, DecodeStored(*pods, pair));
    if (HasExemptRuntime(SecurityConfigOf(request), At(pod, {"spec"}))) continue;
    const std::string reasons =
        ReasonsOf(FindViolations(policy, At(pod, {"metadata"}), At(pod, {"spec"})));
    if (reasons.empty()) continue;
    AlikePods& alike = by_reasons[reasons];
    if (alike.count++ == 0) alike.first = Name(pod);
  }
  std::vector<std::string>& warnings = request.warnings;
  if (found.more)
    warnings.push_back(StrCat("new PodSecurity enforce level only checked against the first ",
                              found.pairs.size(), " of ", found.count, " existing pods"));
  if (by_reasons.empty()) return Done{};
  warnings.push_back(StrCat("existing pods in namespace ", Quoted(name_space),
                            " violate the new PodSecurity enforce level ", Quoted(policy.Text())));
  std::vector<std::string> lines;
  for (const auto& [reasons, alike] : by_reasons) lines.push_back(WarningOf(reasons, alike));
  std::sort(lines.begin(), lines.end());
  warnings.insert(warnings.end(), lines.begin(), lines.end());
  return Done{};
}

bool SameComplaints(const FieldErrors& left, const FieldErrors& right) {
  return std::equal(left.begin(), left.end(), right.begin(), right.end(),
                    [](const FieldError& a, const FieldError& b) {
                      return a.field == b.field && a.message == b.message;
                    });
}

}  // namespace

Result<Done> CheckNamespaceSecurity(AdmissionRequest& request, const Json& name_space) {
  const PodSecurityConfig& config = SecurityConfigOf(request);
  const SecurityPolicies policies = PoliciesOf(name_space, config);
  const SecurityPolicies old =
      request.is_create() ? SecurityPolicies() : PoliciesOf(*request.old, config);
  if (!policies.errors.empty() && !SameComplaints(policies.errors, old.errors))
    return Invalid(*request.context.info.resource, Name(name_space), policies.errors);
  const bool is_stricter =
      policies.enforce.minor != old.enforce.minor || policies.enforce.level > old.enforce.level;
  if (std::ranges::count(config.exempt_namespaces, Name(name_space)) > 0) {
    if (request.is_create() || is_stricter) WarnOfExemption(request, name_space, policies);
    return Done{};
  }
  if (request.is_create() || !is_stricter) return Done{};
  if (policies.enforce.level == SecurityLevel::kPrivileged) return Done{};
  return WarnOfPodsIn(request, Name(name_space), policies.enforce);
}

Result<Done> CheckPodSecurity(AdmissionRequest& request, const Json& pod) {
  if (!request.is_create() && !HasOtherImages(pod, *request.old)) return Done{};
  KUBE_ASSIGN_OR_RETURN(const SecurityPolicies policies, PoliciesFor(request, At(pod, {"spec"})));
  if (ExemptionOf(request, At(pod, {"spec"})) != nullptr) return Done{};
  if (AuditNotes* notes = request.context.audit_notes)
    (*notes)[StrCat(kSecurityLabel, "enforce-policy")] = policies.enforce.Text();
  const Json& metadata = At(pod, {"metadata"});
  const Json& spec = At(pod, {"spec"});
  NoteOf(request, policies.audit, metadata, spec);
  const std::vector<Violation> violations = FindViolations(policies.enforce, metadata, spec);
  CountVerdict(request, "enforce", policies.enforce, violations.empty());
  if (!violations.empty())
    return RefusedByAdmission(request, pod,
                              StrCat("violates PodSecurity ", Quoted(policies.enforce.Text()), ": ",
                                     DetailsOf(violations)));
  WarnOf(request, policies.warn, metadata, spec);
  return Done{};
}

Result<Done> CheckTemplateSecurity(AdmissionRequest& request, const Json& object) {
  const Json& pod_template = TemplateOf(*request.context.info.resource, object);
  KUBE_ASSIGN_OR_RETURN(const SecurityPolicies policies,
                        PoliciesFor(request, At(pod_template, {"spec"})));
  if (!policies.matter()) return Done{};
  NoteOf(request, policies.audit, At(pod_template, {"metadata"}), At(pod_template, {"spec"}));
  WarnOf(request, policies.warn, At(pod_template, {"metadata"}), At(pod_template, {"spec"}));
  return Done{};
}

}  // namespace pintle::server::kube
