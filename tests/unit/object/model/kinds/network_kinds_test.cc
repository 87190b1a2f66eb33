// Network policies, ingresses and their classes.
#include <gtest/gtest.h>

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

TEST(NetworkPolicies, GetProtocolAndTypes) {
  ExpectDefaults("NetworkPolicy", R"({"metadata":{}})",
                 R"({"spec":{"podSelector":{},"policyTypes":["Ingress"]}})");
  ExpectDefaults("NetworkPolicy",
                 R"({"spec":{"podSelector":{},"egress":[{"ports":[{"port":53}]}]}})",
                 R"({"spec":{"egress":[{"ports":[{"port":53,"protocol":"TCP"}]}],
                     "policyTypes":["Ingress","Egress"]}})");
}

TEST(NetworkPolicies, AreChecked) {
  ExpectProblems(
      "NetworkPolicy", R"({"spec":{"podSelector":{"matchLabels":{"app":"db"}}}})",
      {{R"({"spec":{"ingress":[{"from":[{"podSelector":{}},{"namespaceSelector":{}},
            {"ipBlock":{"cidr":"10.0.0.0/8","except":["10.1.0.0/16"]}}],
            "ports":[{"port":80,"endPort":90},{"port":"http"}]}]}})",
        {}},
       {R"({"spec":{"ingress":[{"from":[{}]}]}})",
        {"spec.ingress[0].from[0]: Required value: must specify a peer"}},
       {R"({"spec":{"egress":[{"to":[{"podSelector":{},"ipBlock":{"cidr":"::/0"}}]}]}})",
        {"spec.egress[0].to[0]: Forbidden: may not specify both ipBlock and another peer"}},
       {R"({"spec":{"ingress":[{"from":[{"ipBlock":{"cidr":"10.0.0.0"}}]}]}})",
        {"spec.ingress[0].from[0].ipBlock.cidr: Invalid value: \"10.0.0.0\": must be a valid CIDR "
         "value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"}},
       {R"({"spec":{"ingress":[{"from":[{"ipBlock":{"cidr":"10.0.0.0/12",
            "except":["10.16.0.0/16","10.0.0.0/12"]}}]}]}})",
        {"spec.ingress[0].from[0].ipBlock.except[0]: Invalid value: \"10.16.0.0/16\": must be a "
         "strict subset of `cidr`",
         "spec.ingress[0].from[0].ipBlock.except[1]: Invalid value: \"10.0.0.0/12\": must be a "
         "strict subset of `cidr`"}},
       {R"({"spec":{"ingress":[{"ports":[{"port":80,"endPort":79},{"endPort":80},
            {"port":"http","endPort":80}]}]}})",
        {"spec.ingress[0].ports[0].endPort: Invalid value: 79: must be greater than or equal to "
         "`port`",
         "spec.ingress[0].ports[1].endPort: Invalid value: 80: may not be specified when `port` is "
         "not specified",
         "spec.ingress[0].ports[2].endPort: Invalid value: 80: may not be specified when `port` is "
         "non-numeric"}},
       {R"({"spec":{"policyTypes":["Inwards"]}})",
        {"spec.policyTypes[0]: Unsupported value: \"Inwards\": supported values: \"Ingress\", "
         "\"Egress\""}}});
}

TEST(NetworkPolicies, PrintTheirPods) {
  EXPECT_EQ(CellsOf("NetworkPolicy", R"({"spec":{"podSelector":{"matchLabels":{"app":"db"}}}})"),
            (Lines{"n", "app=db", "5m"}));
  EXPECT_EQ(CellsOf("NetworkPolicy", "{}"), (Lines{"n", "<none>", "5m"}));
}

constexpr const char* kIngress = R"({"spec":{"rules":[{"host":"example.com","http":{"paths":[
    {"path":"/","pathType":"Prefix","backend":{"service":{"name":"web","port":{"number":80}}}}]}}]}})";

