// Who asks: certificates, tokens of a file, of service accounts and of identity providers, and
// asking as somebody else.
#include <set>

#include "base/crypto/public_keys.h"
#include "base/crypto/sealed.h"
#include "base/crypto/signed_token.h"
#include "net/tls/certificates.h"
#include "object/model/document/plain_json.h"
#include "server/kube/authentication/claim_expressions.h"
#include "server/kube/authentication/id_token_claims.h"
#include "server/kube/authentication/oidc.h"
#include "server/kube/authentication/static_tokens.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kWhoAmI[] = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
constexpr char kTokenReviews[] = "/apis/authentication.k8s.io/v1/tokenreviews";

class AuthenticationTest : public FaceTest {
 protected:
  void SetUp() override {
    sealing_keys_ = {crypto::NewSealingKey()};
    Restart([](AuthenticationOptions&) {});
  }

  template <typename Change>
  void Restart(Change change) {
    KubeOptions options;
    options.now = options.monotonic_now = [this] { return now_; };
    options.authentication.enabled = true;
    options.authentication.static_tokens = "t0ken,jane,7,\"dev,ops\"\n";
    options.authentication.service_accounts.sealing_keys = sealing_keys_;
    change(options.authentication);
    Start(std::move(options));
  }

  static HeaderList Bearer(const std::string& token) {
    return {{"authorization", "Bearer " + token}};
  }
  // The name that the façade knows; "401" when it takes the credentials for bad.
  std::string Who(const HeaderList& headers = {}) {
    const auto exchange = Do("POST", kWhoAmI, Json::object(), headers);
    if (exchange->status() != 201) return std::to_string(exchange->status());
    return exchange->json()["status"]["userInfo"]["username"];
  }
  void Show(const std::string& name, std::vector<std::string> groups, absl::Duration left,
            const std::string& refusal = "") {
    certificate_ = std::make_shared<const net::ClientCertificate>(
        net::ClientCertificate{name, std::move(groups), "ab", now_ + left, refusal});
  }

  void MakeAccount(const std::string& name) {
    Must(201, "POST", "/api/v1/namespaces/default/serviceaccounts",
         {{"metadata", {{"name", name}}}});
  }
  std::string TokenFor(const std::string& account, const Json& spec = Json::object()) {
    const Json made =
        Must(201, "POST", "/api/v1/namespaces/default/serviceaccounts/" + account + "/token",
             {{"spec", spec}});
    return made["status"]["token"];
  }

  std::vector<std::string> sealing_keys_;
};

TEST_F(AuthenticationTest, CertificatesNameUserAndGroups) {
  EXPECT_EQ(Who(), "system:anonymous");
  Show("ann", {"dev"}, absl::Hours(1));
  const Json info = Must(201, "POST", kWhoAmI, Json::object())["status"]["userInfo"];
  EXPECT_EQ(info["username"], "ann");
  EXPECT_EQ(info["groups"], Json::array({"dev", "system:authenticated"}));
  Show("ann", {}, absl::Hours(-1));
  EXPECT_EQ(Who(), "401") << "it has ended since the connection was made";
  Show("ann", {}, absl::Hours(1), "certificate has expired");
  EXPECT_EQ(Who(), "401");
  EXPECT_EQ(Who(Bearer("t0ken")), "jane") << "another credential is good";
  Show("", {"system:masters"}, absl::Hours(1));
  EXPECT_EQ(Who(), "system:anonymous") << "without a name it is nobody's";
}

TEST_F(AuthenticationTest, TokensOfTheFile) {
  EXPECT_EQ(Who(Bearer("t0ken")), "jane");
  EXPECT_EQ(Who({{"authorization", "bearer  t0ken "}}), "jane");
  for (const char* bad : {"t0ke", "t0ken2", "T0KEN", "a.b.c", "..", "eyJhbGciOiJub25lIn0.e30."}) {
    EXPECT_EQ(Who(Bearer(bad)), "401") << bad;
  }
  EXPECT_EQ(Who({{"authorization", "Basic amFuZTp4"}}), "system:anonymous");
  EXPECT_EQ(Who({{"authorization", "Bearer"}}), "system:anonymous");
}

