// AdmissionPolicy: a ValidatingAdmissionPolicy or a MutatingAdmissionPolicy with its expressions
// read, and what binds it to writes. Immutable; any thread.
// Source: kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "object/model/kinds/resource.h"
#include "server/kube/admission/expression_input.h"
#include "server/kube/admission/webhook/write_matcher.h"

namespace pintle::server::kube {

struct AdmissionPolicy {
  using Expression = AdmissionExpression;
  struct Check {
    Expression expression;
    std::string message;
    Expression message_expression;
    std::string reason;
  };
  struct Change {
    bool is_patch = false;  // of JSON; else what is applied
    Expression expression;
  };
  struct Note {
    std::string key;
    Expression value;
  };

  std::string name;
  WriteMatcher matcher;
  bool is_required = true;                // failurePolicy: Fail
  bool reinvokes = false;                 // reinvocationPolicy: IfNeeded
  std::string param_version, param_kind;  // "v1", "ConfigMap"; empty: it has none
  std::vector<Expression> conditions;
  PolicyVariables variables;
  std::vector<Check> checks;
  std::vector<Change> changes;
  std::vector<Note> notes;  // for the audit log

  // `object`: as it is stored, of either kind.
  static AdmissionPolicy Of(const Json& object);
};

struct PolicyBinding {
  std::string name;
  std::string policy;
  WriteMatcher matcher;
  Json params;  // paramRef; null: none
  bool denies = false, warns = false, audits = false;
  Json actions{};  // the same, as it is stored

  static PolicyBinding Of(const Json& object);
};

}  // namespace pintle::server::kube
