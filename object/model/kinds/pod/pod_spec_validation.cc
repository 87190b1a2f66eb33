#include <re2/re2.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_annotations.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void ValidateToleration(const Json& toleration, const std::string& field, FieldErrors& errors) {
  const std::string key = StringAt(toleration, {"key"});
  const std::string op = StringAt(toleration, {"operator"});
  const std::string effect = StringAt(toleration, {"effect"});
  if (key.empty() && op != "Exists") {
    AddInvalid(errors, field + ".operator", op,
               "operator must be Exists when `key` is empty, which means \"match all values and "
               "all keys\"");
  }
  if (!At(toleration, {"tolerationSeconds"}).is_null() && effect != "NoExecute") {
    AddInvalid(errors, field + ".effect", effect,
               "effect must be 'NoExecute' when `tolerationSeconds` is set");
  }
  if (op == "Exists") {
    if (!StringAt(toleration, {"value"}).empty()) {
      AddInvalid(errors, field + ".operator", At(toleration, {"value"}),
                 "value must be empty when `operator` is 'Exists'");
    }
  } else if (op.empty() || op == "Equal") {
    const std::string value = StringAt(toleration, {"value"});
    AddComplaints(errors, field + ".operator", value, CheckLabelValue(value));
  }
}

void ValidateSearches(const Json& searches, const std::string& field, FieldErrors& errors) {
  static constexpr size_t kMostSearches = 32;
  static constexpr size_t kMostSearchCharacters = 2048;
  if (searches.size() > kMostSearches) {
    AddInvalid(errors, field, searches, "must not have more than 32 search paths");
  }
  size_t length = searches.empty() ? 0 : searches.size() - 1;
  for (size_t i = 0; i < searches.size(); ++i) {
    std::string search = searches[i].get<std::string>();
    length += search.size();
    if (search == ".") continue;
    if (search.ends_with('.')) search.pop_back();
    static const re2::RE2 kDomain(
        R"(_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?(\._?[a-z0-9]([-_a-z0-9]*[a-z0-9])?)*)");
    if (search.size() > 253)
      AddInvalid(errors, Indexed(field, i), search, "must be no more than 253 characters");
    if (!re2::RE2::FullMatch(search, kDomain))
      AddInvalid(errors, Indexed(field, i), search,
                 "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric "
                 "characters, '_', '-' or '.', and must start and end with an alphanumeric "
                 "character (e.g. 'example.com', regex used for validation is '" +
                     kDomain.pattern() + "')");
  }
  if (length > kMostSearchCharacters) {
    AddInvalid(errors, field, searches,
               "must not have more than 2048 characters (including spaces) in the search list");
  }
}

void ValidateDnsConfig(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& config = At(spec, {"dnsConfig"});
  const Json& servers = At(config, {"nameservers"});
  if (StringAt(spec, {"dnsPolicy"}) == "None") {
    if (config.is_null()) {
      return AddRequired(errors, field, "must provide `dnsConfig` when `dnsPolicy` is None");
    }
    if (servers.empty()) {
      return AddRequired(errors, field + ".nameservers",
                         "must provide at least one DNS nameserver when `dnsPolicy` is None");
    }
  }
  if (servers.size() > 3) {
    AddInvalid(errors, field + ".nameservers", servers, "must not have more than 3 nameservers");
  }
  ValidateSearches(At(config, {"searches"}), field + ".searches", errors);
  const Json& options = At(config, {"options"});
  for (size_t i = 0; i < options.size(); ++i) {
    if (StringAt(options[i], {"name"}).empty()) {
      AddRequired(errors, Indexed(field + ".options", i), "must not be empty");
    }
  }
}

void ValidateGates(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& scheduling = At(spec, {"schedulingGates"});
  std::set<std::string> names;
  for (size_t i = 0; i < scheduling.size(); ++i) {
    const std::string at = Indexed(field + ".schedulingGates", i);
    const std::string name = StringAt(scheduling[i], {"name"});
    AddComplaints(errors, at, name, CheckQualifiedName(name));
    if (!names.insert(name).second) AddDuplicate(errors, at, name);
  }
}