TEST(StaticTokens, SaysWhichLineIsWrong) {
  const auto why = [](std::string_view text) {
    return std::string(StaticTokens::Parse(text).status().message());
  };
  EXPECT_TRUE(StaticTokens::Parse("\xef\xbb\xbf# who\r\n\r\na,b,c\r\nd,\"e,f\",g,\"h, i\"\n").ok());
  EXPECT_THAT(why("a,b,c\nd,e\n"), HasSubstr("line 2: expected token,user,uid"));
  EXPECT_THAT(why("a,\"b,c"), HasSubstr("line 1: unterminated quote"));
  EXPECT_EQ(StaticTokens::Parse("a,b,c\na,d,e")->Find("a")->name, "d") << "the last one counts";
  EXPECT_EQ(StaticTokens::Parse(",,,\n a , b ,c")->Find("a")->name, "b");
  EXPECT_EQ(StaticTokens::Parse("a,\"b \",c")->Find("a")->name, "b ");
  EXPECT_THAT(why("a,b,c,g\"x\""), HasSubstr("line 1: bare \""));
  EXPECT_THAT(why(std::string("a,b,c\n\0", 7)), HasSubstr("line 2: not text"));
  EXPECT_THAT(why(",b,c"), HasSubstr("token is empty"));
  EXPECT_THAT(why("a,,c"), HasSubstr("user is empty"));
}

TEST_F(AuthenticationTest, WithoutAnonymousUsersEverybodyMustSaySomething) {
  Restart([](AuthenticationOptions& options) { options.anonymous = false; });
  EXPECT_EQ(Who(), "401");
  EXPECT_EQ(Do("GET", "/healthz")->status(), 401);
  EXPECT_EQ(Who(Bearer("t0ken")), "jane");
}

TEST_F(AuthenticationTest, ServiceAccountsGetTokens) {
  MakeAccount("bob");
  const std::string token = TokenFor("bob", {{"expirationSeconds", 600}});
  EXPECT_EQ(Who(Bearer(token)), "system:serviceaccount:default:bob");
  for (size_t at : {size_t{3}, token.find('.') + 3, token.size() - 3}) {
    std::string changed = token;
    changed[at] = changed[at] == 'A' ? 'B' : 'A';
    EXPECT_EQ(Who(Bearer(changed)), "401") << at;
  }
  EXPECT_EQ(Who(Bearer(token.substr(0, token.size() / 2))), "401");
  now_ += absl::Minutes(12);
  EXPECT_EQ(Who(Bearer(token)), "401") << "over";

  const std::string path = "/api/v1/namespaces/default/serviceaccounts/bob/token";
  Must(422, "POST", path, {{"spec", {{"expirationSeconds", 599}}}});
  Must(404, "POST", "/api/v1/namespaces/default/serviceaccounts/none/token", {{"spec", {}}});
  Must(405, "GET", path);
}

