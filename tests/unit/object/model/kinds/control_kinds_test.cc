// What clusters are run with: requests for certificates, flow control, addresses, API services,
// templates, and what the control plane says of itself.
#include <gtest/gtest.h>

#include "tests/unit/object/model/kinds/certificate_requests.h"
#include "tests/unit/object/model/kinds/issued_certificate.h"
#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

std::string SigningRequestText() {
  Json request = CertificateRequestFor("example.com/signer", kRequestOfJane);
  request.erase("metadata");
  request["spec"]["username"] = "someone";
  return request.dump();
}
const std::string kRequestText = SigningRequestText();
const char* const kRequest = kRequestText.c_str();

TEST(SigningRequests, AreChecked) {
  EXPECT_EQ(Created("CertificateSigningRequest", kRequest)["spec"].count("username"), 0U)
      << "nobody says who they are";
  ExpectProblems(
      "CertificateSigningRequest", kRequest,
      {{"{}", {}},
       {R"({"spec":{"request":"AAAA"}})",
        {"spec.request: Invalid value: \"AAAA\": PEM block type must be CERTIFICATE REQUEST"}},
       {R"({"spec":{"usages":[]}})", {"spec.usages: Required value"}},
       {R"({"spec":{"usages":["signing","signing"]}})",
        {"spec.usages[1]: Duplicate value: \"signing\""}},
       {R"({"spec":{"signerName":"signer"}})",
        {"spec.signerName: Invalid value: \"signer\": must be a fully qualified domain and path of "
         "the form 'example.com/signer-name'"}},
       {R"({"spec":{"expirationSeconds":60}})",
        {"spec.expirationSeconds: Invalid value: 60: may not specify a duration less than 600 "
         "seconds (10 minutes)"}}});
}

Json WithConditions(const char* conditions) {
  Json request = Created("CertificateSigningRequest", kRequest);
  request["status"]["conditions"] = Json::parse(conditions);
  return request;
}

TEST(SigningRequests, AreDecidedThroughThePartForIt) {
  const Resource& row = Row("CertificateSigningRequest");
  const absl::Time now = absl::FromUnixSeconds(1'700'000'000);
  const Json old = Created("CertificateSigningRequest", kRequest);
  Json decided = WithConditions(R"([{"type":"Approved","status":"True","reason":"Fine"}])");
  decided["status"]["certificate"] = kIssuedCertificate;

  Json approved = decided;
  row.FindSubresource("approval")->keep(approved, old, now);
  EXPECT_EQ(approved["status"], Json::parse(R"({"conditions":[{"type":"Approved","status":"True",
      "reason":"Fine","lastUpdateTime":"2023-11-14T22:13:20Z",
      "lastTransitionTime":"2023-11-14T22:13:20Z"}]})"));
  EXPECT_EQ(Problems("CertificateSigningRequest", approved, &old), Lines{});

  const Subresource& status = *row.FindSubresource("status");
  FieldErrors errors;
  Json signed_too_early = decided;
  status.keep(signed_too_early, old, now);
  status.validate(signed_too_early, old, errors);
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_EQ(errors.front().message,
            "Forbidden: updates may not add a condition of type \"Approved\"");

  Json issued = approved;
  issued["status"]["certificate"] = kIssuedCertificate;
  status.keep(issued, approved, now);
  errors = {};
  status.validate(issued, approved, errors);
  EXPECT_TRUE(errors.empty());
  EXPECT_EQ(issued["status"]["certificate"], kIssuedCertificate);
  Json another = issued;
  another["status"]["certificate"] = "";
  status.validate(another, issued, errors);
  EXPECT_EQ(errors.size(), 1U);
}

