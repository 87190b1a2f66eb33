// Requests for certificates: who asks, who says yes, who writes them, and which nobody gets.
#include "tests/unit/object/model/kinds/certificate_requests.h"
#include "tests/unit/object/model/kinds/issued_certificate.h"
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kSigner[] = "example.com/signer";
constexpr char kClientSigner[] = "kubernetes.io/kube-apiserver-client";

class CertificatesTest : public RbacTest {
 protected:
  void SetUp() override {
    RbacTest::SetUp();
    const Json doors = {"certificatesigningrequests", "certificatesigningrequests/approval",
                        "certificatesigningrequests/status"};
    const Json all = {"create", "get", "update", "patch"};
    for (const char* user : {"jane", "boss", "signer"})
      Allow(user, "", Json::array({Rule(all, {"certificates.k8s.io"}, doors)}));
  }
  void AllowSigner(const std::string& user, const std::string& verb, const std::string& signer) {
    const std::string role = "signers-" + std::to_string(++roles_);
    MakeRole("", role, Json::array({Rule({verb}, {"certificates.k8s.io"}, {"signers"}, {signer})}));
    Bind("", role, "ClusterRole", role, Subject("User", user));
  }
  static Json Condition(const char* type) {
    const Json condition = {{"type", type}, {"status", "True"}};
    return {{"status", {{"conditions", Json::array({condition})}}}};
  }
  static HeaderList Merging(HeaderList who) {
    who.emplace_back("content-type", "application/merge-patch+json");
    return who;
  }
  const std::string request_ = std::string(kSigningRequests) + "/r";
  int roles_ = 0;
};

TEST_F(CertificatesTest, WhoAsksIsWhatTheServerKnows) {
  Json sent = CertificateRequestFor(kSigner, kRequestOfJane);
  sent["spec"].update({{"username", "admin"},
                       {"uid", "1"},
                       {"groups", Json::array({"system:masters"})},
                       {"extra", {{"a", Json::array({"b"})}}}});
  const auto expect_jane = [](const Json& spec) {
    EXPECT_EQ(spec["username"], "jane");
    EXPECT_EQ(spec["groups"], Json::array({"devs", "system:authenticated"}));
    EXPECT_FALSE(spec.contains("uid"));
    EXPECT_FALSE(spec.contains("extra"));
  };
  expect_jane(Must(201, "POST", kSigningRequests, sent, As("jane", "devs"))["spec"]);
  const Json other = {{"spec", {{"username", "admin"}, {"groups", Json::array()}}}};
  for (const char* door : {"", "/status", "/approval"})
    Do("PATCH", request_ + door, other, Merging(Admin()));
  expect_jane(Must(200, "GET", request_, nullptr, Admin())["spec"]);

  HeaderList apply = As("jane", "devs");
  apply.emplace_back("content-type", "application/apply-patch+yaml");
  sent["kind"] = "CertificateSigningRequest";
  sent["apiVersion"] = "certificates.k8s.io/v1";
  sent["metadata"]["name"] = "s";
  expect_jane(
      Must(201, "PATCH", std::string(kSigningRequests) + "/s?fieldManager=f", sent, apply)["spec"]);
}

TEST_F(CertificatesTest, ApprovalIsARightOnTheSigner) {
  Must(201, "POST", kSigningRequests, CertificateRequestFor(kSigner, kRequestOfJane), As("jane"));
  const std::string door = request_ + "/approval";
  EXPECT_EQ(Refusal("PATCH", door, Condition("Approved"), As("boss")),
            "certificatesigningrequests.certificates.k8s.io \"r\" is forbidden: user not permitted "
            "to approve requests with signerName \"example.com/signer\"");
  AllowSigner("boss", "approve", "example.com/other");
  AllowSigner("boss", "sign", kSigner);
  Must(403, "PATCH", door, Condition("Denied"), Merging(As("boss")));
  AllowSigner("boss", "approve", kSigner);
  Must(200, "PATCH", door, Condition("Approved"), Merging(As("boss")));
}

TEST_F(CertificatesTest, SigningIsARightOnTheSigner) {
  Must(201, "POST", kSigningRequests, CertificateRequestFor(kSigner, kRequestOfJane), As("jane"));
  const std::string door = request_ + "/status";
  const Json issued = {{"status", {{"certificate", kIssuedCertificate}}}};
  const std::string why =
      "certificatesigningrequests.certificates.k8s.io \"r\" is forbidden: user not permitted to "
      "sign requests with signerName \"example.com/signer\"";
  EXPECT_EQ(Refusal("PATCH", door, issued, As("signer")), why);
  EXPECT_EQ(Refusal("PATCH", door, Condition("Failed"), As("signer")), why);
  Must(200, "PATCH", door, {{"metadata", {{"labels", {{"a", "b"}}}}}}, Merging(As("signer")));
  // What is written to the object itself is not kept.
  Must(200, "PATCH", request_, issued, Merging(As("signer")));
  EXPECT_FALSE(Must(200, "GET", request_, nullptr, Admin())["status"].contains("certificate"));
  AllowSigner("signer", "sign", "example.com/*");
  Must(200, "PATCH", door, issued, Merging(As("signer")));
}

TEST_F(CertificatesTest, NobodyBecomesAMasterByAsking) {
  const std::string start = "certificatesigningrequests.certificates.k8s.io \"r\" is forbidden: ";
  for (const char* der : {kRequestOfMaster, kRequestOfHiddenMaster}) {
    EXPECT_EQ(
        Refusal("POST", kSigningRequests, CertificateRequestFor(kClientSigner, der), As("jane")),
        start +
            "use of kubernetes.io/kube-apiserver-client signer with system:masters group "
            "is not allowed");
  }
  const std::string good = PemOfRequest(kRequestOfJane);
  const std::string two = good + PemOfRequest(kRequestOfMaster);
  EXPECT_THAT(Refusal("POST", kSigningRequests, SigningRequest(kClientSigner, two), As("jane")),
              HasSubstr("failed to parse CSR"));
  for (const std::string& der :
       {std::string(kRequestOfJane, 100), std::string("AAAA"), std::string()})
    Must(422, "POST", kSigningRequests, CertificateRequestFor(kClientSigner, der), As("jane"));
  Must(201, "POST", kSigningRequests, SigningRequest(kClientSigner, good), As("jane"));
}

TEST_F(RbacTest, ACertificateRequestMustBeSignedWithItsKey) {
  std::string forged = kRequestOfJane;
  forged.replace(forged.find("BGphbmU"), 7, "BGphbmE");  // CN=jana
  EXPECT_THAT(
      Must(422, "POST", kSigningRequests, CertificateRequestFor("example.com/s", forged), Admin())
          .value("message", ""),
      ::testing::EndsWith("x509: ECDSA verification failure"));
}

}  // namespace
}  // namespace pintle::server::kube::testing