TEST_F(AuthenticationTest, TheTokenOfEveryPodOutlivesItsHour) {
  MakeAccount("bob");
  Json pod = Pod("p");
  pod["spec"]["serviceAccountName"] = "bob";
  Must(201, "POST", kPods, pod);
  const Json bound = {{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", "p"}};
  const Json mounted = {{"expirationSeconds", 3607}, {"boundObjectRef", bound}};
  const Json made =
      Must(201, "POST", std::string(kDefault) + "serviceaccounts/bob/token", {{"spec", mounted}});
  EXPECT_EQ(made["status"]["expirationTimestamp"], "2023-11-14T23:13:27Z") << "when to renew it";
  const std::string other =
      TokenFor("bob", {{"expirationSeconds", 3600}, {"boundObjectRef", bound}});
  const std::string unbound = TokenFor("bob", {{"expirationSeconds", 3607}});
  Restart(
      [](AuthenticationOptions& options) { options.service_accounts.extends_pod_tokens = false; });
  const std::string strict = TokenFor("bob", mounted);
  now_ += absl::Hours(24 * 30);
  EXPECT_EQ(Who(Bearer(made["status"]["token"])), "system:serviceaccount:default:bob");
  for (const std::string& token : {other, unbound, strict}) EXPECT_EQ(Who(Bearer(token)), "401");
  Must(200, "DELETE", std::string(kPods) + "/p");
  EXPECT_EQ(Who(Bearer(made["status"]["token"])), "401");
}

TEST_F(AuthenticationTest, ATokenInASecretIsValidWhileItIsThere) {
  const std::string key = crypto::NewRsaKey();
  Restart(
      [&](AuthenticationOptions& options) { options.service_accounts.secret_token_keys = {key}; });
  MakeAccount("ci");
  const std::string claim = "kubernetes.io/serviceaccount/";
  const Json claims = {
      {"iss", "kubernetes/serviceaccount"},
      {"sub", "system:serviceaccount:default:ci"},
      {claim + "namespace", "default"},
      {claim + "secret.name", "s"},
      {claim + "service-account.name", "ci"},
      {claim + "service-account.uid",
       Must(200, "GET", std::string(kDefault) + "serviceaccounts/ci")["metadata"]["uid"]}};
  const auto sign = [](const std::string& pem, const Json& what) {
    return *crypto::SignToken(**crypto::Signatures::Make("RS256", pem, {}), "",
                              CopyJsonAs<nlohmann::json>(what));
  };
  const std::string token = sign(key, claims);
  const std::string secret = std::string(kDefault) + "secrets/s";
  const auto store = [&](const std::string& value) {
    Patch(200, secret, "merge", {{"stringData", {{"token", value}}}});
  };
  EXPECT_EQ(Who(Bearer(token)), "401");
  Must(201, "POST", std::string(kDefault) + "secrets", {{"metadata", {{"name", "s"}}}});
  store(token);
  EXPECT_EQ(Who(Bearer(token)), "system:serviceaccount:default:ci");
  const std::string forged = sign(crypto::NewRsaKey(), claims);
  store(forged);
  EXPECT_EQ(Who(Bearer(forged)), "401");
  EXPECT_EQ(Who(Bearer(token)), "401") << "it was replaced";
  store(token);
  Must(200, "DELETE", std::string(kDefault) + "serviceaccounts/ci");
  MakeAccount("ci");
  EXPECT_EQ(Who(Bearer(token)), "401") << "another account of that name";
}

TEST_F(AuthenticationTest, BootstrapTokensAreSecretsOfKubeSystem) {
  const std::string secrets = "/api/v1/namespaces/kube-system/secrets";
  const HeaderList token = Bearer("abcdef.0123456789abcdef");
  const Json data = {{"token-id", "abcdef"},
                     {"token-secret", "0123456789abcdef"},
                     {"usage-bootstrap-authentication", "true"},
                     {"expiration", "2023-11-15T00:00:00Z"},
                     {"auth-extra-groups", "system:bootstrappers:a"}};
  EXPECT_EQ(Who(token), "401");
  Must(201, "POST", secrets,
       {{"metadata", {{"name", "bootstrap-token-abcdef"}}},
        {"type", "bootstrap.kubernetes.io/token"},
        {"stringData", data}});
  const Json user = Must(201, "POST", kWhoAmI, Json::object(), token)["status"]["userInfo"];
  EXPECT_EQ(user["username"], "system:bootstrap:abcdef");
  EXPECT_EQ(user["groups"], Json::array({"system:bootstrappers", "system:bootstrappers:a",
                                         "system:authenticated"}));
  EXPECT_EQ(Who(Bearer("abcdef.0123456789abcdee")), "401");
  for (const auto& [key, value] : HeaderList{{"token-id", "abcdeg"},
                                             {"usage-bootstrap-authentication", "false"},
                                             {"expiration", "2023-11-14T00:00:00Z"},
                                             {"expiration", "soon"},
                                             {"auth-extra-groups", "system:masters"},
                                             {"auth-extra-groups", "system:bootstrappers:"}}) {
    Patch(200, secrets + "/bootstrap-token-abcdef", "merge", {{"stringData", {{key, value}}}});
    EXPECT_EQ(Who(token), "401") << key << "=" << value;
    Patch(200, secrets + "/bootstrap-token-abcdef", "merge", {{"stringData", data}});
  }
  EXPECT_EQ(Who(token), "system:bootstrap:abcdef");
  Restart([](AuthenticationOptions& options) { options.bootstrap_tokens = false; });
  EXPECT_EQ(Who(token), "401");
}

TEST_F(AuthenticationTest, ATokenEndsWithItsAccountAndWhatItIsBoundTo) {
  MakeAccount("bob");
  Json pod = Pod("p");
  pod["spec"]["serviceAccountName"] = "bob";
  Must(201, "POST", kPods, pod);
  const Json reference = {{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", "p"}};
  const std::string bound = TokenFor("bob", {{"boundObjectRef", reference}});
  const std::string free = TokenFor("bob");
  const Json info = Must(201, "POST", kWhoAmI, Json::object(), Bearer(bound))["status"]["userInfo"];
  EXPECT_EQ(info["extra"]["authentication.kubernetes.io/pod-name"], Json::array({"p"}));
  Must(200, "DELETE", std::string(kPods) + "/p?gracePeriodSeconds=0");
  EXPECT_EQ(Who(Bearer(bound)), "401");
  EXPECT_EQ(Who(Bearer(free)), "system:serviceaccount:default:bob");
  Must(200, "DELETE", "/api/v1/namespaces/default/serviceaccounts/bob");
  EXPECT_EQ(Who(Bearer(free)), "401");
  MakeAccount("bob");
  EXPECT_EQ(Who(Bearer(free)), "401") << "another one of the same name";

  MakeAccount("eve");
  Must(201, "POST", kPods, Pod("q"));
  const Json other = {{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", "q"}};
  Must(400, "POST", "/api/v1/namespaces/default/serviceaccounts/eve/token",
       {{"spec", {{"boundObjectRef", other}}}});
}

TEST_F(AuthenticationTest, ATokenForSomebodyElseIsNotForThisServer) {
  MakeAccount("bob");
  const std::string token = TokenFor("bob", {{"audiences", {"vault"}}});
  EXPECT_EQ(Who(Bearer(token)), "401");
  const auto review = [this, &token](const Json& audiences) {
    return Must(201, "POST", kTokenReviews,
                {{"spec", {{"token", token}, {"audiences", audiences}}}})["status"];
  };
  EXPECT_EQ(review({"vault", "db"})["audiences"], Json::array({"vault"}));
  EXPECT_EQ(review({"vault"})["user"]["username"], "system:serviceaccount:default:bob");
  EXPECT_EQ(review({"db"})["authenticated"], false);
  EXPECT_EQ(review(Json::array())["authenticated"], false);
}

// A year of renewals: no token is refused before its time, and none is signed with an old key.
TEST_F(AuthenticationTest, KeysAreRenewedWithoutAnOutage) {
  MakeAccount("bob");
  std::vector<std::pair<absl::Time, std::string>> tokens;
  std::set<std::string> keys;
  for (int week = 0; week < 80; ++week) {
    tokens.emplace_back(now_, TokenFor("bob", {{"expirationSeconds", 3600 * 24 * 300}}));
    keys.insert(crypto::SignedToken::Parse(tokens.back().second)->head["kid"]);
    for (const auto& [made, token] : tokens) {
      if (now_ - made < absl::Hours(24 * 300)) {
        ASSERT_EQ(Who(Bearer(token)), "system:serviceaccount:default:bob") << week;
      }
    }
    now_ += absl::Hours(24 * 7);
  }
  EXPECT_GT(keys.size(), 4U);
  const Json published = Must(200, "GET", "/openid/v1/jwks");
  EXPECT_LT(published["keys"].size(), 8U) << "old ones go";
}

TEST_F(AuthenticationTest, ATokenCountsWhileItsSealingKeyIsTrusted) {
  constexpr char kBob[] = "system:serviceaccount:default:bob";
  const std::string old_key = sealing_keys_.front();
  const std::string new_key = crypto::NewSealingKey();
  const auto restart_with = [this](std::vector<std::string> keys) {
    sealing_keys_ = std::move(keys);
    Restart([](AuthenticationOptions&) {});
  };
  MakeAccount("bob");
  const std::string old_token = TokenFor("bob");
  restart_with({new_key, old_key});
  const std::string new_token = TokenFor("bob");
  EXPECT_EQ(Who(Bearer(old_token)), kBob);
  restart_with({old_key, new_key});
  EXPECT_EQ(Who(Bearer(new_token)), kBob) << "a member that is one step behind";
  restart_with({new_key});
  EXPECT_EQ(Who(Bearer(old_token)), "401");
  EXPECT_EQ(Who(Bearer(new_token)), kBob);
  restart_with({old_key});
  EXPECT_EQ(Who(Bearer(new_token)), "401") << "the old keyring does not open the new keys";
}

TEST_F(AuthenticationTest, AnUnrelatedKeyringIssuesTokensWithItsOwnKeys) {
  MakeAccount("bob");
  const std::string token = TokenFor("bob");
  sealing_keys_ = {crypto::NewSealingKey()};
  Restart([](AuthenticationOptions&) {});
  EXPECT_EQ(Who(Bearer(token)), "401");
  EXPECT_EQ(Who(Bearer(TokenFor("bob"))), "system:serviceaccount:default:bob");
}

TEST_F(AuthenticationTest, WithoutAKeyNoTokensAreIssued) {
  sealing_keys_.clear();
  Restart([](AuthenticationOptions&) {});
  MakeAccount("bob");
  Must(501, "POST", "/api/v1/namespaces/default/serviceaccounts/bob/token",
       {{"spec", Json::object()}});
  Must(404, "GET", "/openid/v1/jwks");
  const std::string key = crypto::NewRsaKey();
  Restart([&](AuthenticationOptions& options) { options.service_accounts.signing_key = key; });
  const std::string token = TokenFor("bob");
  Restart([&](AuthenticationOptions& options) {
    options.service_accounts.signing_key = crypto::NewRsaKey();
    options.service_accounts.keys = {key};
  });
  EXPECT_EQ(Who(Bearer(token)), "system:serviceaccount:default:bob") << "the old key is believed";
  EXPECT_EQ(Must(200, "GET", "/openid/v1/jwks")["keys"].size(), 2U);
}

TEST_F(AuthenticationTest, AsksAsSomebodyElse) {
  HeaderList headers = Bearer("t0ken");
  headers.emplace_back("impersonate-user", "ann");
  headers.emplace_back("impersonate-group", "dev");
  headers.emplace_back("impersonate-extra-scopes%2fa", "x");
  const Json info = Must(201, "POST", kWhoAmI, Json::object(), headers)["status"]["userInfo"];
  EXPECT_EQ(info["username"], "ann");
  EXPECT_EQ(info["groups"], Json::array({"dev", "system:authenticated"}));
  EXPECT_EQ(info["extra"]["scopes/a"], Json::array({"x"}));
  EXPECT_EQ(Who({{"impersonate-group", "dev"}}), "400");
  EXPECT_EQ(Who({{"impersonate-user", "a"}, {"impersonate-user", "b"}}), "400");
  const Json account = Must(201, "POST", kWhoAmI, Json::object(),
                            {{"impersonate-user", "system:serviceaccount:ns:bob"}});
  EXPECT_EQ(
      account["status"]["userInfo"]["groups"],
      Json::array({"system:serviceaccounts", "system:serviceaccounts:ns", "system:authenticated"}));
  for (const std::string malformed : {"ns:", ":bob", "Ns:bob", "ns:bob:x"}) {
    const Json user = Must(201, "POST", kWhoAmI, Json::object(),
                           {{"impersonate-user", "system:serviceaccount:" + malformed}});
    EXPECT_EQ(user["status"]["userInfo"]["groups"], Json::array({"system:authenticated"}))
        << malformed;
  }
}

class OidcTest : public ::testing::Test {
 protected:
  std::string Who(const Json& claims) {
    if (!CheckStandardClaims(options_, claims, now_).ok()) return "401";
    const Result<UserPtr> user = UserOfClaims(options_, claims);
    if (!user.ok()) return std::to_string(user.error().code);
    std::string all = (*user)->name;
    for (const std::string& group : (*user)->groups) all += " " + group;
    return all;
  }

  const absl::Time now_ = absl::FromUnixSeconds(1'700'000'000);
  OidcOptions options_{.issuer_url = "https://id.example", .client_id = "kube"};
  Json claims_ = {{"iss", "https://id.example"}, {"sub", "5"},        {"aud", "kube"},
                  {"exp", 1'700'000'100},        {"email", "a@b.de"}, {"teams", {"dev", "ops"}}};
};

TEST_F(OidcTest, ClaimsNameTheUser) {
  EXPECT_EQ(Who(claims_), "https://id.example#5 system:authenticated");
  options_.username_prefix = "-";
  EXPECT_EQ(Who(claims_), "5 system:authenticated");
  options_.username_prefix.clear();
  options_.username_claim = "email";
  options_.groups_claim = "teams";
  options_.groups_prefix = "id:";
  EXPECT_EQ(Who(claims_), "a@b.de id:dev id:ops system:authenticated");
  claims_["email_verified"] = false;
  EXPECT_EQ(Who(claims_), "401");
}

TEST_F(OidcTest, ATokenMustBeForUsAndInTime) {
  claims_["aud"] = {"other", "kube"};
  EXPECT_NE(Who(claims_), "401");
  claims_["aud"] = "other";
  EXPECT_EQ(Who(claims_), "401");
  claims_["aud"] = "kube";
  claims_["exp"] = 1'699'999'900;
  EXPECT_EQ(Who(claims_), "401");
  claims_.erase("exp");
  EXPECT_EQ(Who(claims_), "401");
  claims_["exp"] = 1'700'000'100;
  options_.required_claims = {{"hd", "b.de"}};
  EXPECT_EQ(Who(claims_), "401");
  claims_["hd"] = "b.de";
  EXPECT_NE(Who(claims_), "401");
}

TEST_F(OidcTest, ClaimsAreReadAsStrictlyAsUpstream) {
  options_.username_claim = "email";
  options_.groups_claim = "teams";
  const auto accepts = [this](const char* name, const Json& value) {
    Json claims = claims_;
    claims[name] = value;
    return Who(claims) != "401";
  };
  EXPECT_FALSE(accepts("email_verified", nullptr));
  EXPECT_FALSE(accepts("teams", {{"a", "b"}}));
  EXPECT_FALSE(accepts("teams", 1));
  EXPECT_FALSE(accepts("teams", {"a", 1}));
  EXPECT_FALSE(accepts("aud", {"kube", 1}));
  EXPECT_FALSE(accepts("exp", 1'699'999'999));
  EXPECT_FALSE(accepts("nbf", 1'700'000'061));
  EXPECT_TRUE(accepts("nbf", 1'700'000'045));
  EXPECT_TRUE(accepts("exp", "1700000100"));
  EXPECT_TRUE(accepts("teams", "one"));
}

TEST_F(OidcTest, ExpressionsHaveEscapedNamesAndDoubles) {
  claims_["iat"] = 1'700'000'000;
  claims_["a-b"] = {{"c.d", Json::array({{{"e/f", true}}})}};
  const auto holds = [this](const char* rule) {
    options_.expressions = *ClaimExpressions::Compile(
        {{"claimValidationRules", Json::array({{{"expression", rule}}})}});
    return Who(claims_) != "401";
  };
  EXPECT_FALSE(holds("!has(claims.a__dash__b)"));
  EXPECT_TRUE(holds("claims.a__dash__b.c__dot__d[0].e__slash__f == true"));
  EXPECT_TRUE(holds("claims['a-b']['c.d'][0]['e/f'] == true"));
  EXPECT_TRUE(holds("claims.exp <= claims.iat + 3600.0"));
  EXPECT_FALSE(holds("claims.exp <= claims.iat + 3600")) << "a claim is a double";
  EXPECT_FALSE(holds("claims.exp <= claims.iat + 10.0"));
  EXPECT_TRUE(SelectsClaim("claims.?email.orValue('')", "email"));
  EXPECT_FALSE(SelectsClaim("claims.emails[0] + 'claims.email'", "email"));
}

TEST_F(OidcTest, OptionsAreChecked) {
  const auto why = [this] {
    return std::string(OidcTokens::Create(options_, [] { return absl::Now(); }).status().message());
  };
  options_.issuer_url = "http://id.example";
  EXPECT_THAT(why(), HasSubstr("not an https URL"));
  options_.issuer_url = "https://id.example";
  options_.client_id = "";
  EXPECT_THAT(why(), HasSubstr("client ID"));
  options_.client_id = "kube";
  options_.signing_algorithms = {"HS256"};
  EXPECT_THAT(why(), HasSubstr("unsupported OpenID Connect signing algorithm"));
}

}  // namespace
}  // namespace pintle::server::kube::testing
