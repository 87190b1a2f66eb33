# Who may do what: rules as tables, and a façade that asks who asks.
pintle_test(kube_authorization_test
  SOURCES
    accounts_test.cc
    certificates_test.cc
    constrained_access_test.cc
    default_policy_test.cc
    escalation_test.cc
    node_restriction_test.cc
    node_test.cc
    policy_rule_test.cc
    rbac_test.cc
    recheck_test.cc
  DEPS pintle_kube)
