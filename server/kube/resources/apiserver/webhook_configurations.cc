#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "server/kube/resources/apiserver/admission_rules.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

void SetWebhookDefaults(Json& object, bool mutating) {
  ForEach(object, "webhooks", [mutating](Json& hook) {
    SetDefault(hook, "failurePolicy", "Fail");
    SetDefault(hook, "matchPolicy", "Equivalent");
    for (const char* name : {"namespaceSelector", "objectSelector"}) MakeObject(hook, name);
    SetDefault(hook, "timeoutSeconds", 10);
    if (mutating) SetDefault(hook, "reinvocationPolicy", "Never");
    SetRuleDefaults(hook, "rules");
    Json& client = MakeObject(hook, "clientConfig");
    if (client.contains("service")) SetDefault(client["service"], "port", 443);
  });
}

// With a domain of two parts at least behind the first.
void ValidateQualifiedHookName(const std::string& name, const std::string& field,
                               FieldErrors& errors) {
  if (name.empty()) return AddRequired(errors, field);
  const Complaints complaints = CheckDns1123Subdomain(name);
  if (!complaints.empty()) {
    AddInvalid(errors, field, name, absl::StrJoin(complaints, ","));
  } else if (std::count(name.begin(), name.end(), '.') < 2) {
    AddInvalid(errors, field, name,
               "should be a domain with at least three segments separated by dots");
  }
}

void ValidateHookUrl(const std::string& url, const std::string& field, FieldErrors& errors) {
  constexpr const char* kForm = "; desired format: https://host[/path]";
  const size_t colon = url.find("://");
  const std::string scheme = colon == std::string::npos ? "" : url.substr(0, colon);
  if (scheme != "https") {
    AddInvalid(errors, field, scheme,
               std::string("'https' is the only allowed URL scheme") + kForm);
  }
  std::string rest = colon == std::string::npos ? "" : url.substr(colon + 3);
  const auto cut = [&](char mark, const char* complaint) {
    const size_t at = rest.find(mark);
    if (at == std::string::npos) return;
    const std::string tail = rest.substr(at + 1);
    rest.resize(at);
    if (!tail.empty()) AddInvalid(errors, field, tail, complaint);
  };
  cut('#', "fragments are not permitted in the URL");
  cut('?', "query parameters are not permitted in the URL");
  const std::string authority = rest.substr(0, rest.find('/'));
  const size_t user = authority.rfind('@');
  const std::string host = user == std::string::npos ? authority : authority.substr(user + 1);
  if (host.empty()) AddInvalid(errors, field, "", std::string("host must be specified") + kForm);
  if (user != std::string::npos) {
    AddInvalid(errors, field, authority.substr(0, user),
               "user information is not permitted in the URL");
  }
}

void ValidateHookPath(const std::string& path, const std::string& field, FieldErrors& errors) {
  if (path.empty() || path == "/") return;
  if (path == "//") return AddInvalid(errors, field, path, "segment[0] may not be empty");
  if (!path.starts_with('/')) AddInvalid(errors, field, path, "must start with a '/'");
  std::string checked = path.substr(1);
  if (checked.ends_with('/')) checked.pop_back();
  const std::vector<std::string> segments = absl::StrSplit(checked, '/');
  for (size_t i = 0; i < segments.size(); ++i) {
    const std::string name = Indexed("segment", i);
    if (segments[i].empty()) {
      AddInvalid(errors, field, path, name + " may not be empty");
      continue;
    }
    for (const std::string& complaint : CheckDns1123Subdomain(segments[i])) {
      AddInvalid(errors, field, path, name + ": " + complaint);
    }
  }
}

void ValidateHookClient(const Json& client, const std::string& field, FieldErrors& errors) {
  const Json& url = At(client, {"url"});
  const Json& service = At(client, {"service"});
  if (url.is_null() == service.is_null()) {
    return AddRequired(errors, field, "exactly one of url or service is required");
  }
  if (!url.is_null()) return ValidateHookUrl(url.get<std::string>(), field + ".url", errors);
  const std::string at = field + ".service";
  for (const char* name : {"name", "namespace"}) {
    if (!StringAt(service, {name}).empty()) continue;
    AddRequired(errors, at + "." + name, std::string("service ") + name + " is required");
  }
  const int64_t port = IntAt(service, {"port"});
  if (port < 1 || port > 65535) {
    AddInvalid(errors, at + ".port", port,
               "port is not valid: must be between 1 and 65535, inclusive");
  }
  ValidateHookPath(StringAt(service, {"path"}), at + ".path", errors);
}

