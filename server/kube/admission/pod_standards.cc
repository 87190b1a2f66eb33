#include "server/kube/admission/pod_standards.h"

#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::kube {

bool SecurityPolicy::SetLevel(std::string_view text) {
  if (text == "privileged") {
    level = SecurityLevel::kPrivileged;
  } else if (text == "baseline") {
    level = SecurityLevel::kBaseline;
  } else {
    level = SecurityLevel::kRestricted;
    return text == "restricted";
  }
  return true;
}

bool SecurityPolicy::SetVersion(std::string_view text) {
  minor = kLatest;
  if (text == "latest") return true;
  if (!text.starts_with("v1.")) return false;
  text.remove_prefix(3);
  int64_t number = 0;
  const bool is_plain = !text.empty() && text.size() < 6 &&
                        text.find_first_not_of("0123456789") == std::string_view::npos &&
                        (text.size() == 1 || text[0] != '0');
  if (!is_plain || !ParseInteger(text, number)) return false;
  minor = static_cast<int>(number);
  return true;
}

std::string SecurityPolicy::Text() const {
  static constexpr std::string_view kLevels[] = {"privileged", "baseline", "restricted"};
  const std::string version = minor == kLatest ? "latest" : StrCat("v1.", minor);
  return StrCat(kLevels[static_cast<int>(level)], ":", version);
}

std::vector<Violation> FindViolations(const SecurityPolicy& policy, const Json& metadata,
                                      const Json& spec) {
  std::vector<Violation> violations;
  if (policy.level == SecurityLevel::kPrivileged || !spec.is_object()) return violations;
  const PodToCheck pod{metadata, spec, policy.minor};
  const bool is_restricted = policy.level == SecurityLevel::kRestricted;
  const auto apply = [&](const SecurityRule& rule) {
    if (pod.minor < rule.since || (is_restricted && pod.minor >= rule.replaced_since)) return;
    if (pod.minor >= rule.host_users_only_since && At(spec, {"hostUsers"}) == false) return;
    if (RuleResult violation = rule.check(pod)) violations.push_back(*std::move(violation));
  };
  for (const SecurityRule& rule : BaselineRules()) apply(rule);
  if (!is_restricted) return violations;
  for (const SecurityRule& rule : RestrictedRules()) apply(rule);
  return violations;
}

std::string ReasonsOf(const std::vector<Violation>& violations) {
  std::string text;
  for (const Violation& each : violations) StrAppend(&text, text.empty() ? "" : ", ", each.reason);
  return text;
}

std::string DetailsOf(const std::vector<Violation>& violations) {
  std::string text;
  for (const Violation& each : violations)
    StrAppend(&text, text.empty() ? "" : ", ", each.reason, " (", each.detail, ")");
  return text;
}

std::string QuotedList(const std::vector<std::string>& items) {
  return StrCat("\"", Join(items, "\", \""), "\"");
}

std::string_view Plural(size_t count, std::string_view one, std::string_view more) {
  return count == 1 ? one : more;
}

std::string ContainersText(const std::vector<std::string>& names) {
  return StrCat(Plural(names.size(), "container ", "containers "), QuotedList(names));
}

std::string SettersText(bool pod, const std::vector<std::string>& containers) {
  if (containers.empty()) return pod ? "pod" : "";
  return StrCat(pod ? "pod and " : "", ContainersText(containers));
}

}  // namespace pintle::server::kube
