#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/admission_rules.h"
#include "object/model/kinds/apiserver/webhook_client.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void SetWebhookDefaults(Json& object) {
  ForEach(object, "webhooks", [](Json& hook) {
    for (const char* name : {"namespaceSelector", "objectSelector"}) MakeObject(hook, name);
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

void ValidateWebhook(const Json& hook, AdmissionCompiler& compiler, const std::string& field,
                     FieldErrors& errors) {
  ValidateQualifiedHookName(StringAt(hook, {"name"}), field + ".name", errors);
  const Json& rules = At(hook, {"rules"});
  for (size_t i = 0; i < rules.size(); ++i) {
    ValidateAdmissionRule(rules[i], Indexed(field + ".rules", i), errors);
  }
  ValidateHookClient(At(hook, {"clientConfig"}), field + ".clientConfig", errors);
  ValidateMatchConditions(At(hook, {"matchConditions"}), compiler, field + ".matchConditions",
                          errors);
}

void ValidateWebhooks(const Json& object, const Json*, FieldErrors& errors) {
  AdmissionCompiler compiler(nullptr, /*is_stored=*/false);
  const Json& hooks = At(object, {"webhooks"});
  for (size_t i = 0; i < hooks.size(); ++i) {
    const std::string at = Indexed("webhooks", i);
    ValidateWebhook(hooks[i], compiler, at, errors);
    ValidateReviewVersions(At(hooks[i], {"admissionReviewVersions"}),
                           at + ".admissionReviewVersions", errors);
  }
}

Resource WebhookRow(const char* kind, const char* plural) {
  Resource row = AdmissionRow(kind, plural);
  row.set_defaults = SetWebhookDefaults;
  row.validate = ValidateWebhooks;
  row.columns = {NameColumn(), {"Webhooks", "integer", "", "Number of webhooks.", 0}, AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), At(object, {"webhooks"}).size(),
            ObjectAge(object)};
  };
  return row;
}

}  // namespace

Resource MutatingWebhookConfigurationRow() {
  return WebhookRow("MutatingWebhookConfiguration", "mutatingwebhookconfigurations");
}

Resource ValidatingWebhookConfigurationRow() {
  return WebhookRow("ValidatingWebhookConfiguration", "validatingwebhookconfigurations");
}

}  // namespace pintle::model