// The name that the kernel gets instead of the one made of hostname and subdomain.
void ValidateHostnameOverride(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& name = At(spec, {"hostnameOverride"});
  if (!name.is_string()) return;
  const std::string at = field + ".hostnameOverride";
  for (const char* other : {"hostNetwork", "setHostnameAsFQDN"}) {
    if (At(spec, {other}) == true) {
      AddForbidden(errors, at, std::string("may not be specified when ") + other + " is true");
    }
  }
}

void ValidatePlacement(const Json& spec, const std::string& field, const PodContext& pod,
                       FieldErrors& errors) {
  ValidatePodSecurity(spec, field, errors);
  ValidateAffinityRules(spec, field, errors);
  ValidateDnsConfig(spec, field + ".dnsConfig", errors);
  ValidateGates(spec, field, errors);
  ValidateTopologySpread(spec, field, errors);
  ValidateHostnameOverride(spec, field, errors);
  ValidateTolerations(At(spec, {"tolerations"}), field + ".tolerations", errors);
  ValidateOperatingSystem(spec, field, errors);
  if (pod.is_template && !At(spec, {"ephemeralContainers"}).empty()) {
    AddForbidden(errors, field + ".ephemeralContainers",
                 "ephemeral containers not allowed in pod template");
  }
}

void ValidateResourceClaims(const Json& spec, const std::string& field, PodContext& pod,
                            FieldErrors& errors) {
  const Json& claims = At(spec, {"resourceClaims"});
  for (size_t i = 0; i < claims.size(); ++i) {
    const std::string at = Indexed(field + ".resourceClaims", i);
    pod.claims.insert(StringAt(claims[i], {"name"}));
    const bool named = claims[i].contains("resourceClaimName");
    const bool templated = claims[i].contains("resourceClaimTemplateName");
    if (named == templated) {
      AddInvalid(errors, at, claims[i],
                 named ? "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be "
                         "specified"
                       : "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`");
    }
  }
}

}  // namespace

void ValidateTolerations(const Json& tolerations, const std::string& field, FieldErrors& errors) {
  for (size_t i = 0; i < tolerations.size(); ++i) {
    ValidateToleration(tolerations[i], Indexed(field, i), errors);
  }
}

void ValidatePodSpec(const Json& holder, const std::string& field, bool is_template,
                     FieldErrors& errors) {
  const Json& spec = At(holder, {"spec"});
  PodContext pod;
  pod.is_template = is_template;
  if (!is_template) pod.name = StringAt(holder, {"metadata", "name"});
  pod.lacks_service_account = !is_template && !spec.contains("serviceAccountName");
  pod.host_network = At(spec, {"hostNetwork"}) == true;
  pod.host_users = At(spec, {"hostUsers"}) != false;
  pod.restart_policy = StringAt(spec, {"restartPolicy"});
  const Json& grace_period = At(spec, {"terminationGracePeriodSeconds"});
  if (grace_period.is_number()) pod.grace_period = grace_period.get<int64_t>();
  ValidateVolumes(spec, field, pod, errors);
  ValidateResourceClaims(spec, field, pod, errors);
  ValidateContainers(spec, field, pod, errors);
  ValidatePodResources(spec, field, pod, errors);
  if (const Json& overhead = At(spec, {"overhead"}); !overhead.is_null())
    ValidateResources({{"limits", overhead}}, field + ".overhead", pod, errors);
  ValidatePlacement(spec, field, pod, errors);
}

void ValidatePodTemplate(const Json& pod_template, const std::string& field, FieldErrors& errors) {
  ValidateLabels(At(pod_template, {"metadata", "labels"}), field + ".labels", errors);
  ValidateAnnotations(At(pod_template, {"metadata", "annotations"}), field + ".annotations",
                      errors);
  ValidatePodAnnotations(pod_template, field + ".annotations", errors);
  ValidateAnnotatedProfiles(pod_template, field + ".", errors);
  ValidatePodSpec(pod_template, field + ".spec", /*is_template=*/true, errors);
}

}  // namespace pintle::model