TEST(SigningRequests, KeepTheirDecision) {
  const Json denied = WithConditions(R"([{"type":"Denied","status":"True"}])");
  EXPECT_EQ(Problems("CertificateSigningRequest", WithConditions("[]"), &denied),
            Lines{"status.conditions: Forbidden: updates may not remove a condition of type "
                  "\"Denied\""});
  EXPECT_EQ(
      Problems("CertificateSigningRequest", WithConditions(R"([{"type":"Denied","status":"True"},
                                        {"type":"Approved","status":"False"}])")),
      (Lines{"status.conditions[1].status: Unsupported value: \"False\": supported values: "
             "\"True\"",
             "status.conditions: Invalid value: \"Approved\": Approved and Denied "
             "conditions are mutually exclusive"}));
  EXPECT_EQ(CellsOf("CertificateSigningRequest",
                    R"({"spec":{"signerName":"e.com/s","username":"u","expirationSeconds":86400},
                        "status":{"conditions":[{"type":"Approved"}],"certificate":"AAAA"}})"),
            (Lines{"n", "5m", "e.com/s", "u", "24h", "Approved,Issued"}));
}

constexpr const char* kFlow = R"({"spec":{"priorityLevelConfiguration":{"name":"low"},
    "rules":[{"subjects":[{"kind":"User","user":{"name":"*"}}],"resourceRules":[
      {"verbs":["get"],"apiGroups":["*"],"resources":["pods"],"namespaces":["*"]}]}]}})";

TEST(FlowSchemas, AreCheckedAndPrinted) {
  ExpectDefaults("FlowSchema", kFlow, R"({"spec":{"matchingPrecedence":1000}})");
  ExpectProblems(
      "FlowSchema", kFlow,
      {{"{}", {}},
       {R"({"spec":{"matchingPrecedence":1}})",
        {"spec.matchingPrecedence: Invalid value: 1: only the schema named 'exempt' may have "
         "matchingPrecedence 1"}},
       {R"({"spec":{"priorityLevelConfiguration":null}})",
        {"spec.priorityLevelConfiguration.name: Required value: must reference a priority level"}},
       {R"({"spec":{"rules":[{"subjects":[{"kind":"Group"}],"nonResourceRules":[
            {"verbs":["get"],"nonResourceURLs":["/healthz"]}]}]}})",
        {"spec.rules[0].subjects[0].group: Required value: group is required when subject kind is "
         "'Group'"}}});
  EXPECT_EQ(CellsOf("FlowSchema", R"({"spec":{"matchingPrecedence":500,
                "priorityLevelConfiguration":{"name":"low"},"distinguisherMethod":{"type":"ByUser"}},
                "status":{"conditions":[{"type":"Dangling","status":"False"}]}})"),
            (Lines{"n", "low", "500", "ByUser", "5m", "False"}));
}

TEST(PriorityLevels, AreCheckedAndPrinted) {
  constexpr const char* kLevel =
      R"({"spec":{"type":"Limited","limited":{"limitResponse":{"type":"Queue","queuing":{}}}}})";
  ExpectDefaults("PriorityLevelConfiguration", kLevel, R"({"spec":{"limited":{
      "nominalConcurrencyShares":30,"lendablePercent":0,"limitResponse":{"queuing":{
      "handSize":8,"queues":64,"queueLengthLimit":50}}}}})");
  ExpectProblems(
      "PriorityLevelConfiguration", kLevel,
      {{"{}", {}},
       {R"({"spec":{"limited":null}})",
        {"spec.limited: Required value: must not be empty when type is Limited"}},
       {R"({"spec":{"limited":{"limitResponse":{"queuing":{"queues":4}}}}})",
        {"spec.limited.limitResponse.queuing.handSize: Invalid value: 8: should not be greater "
         "than queues (4)"}},
       {R"({"spec":{"type":"Exempt","limited":null}})",
        {"spec.type: Invalid value: \"Exempt\": must be 'Exempt' if and only if `name` is "
         "'exempt'"}}});
  EXPECT_EQ(CellsOf("PriorityLevelConfiguration", R"({"spec":{"type":"Exempt"}})"),
            (Lines{"n", "Exempt", "<none>", "<none>", "<none>", "<none>", "5m"}));
}