TEST(Ingresses, AreChecked) {
  ExpectProblems(
      "Ingress", kIngress,
      {{"{}", {}},
       {R"({"spec":{"rules":null}})",
        {"spec: Invalid value: []networking.IngressRule(nil): either `defaultBackend` or `rules` "
         "must be specified"}},
       {R"({"spec":{"rules":[{"host":"10.0.0.1"}]}})",
        {"spec.rules[0].host: Invalid value: \"10.0.0.1\": must be a DNS name, not an IP address"}},
       {R"({"spec":{"rules":[{"host":"*.example.com"}],"tls":[{"hosts":["*.example.com"]}]}})", {}},
       {R"({"spec":{"rules":[{"host":"*"}]}})",
        {"spec.rules[0].host: Invalid value: \"*\": a wildcard DNS-1123 subdomain must start with "
         "'*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric "
         "characters, '-' or '.' and end with an alphanumeric character (e.g. '*.example.com', "
         "regex used for validation is "
         "'\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"}},
       {R"({"spec":{"rules":[{"http":{"paths":[{"path":"/"}]}}]}})",
        {"spec.rules[0].http.paths[0].pathType: Required value: pathType must be specified"}},
       {R"({"spec":{"rules":[{"http":{"paths":[{"path":"a//b","pathType":"Exact","backend":{}}]}}]}})",
        {"spec.rules[0].http.paths[0].path: Invalid value: \"a//b\": must be an absolute path",
         "spec.rules[0].http.paths[0].path: Invalid value: \"a//b\": must not contain '//'",
         "spec.rules[0].http.paths[0].backend: Invalid value: \"\": resource or service backend is "
         "required"}},
       {R"({"spec":{"defaultBackend":{"service":{"name":"web"}}}})",
        {"spec.defaultBackend: Required value: port name or number is required"}},
       {R"({"spec":{"defaultBackend":{"resource":{"kind":"Bucket"}}}})",
        {"spec.defaultBackend.resource.name: Required value"}},
       {R"({"metadata":{"annotations":{"kubernetes.io/ingress.class":"a"}},
            "spec":{"ingressClassName":"b"}})",
        {"annotations.kubernetes.io/ingress.class: Invalid value: \"a\": must match "
         "`ingressClassName` when both are specified"}}});
}

TEST(Ingresses, PrintHostsAndAddresses) {
  EXPECT_EQ(CellsOf("Ingress", kIngress), (Lines{"n", "<none>", "example.com", "", "80", "5m"}));
  EXPECT_EQ(CellsOf("Ingress", R"({"spec":{"ingressClassName":"nginx","tls":[{}],
                       "rules":[{"host":"a"},{"host":"b"},{"host":"c"},{"host":"d"},{"host":"e"}]},
                       "status":{"loadBalancer":{"ingress":[{"ip":"1.1.1.1"},{"hostname":"lb"}]}}})"),
            (Lines{"n", "nginx", "a,b,c + 2 more...", "1.1.1.1,lb", "80, 443", "5m"}));
}

TEST(IngressClasses, AreCheckedAndPrinted) {
  constexpr const char* kClass = R"({"spec":{"controller":"k8s.io/ingress-nginx"}})";
  ExpectDefaults("IngressClass", R"({"spec":{"parameters":{"kind":"K","name":"p"}}})",
                 R"({"spec":{"parameters":{"scope":"Cluster"}}})");
  ExpectProblems("IngressClass", kClass,
                 {{"{}", {}},
                  {R"({"spec":null})", {"spec.controller: Required value"}},
                  {R"({"spec":{"controller":"nginx"}})",
                   {"spec.controller: Invalid value: \"nginx\": must be a domain-prefixed path "
                    "(such as \"acme.io/foo\")"}},
                  {R"({"spec":{"parameters":{"kind":"K","name":"p","scope":"Namespace"}}})",
                   {"spec.parameters.namespace: Required value: `parameters.scope` is set to "
                    "'Namespace'"}}});
  ExpectUpdateProblems(
      "IngressClass", kClass,
      {{R"({"metadata":{"labels":{"a":"b"}}})", {}},
       {R"({"spec":{"controller":"k8s.io/other"}})",
        {"spec.controller: Invalid value: \"k8s.io/other\": field is immutable"}}});
  EXPECT_EQ(CellsOf("IngressClass", R"({"metadata":{"annotations":{
                       "ingressclass.kubernetes.io/is-default-class":"true"}},
                       "spec":{"controller":"c/d","parameters":{"apiGroup":"g","kind":"K",
                       "name":"p"}}})"),
            (Lines{"n (default)", "c/d", "K.g/p", "5m"}));
}

}  // namespace
}  // namespace pintle::model
