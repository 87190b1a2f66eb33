// Roles and their bindings.
#include <gtest/gtest.h>

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

TEST(Roles, AreChecked) {
  constexpr const char* kRole =
      R"({"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["get"]}]})";
  for (const char* kind : {"Role", "ClusterRole"}) {
    ExpectProblems(
        kind, kRole,
        {{"{}", {}},
         {R"({"rules":null})", {}},
         {R"({"rules":[{}]})",
          {"rules[0].verbs: Required value: verbs must contain at least one value",
           "rules[0].apiGroups: Required value: resource rules must supply at least one api group",
           "rules[0].resources: Required value: resource rules must supply at least one "
           "resource"}}});
  }
  constexpr const char* kUrls = R"({"rules":[{"nonResourceURLs":["/healthz"],"verbs":["get"]}]})";
  ExpectProblems("ClusterRole", kUrls, {{"{}", {}}});
  ExpectProblems("Role", kUrls,
                 {{"{}",
                   {"rules[0].nonResourceURLs: Invalid value: [\"/healthz\"]: namespaced "
                    "rules cannot apply to non-resource URLs"}}});
  ExpectProblems("ClusterRole", R"({"aggregationRule":{}})",
                 {{"{}",
                   {"aggregationRule.clusterRoleSelectors: Required value: at least one "
                    "clusterRoleSelector required if aggregationRule is non-nil"}}});
  EXPECT_EQ(CellsOf("Role", "{}"), (Lines{"n", "2023-11-14T22:08:20Z"}));
}

constexpr const char* kBinding = R"({"roleRef":{"kind":"ClusterRole","name":"view"},
    "subjects":[{"kind":"User","name":"jane"},{"kind":"ServiceAccount","name":"s","namespace":"a"}]})";

TEST(RoleBindings, GetTheirGroups) {
  ExpectDefaults("RoleBinding", kBinding, R"({
      "roleRef":{"apiGroup":"rbac.authorization.k8s.io"},
      "subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"User","name":"jane"},
                  {"kind":"ServiceAccount","name":"s","namespace":"a"}]})");
}

TEST(RoleBindings, AreChecked) {
  ExpectProblems(
      "ClusterRoleBinding", kBinding,
      {{"{}", {}},
       {R"({"roleRef":{"kind":"Role"}})",
        {"roleRef.kind: Unsupported value: \"Role\": supported values: \"ClusterRole\""}},
       {R"({"subjects":[{"kind":"ServiceAccount","name":"s"}]})",
        {"subjects[0].namespace: Required value"}},
       {R"({"subjects":[{"kind":"Robot"}]})",
        {"subjects[0].name: Required value",
         "subjects[0].kind: Unsupported value: \"Robot\": supported values: \"ServiceAccount\", "
         "\"User\", \"Group\""}}});
  ExpectProblems(
      "RoleBinding", kBinding,
      {{R"({"roleRef":{"kind":"Role"},"subjects":[{"kind":"ServiceAccount","name":"s"}]})", {}},
       {R"({"roleRef":null})",
        {"roleRef.kind: Unsupported value: \"\": supported values: \"Role\", "
         "\"ClusterRole\"",
         "roleRef.name: Required value"}}});
  ExpectUpdateProblems(
      "RoleBinding", kBinding,
      {{R"({"subjects":null})", {}},
       {R"({"roleRef":{"name":"edit"}})",
        {"roleRef: Invalid value: rbac.RoleRef{APIGroup:\"rbac.authorization.k8s.io\", "
         "Kind:\"ClusterRole\", Name:\"edit\"}: cannot change roleRef"}}});
  EXPECT_EQ(CellsOf("RoleBinding", kBinding),
            (Lines{"n", "ClusterRole/view", "5m", "jane", "", "a/s"}));
}

}  // namespace
}  // namespace pintle::model