void ValidateReviewVersions(const Json& versions, const std::string& field, FieldErrors& errors) {
  if (versions.empty()) return AddRequired(errors, field, "must specify one of v1, v1beta1");
  std::set<std::string> seen;
  for (size_t i = 0; i < versions.size(); ++i) {
    const std::string version = versions[i].get<std::string>();
    const std::string at = Indexed(field, i);
    if (!seen.insert(version).second) {
      AddInvalid(errors, at, version, "duplicate version");
    } else {
      AddComplaints(errors, at, version, CheckDns1035Label(version));
    }
  }
  if (!seen.contains("v1") && !seen.contains("v1beta1")) {
    AddInvalid(errors, field, versions, "must include at least one of v1, v1beta1");
  }
}

void ValidateWebhook(const Json& hook, const std::string& field, FieldErrors& errors) {
  ValidateQualifiedHookName(StringAt(hook, {"name"}), field + ".name", errors);
  const Json& rules = At(hook, {"rules"});
  for (size_t i = 0; i < rules.size(); ++i) {
    ValidateAdmissionRule(rules[i], Indexed(field + ".rules", i), errors);
  }
  ValidateFailurePolicy(hook, field, errors);
  ValidateOneOf(hook, "matchPolicy", field, {"Equivalent", "Exact"}, errors);
  if (At(hook, {"sideEffects"}).is_null()) {
    AddRequired(errors, field + ".sideEffects", "must specify one of None, NoneOnDryRun");
  } else {
    ValidateOneOf(hook, "sideEffects", field, {"None", "NoneOnDryRun"}, errors);
  }
  const int64_t timeout = IntAt(hook, {"timeoutSeconds"}, 10);
  if (timeout < 1 || timeout > 30) {
    AddInvalid(errors, field + ".timeoutSeconds", timeout,
               "the timeout value must be between 1 and 30 seconds");
  }
  for (const char* name : {"namespaceSelector", "objectSelector"}) {
    ValidateLabelSelector(At(hook, {name}), field + "." + name, errors);
  }
  ValidateOneOf(hook, "reinvocationPolicy", field, {"IfNeeded", "Never"}, errors);
  ValidateHookClient(At(hook, {"clientConfig"}), field + ".clientConfig", errors);
  ValidateMatchConditions(At(hook, {"matchConditions"}), {"object", "oldObject", "request"},
                          field + ".matchConditions", errors);
}

void ValidateWebhooks(const Json& object, const Json*, FieldErrors& errors) {
  std::set<std::string> names;
  const Json& hooks = At(object, {"webhooks"});
  for (size_t i = 0; i < hooks.size(); ++i) {
    const std::string at = Indexed("webhooks", i);
    ValidateWebhook(hooks[i], at, errors);
    ValidateReviewVersions(At(hooks[i], {"admissionReviewVersions"}),
                           at + ".admissionReviewVersions", errors);
    const std::string name = StringAt(hooks[i], {"name"});
    if (!name.empty() && !names.insert(name).second) AddDuplicate(errors, at + ".name", name);
  }
}

Resource WebhookRow(const char* kind, const char* plural, bool mutating) {
  Resource row =
      PlainRow("admissionregistration.k8s.io", "io.k8s.api.admissionregistration.v1", kind, plural);
  row.namespaced = false;
  row.has_generation = true;
  row.unconditional_update = false;
  row.set_defaults = [mutating](Json& object) { SetWebhookDefaults(object, mutating); };
  row.validate = ValidateWebhooks;
  row.columns = {
      NameColumn(), {"Webhooks", "integer", "", "How many webhooks there are.", 0}, AgeColumn()};
  row.row = [](const Json& object, absl::Time now) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), At(object, {"webhooks"}).size(),
            ObjectAge(object, now)};
  };
  return row;
}

}  // namespace

Resource MutatingWebhookConfigurationRow() {
  return WebhookRow("MutatingWebhookConfiguration", "mutatingwebhookconfigurations", true);
}

Resource ValidatingWebhookConfigurationRow() {
  return WebhookRow("ValidatingWebhookConfiguration", "validatingwebhookconfigurations", false);
}

}  // namespace pintle::server::kube
