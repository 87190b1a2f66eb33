#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

constexpr const char* kRbacGroup = "rbac.authorization.k8s.io";

void ValidatePolicyRule(const Json& rule, bool namespaced, const std::string& field,
                        FieldErrors& errors) {
  const Json& groups = At(rule, {"apiGroups"});
  const Json& resources = At(rule, {"resources"});
  const Json& urls = At(rule, {"nonResourceURLs"});
  if (!urls.empty()) {
    const std::string at = field + ".nonResourceURLs";
    if (namespaced) {
      AddInvalid(errors, at, urls, "namespaced rules cannot apply to non-resource URLs");
    }
    if (!groups.empty() || !resources.empty() || !At(rule, {"resourceNames"}).empty()) {
      AddInvalid(errors, at, urls,
                 "rules cannot apply to both regular resources and non-resource URLs");
    }
    return;
  }
  if (groups.empty()) {
    AddRequired(errors, field + ".apiGroups", "resource rules must supply at least one api group");
  }
  if (resources.empty()) {
    AddRequired(errors, field + ".resources", "resource rules must supply at least one resource");
  }
}

void ValidateRoleRules(const Json& role, bool namespaced, FieldErrors& errors) {
  const Json& rules = At(role, {"rules"});
  for (size_t i = 0; i < rules.size(); ++i) {
    ValidatePolicyRule(rules[i], namespaced, Indexed("rules", i), errors);
  }
}

void SetBindingDefaults(Json& binding) {
  Json& role = MakeObject(binding, "roleRef");
  if (StringAt(role, {"apiGroup"}).empty()) role["apiGroup"] = kRbacGroup;
  ForEach(binding, "subjects", [](Json& subject) {
    const std::string kind = StringAt(subject, {"kind"});
    if (kind == "User" || kind == "Group") SetDefault(subject, "apiGroup", kRbacGroup);
  });
}

void ValidateSubject(const Json& subject, bool namespaced, const std::string& field,
                     FieldErrors& errors) {
  const std::string name = StringAt(subject, {"name"});
  const std::string kind = StringAt(subject, {"kind"});
  const std::string group = StringAt(subject, {"apiGroup"});
  if (kind == "User" || kind == "Group") {
    if (group != kRbacGroup) AddNotSupported(errors, field + ".apiGroup", group, {kRbacGroup});
  } else if (kind == "ServiceAccount") {
    if (!name.empty()) {
      AddComplaints(errors, field + ".name", name, CheckDns1123Subdomain(name));
    }
    if (!group.empty()) AddNotSupported(errors, field + ".apiGroup", group, {""});
    if (!namespaced && StringAt(subject, {"namespace"}).empty()) {
      AddRequired(errors, field + ".namespace");
    }
  }
}

void ValidateRoleBinding(const Json& binding, const Json* old, bool namespaced,
                         FieldErrors& errors) {
  const Json& role = At(binding, {"roleRef"});
  const std::string group = StringAt(role, {"apiGroup"});
  const std::string kind = StringAt(role, {"kind"});
  if (namespaced) {
    if (kind != "Role" && kind != "ClusterRole") {
      AddNotSupported(errors, "roleRef.kind", kind, {"Role", "ClusterRole"});
    }
  } else if (kind != "ClusterRole") {
    AddNotSupported(errors, "roleRef.kind", kind, {"ClusterRole"});
  }
  const std::string name = StringAt(role, {"name"});
  const Json& subjects = At(binding, {"subjects"});
  for (size_t i = 0; i < subjects.size(); ++i) {
    ValidateSubject(subjects[i], namespaced, Indexed("subjects", i), errors);
  }
  if (old != nullptr && !SemanticEqual(role, At(*old, {"roleRef"}))) {
    AddInvalidText(
        errors, "roleRef",
        "rbac.RoleRef{APIGroup:\"" + group + "\", Kind:\"" + kind + "\", Name:\"" + name + "\"}",
        "cannot change roleRef");
  }
}

// Names of the subjects of one kind.
std::string SubjectNames(const Json& binding, std::string_view kind) {
  std::string text;
  for (const Json& subject : At(binding, {"subjects"})) {
    if (StringAt(subject, {"kind"}) != kind) continue;
    if (!text.empty()) text += ", ";
    if (kind == "ServiceAccount") text += StringAt(subject, {"namespace"}) + "/";
    text += StringAt(subject, {"name"});
  }
  return text;
}

std::vector<Json> BindingCells(const Json& binding) {
  return {StringAt(binding, {"metadata", "name"}),
          StringAt(binding, {"roleRef", "kind"}) + "/" + StringAt(binding, {"roleRef", "name"}),
          ObjectAge(binding),
          SubjectNames(binding, "User"),
          SubjectNames(binding, "Group"),
          SubjectNames(binding, "ServiceAccount")};
}

Resource RbacRow(const char* kind, const char* plural, bool namespaced) {
  Resource row = PlainRow(kRbacGroup, "io.k8s.api.rbac.v1", kind, plural);
  row.namespaced = namespaced;
  row.name_rule = NameRule::kPathSegment;
  row.create_on_update = true;
  row.unobeyed = "Pintle stores roles and role bindings, but RBAC authorization is not enabled";
  row.reconciler = Reconciler::kApiServer;
  return row;
}

Resource RbacBindingRow(const char* kind, const char* plural, bool namespaced) {
  Resource row = RbacRow(kind, plural, namespaced);
  row.set_defaults = SetBindingDefaults;
  row.validate = [namespaced](const Json& object, const Json* old, FieldErrors& errors) {
    ValidateRoleBinding(object, old, namespaced, errors);
  };
  row.columns = {NameColumn(),
                 TextColumn("Role", "Role that is granted."),
                 AgeColumn(),
                 WideColumn("Users", "string", "Users in the binding."),
                 WideColumn("Groups", "string", "Groups in the binding."),
                 WideColumn("ServiceAccounts", "string", "Service accounts in the binding.")};
  row.row = BindingCells;
  return row;
}

}  // namespace

Resource RoleRow() {
  Resource row = RbacRow("Role", "roles", /*namespaced=*/true);
  row.validate = [](const Json& object, const Json*, FieldErrors& errors) {
    ValidateRoleRules(object, /*namespaced=*/true, errors);
  };
  PrintCreationTime(row);
  return row;
}

Resource ClusterRoleRow() {
  Resource row = RbacRow("ClusterRole", "clusterroles", /*namespaced=*/false);
  row.validate = [](const Json& object, const Json*, FieldErrors& errors) {
    ValidateRoleRules(object, /*namespaced=*/false, errors);
  };
  PrintCreationTime(row);
  return row;
}

Resource RoleBindingRow() {
  return RbacBindingRow("RoleBinding", "rolebindings", /*namespaced=*/true);
}

Resource ClusterRoleBindingRow() {
  return RbacBindingRow("ClusterRoleBinding", "clusterrolebindings", /*namespaced=*/false);
}

}  // namespace pintle::model
