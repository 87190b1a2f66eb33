// Questions about who somebody is and what they may do. They are answered and never stored.
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// An unknown operator is allowed, since it may come from a newer server.
void ValidateReviewSelector(const Json& attributes, std::string_view name, FieldErrors& errors) {
  const Json &selector = At(attributes, {name}), &requirements = At(selector, {"requirements"});
  if (selector.is_null()) return;
  const std::string at = StrCat("spec.resourceAttributes.", name),
                    raw = StringAt(selector, {"rawSelector"});
  if (!raw.empty() && !requirements.empty())
    AddInvalid(errors, at + ".rawSelector", raw,
               "may not specified at the same time as requirements");
  if (raw.empty() && requirements.empty())
    AddRequired(errors, at + ".requirements",
                StrCat("when ", at, " is specified, requirements or rawSelector is required"));
  const bool of_labels = name == "labelSelector";
  for (size_t i = 0; i < requirements.size(); ++i) {
    const std::string item = Indexed(at + ".requirements", i);
    if (!of_labels && StringAt(requirements[i], {"key"}).empty())
      AddRequired(errors, item + ".key", "must be specified");
    FieldErrors found;
    ValidateLabelSelector({{"matchExpressions", Json::array({requirements[i]})}}, "", found);
    for (const FieldError& error : found) {
      const std::string member = error.field.substr(error.field.rfind('.'));
      if (of_labels ? member != ".operator" : member == ".values")
        errors.Add({error.type, item + member, error.message});
    }
  }
}

void ValidateAccessReview(std::string_view kind, const Json& review, FieldErrors& errors) {
  const Json &spec = At(review, {"spec"}), &metadata = At(review, {"metadata"});
  const Json &resource = At(spec, {"resourceAttributes"}),
             &path = At(spec, {"nonResourceAttributes"});
  if (!resource.is_null() && !path.is_null())
    AddInvalid(errors, "spec.nonResourceAttributes", path,
               "cannot be specified in combination with resourceAttributes");
  if (resource.is_null() && path.is_null())
    AddInvalid(errors, "spec.resourceAttributes", resource,
               "exactly one of nonResourceAttributes or resourceAttributes must be specified");
  if (!kind.starts_with("Self") && StringAt(spec, {"user"}).empty() && At(spec, {"groups"}).empty())
    AddInvalid(errors, "spec.user", "", "at least one of user or group must be specified");
  for (const char* name : {"fieldSelector", "labelSelector"})
    ValidateReviewSelector(resource, name, errors);
  const bool is_local = kind.starts_with("Local");
  for (const char* name : {"name", "generateName", "resourceVersion", "generation", "labels",
                           "annotations", "ownerReferences", "finalizers"}) {
    if (At(metadata, {name}).empty()) continue;
    AddInvalid(errors, "metadata", metadata,
               is_local ? "must be empty except for namespace" : "must be empty");
    break;
  }
  if (!is_local) return;
  if (!resource.is_null() && At(resource, {"namespace"}) != At(metadata, {"namespace"}))
    AddInvalid(errors, "spec.resourceAttributes.namespace", StringAt(resource, {"namespace"}),
               "must match metadata.namespace");
  if (!path.is_null())
    AddInvalid(errors, "spec.nonResourceAttributes", path, "disallowed on this kind of request");
}

Resource ReviewRow(const char* group, const char* package, const char* kind, const char* plural) {
  Resource row = PlainRow(group, package, kind, plural);
  row.namespaced = false;
  row.verbs = {"create"};
  row.is_review = true;
  return row;
}

Resource AccessReviewRow(const char* kind, const char* plural) {
  Resource row = ReviewRow("authorization.k8s.io", "io.k8s.api.authorization.v1", kind, plural);
  if (row.kind.ends_with("AccessReview"))
    row.validate = [kind](const Json& review, const Json*, FieldErrors& errors) {
      ValidateAccessReview(kind, review, errors);
    };
  return row;
}

}  // namespace

std::vector<Resource> AuthenticationReviewRows() {
  constexpr const char* kGroup = "authentication.k8s.io";
  constexpr const char* kPackage = "io.k8s.api.authentication.v1";
  return {ReviewRow(kGroup, kPackage, "SelfSubjectReview", "selfsubjectreviews"),
          ReviewRow(kGroup, kPackage, "TokenReview", "tokenreviews")};
}

std::vector<Resource> AccessReviewRows() {
  std::vector<Resource> rows = {
      AccessReviewRow("LocalSubjectAccessReview", "localsubjectaccessreviews"),
      AccessReviewRow("SelfSubjectAccessReview", "selfsubjectaccessreviews"),
      AccessReviewRow("SelfSubjectRulesReview", "selfsubjectrulesreviews"),
      AccessReviewRow("SubjectAccessReview", "subjectaccessreviews")};
  rows.front().namespaced = true;
  return rows;
}

}  // namespace pintle::model