TEST(ServiceRanges, AreCheckedAndPrinted) {
  ExpectProblems("ServiceCIDR", R"({"spec":{"cidrs":["10.0.0.0/24"]}})",
                 {{"{}", {}},
                  {R"({"spec":{"cidrs":["10.0.0.0/24","10.1.0.0/24"]}})",
                   {"spec.cidrs: Invalid value: [\"10.0.0.0/24\",\"10.1.0.0/24\"]: may specify no "
                    "more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64"}}});
  ExpectUpdateProblems("ServiceCIDR", R"({"spec":{"cidrs":["10.0.0.0/24"]}})",
                       {{R"({"spec":{"cidrs":["10.0.0.0/24","2001:db8::/64"]}})", {}},
                        {R"({"spec":{"cidrs":["10.9.0.0/24"]}})",
                         {"spec.cidrs[0]: Invalid value: \"10.9.0.0/24\": field is immutable"}}});
  ExpectProblems("IPAddress",
                 R"({"metadata":{"name":"10.0.0.9"},
                     "spec":{"parentRef":{"resource":"services","namespace":"d","name":"s"}}})",
                 {{"{}", {}},
                  {R"({"metadata":{"name":"2001:DB8::1"}})",
                   {"metadata.name: Invalid value: \"2001:DB8::1\": must be in canonical form "
                    "(\"2001:db8::1\")"}},
                  {R"({"spec":null})", {"spec.parentRef: Required value"}}});
  EXPECT_EQ(CellsOf("IPAddress", R"({"spec":{"parentRef":{"resource":"services","namespace":"d",
                                     "name":"s"}}})"),
            (Lines{"n", "services/d/s", "5m"}));
}

TEST(ApiServices, AreCheckedAndPrinted) {
  ExpectProblems(
      "APIService",
      R"({"metadata":{"name":"v1.example.com"},"spec":{"group":"example.com","version":"v1",
          "groupPriorityMinimum":100,"versionPriority":10,"service":{"name":"s","namespace":"n"}}})",
      {{"{}", {}},
       {R"({"metadata":{"name":"mine"},"spec":{"versionPriority":0}})",
        {"metadata.name: Invalid value: \"mine\": must be `spec.version+\".\"+spec.group`: "
         "\"v1.example.com\"",
         "spec.versionPriority: Invalid value: 0: must be positive and less than 1000"}},
       {R"({"spec":{"service":null,"insecureSkipTLSVerify":true}})",
        {"spec.insecureSkipTLSVerify: Invalid value: true: local APIServices may not have "
         "insecureSkipTLSVerify"}}});
  EXPECT_EQ(CellsOf("APIService", R"({"spec":{"service":{"name":"s","namespace":"n"}},"status":{
                "conditions":[{"type":"Available","status":"False","reason":"Gone"}]}})"),
            (Lines{"n", "n/s", "False (Gone)", "5m"}));
}

TEST(PodTemplates, AreCheckedAndPrinted) {
  constexpr const char* kTemplate = R"({"template":{"metadata":{"labels":{"a":"b"}},
      "spec":{"containers":[{"name":"c","image":"i"}]}}})";
  EXPECT_EQ(Created("PodTemplate", kTemplate)["template"]["spec"]["restartPolicy"], "Always");
  EXPECT_EQ(Problems("PodTemplate", Created("PodTemplate", kTemplate)), Lines{});
  EXPECT_FALSE(Problems("PodTemplate", Created("PodTemplate", "{}")).empty());
  EXPECT_EQ(CellsOf("PodTemplate", kTemplate), (Lines{"n", "c", "i", "a=b"}));
}

TEST(ComponentStatuses, TellOfTheStore) {
  const Resource& row = Row("ComponentStatus");
  const std::vector<Json> all = row.make_all();
  ASSERT_EQ(all.size(), 1U);
  EXPECT_EQ(row.row(all[0]), (std::vector<Json>{"etcd-0", "Healthy", "ok", ""}));
  EXPECT_EQ(row.verbs, (std::vector<std::string>{"get", "list"}));
}

}  // namespace
}  // namespace pintle::model
