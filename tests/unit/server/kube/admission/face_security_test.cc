// PodSecurity: what a namespace's labels forbid, and what they warn about.
#include "server/kube/admission/pod_standards.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kNamespaces[] = "/api/v1/namespaces";
constexpr char kThere[] = "/api/v1/namespaces/x/pods";

class SecurityTest : public FaceTest {
 protected:
  static Json Labelled(const Json& modes) {
    Json labels = Json::object();
    for (const auto& [mode, value] : modes.items())
      labels["pod-security.kubernetes.io/" + mode] = value;
    return {{"metadata", {{"name", "x"}, {"labels", labels}}}};
  }
  void Secure(const Json& modes) { Must(201, "POST", kNamespaces, Labelled(modes)); }
  std::string Refusal(const Json& pod) {
    return Must(403, "POST", kThere, pod).value("message", "");
  }
  static Json With(const Json& spec, const Json& container = Json::object()) {
    Json pod = Pod("p");
    if (spec.is_object()) pod["spec"].update(spec);
    pod["spec"]["containers"][0].update(container);
    return pod;
  }
  static Json Hardened() {
    return With({{"securityContext",
                  {{"runAsNonRoot", true}, {"seccompProfile", {{"type", "RuntimeDefault"}}}}}},
                {{"securityContext",
                  {{"allowPrivilegeEscalation", false}, {"capabilities", {{"drop", {"ALL"}}}}}}});
  }
  static std::vector<std::string> Warnings(const Exchange& exchange) {
    std::vector<std::string> all;
    for (const auto& [name, value] : exchange.headers().fields()) {
      if (name == "warning") all.push_back(value);
    }
    return all;
  }
};

TEST_F(SecurityTest, RestrictedWantsHardenedPods) {
  Secure({{"enforce", "restricted"}});
  EXPECT_EQ(
      Refusal(Pod("p")),
      "pods \"p\" is forbidden: violates PodSecurity \"restricted:latest\": "
      "allowPrivilegeEscalation != false (container \"c\" must set "
      "securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (container "
      "\"c\" must set securityContext.capabilities.drop=[\"ALL\"]), runAsNonRoot != true (pod "
      "or container \"c\" must set securityContext.runAsNonRoot=true), seccompProfile (pod or "
      "container \"c\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or "
      "\"Localhost\")");
  Must(201, "POST", kThere, Hardened());
  Json mounting = Hardened();
  mounting["spec"]["volumes"] = Json::array({{{"name", "v"}, {"hostPath", {{"path", "/"}}}}});
  EXPECT_EQ(
      Refusal(mounting),
      "pods \"p\" is forbidden: violates PodSecurity \"restricted:latest\": restricted volume "
      "types (volume \"v\" uses restricted volume type \"hostPath\")");
}

TEST_F(SecurityTest, BaselineForbidsTheKnownWaysOut) {
  Secure({{"enforce", "baseline"}, {"enforce-version", "v1.25"}});
  const std::string start = "pods \"p\" is forbidden: violates PodSecurity \"baseline:v1.25\": ";
  Must(201, "POST", kThere, Pod("plain"));
  const struct {
    Json pod;
    const char* why;
  } kCases[] = {
      {With({{"hostNetwork", true}, {"hostPID", true}}),
       "host namespaces (hostNetwork=true, hostPID=true)"},
      {With({}, {{"securityContext", {{"privileged", true}}}}),
       "privileged (container \"c\" must not set securityContext.privileged=true)"},
      {With({}, {{"securityContext", {{"capabilities", {{"add", {"SYS_ADMIN", "CHOWN"}}}}}}}),
       "non-default capabilities (container \"c\" must not include \"SYS_ADMIN\" in "
       "securityContext.capabilities.add)"},
      {With({{"volumes", Json::array({{{"name", "v"}, {"hostPath", {{"path", "/"}}}}})}}),
       "hostPath volumes (volume \"v\")"},
      {With({}, {{"ports", Json::array({{{"containerPort", 80}, {"hostPort", 8080}}})}}),
       "hostPort (container \"c\" uses hostPort 8080)"},
      {With({{"securityContext", {{"seccompProfile", {{"type", "Unconfined"}}}}}}),
       "seccompProfile (pod must not set securityContext.seccompProfile.type to \"Unconfined\")"},
      {With({{"securityContext",
              {{"sysctls", Json::array({{{"name", "net.ipv4.tcp_rmem"}, {"value", "1"}},
                                        {{"name", "kernel.shm_rmid_forced"}, {"value", "1"}}})}}}}),
       "forbidden sysctls (net.ipv4.tcp_rmem)"},
      {With({{"securityContext", {{"seLinuxOptions", {{"type", "spc_t"}, {"user", "u"}}}}}}),
       "seLinuxOptions (pod set forbidden securityContext.seLinuxOptions: type \"spc_t\"; user may "
       "not be set)"},
      {With({}, {{"securityContext", {{"appArmorProfile", {{"type", "Unconfined"}}}}}}),
       "forbidden AppArmor profile (container \"c\" must not set AppArmor profile type to "
       "\"Unconfined\")"},
  };
  for (const auto& test : kCases) EXPECT_EQ(Refusal(test.pod), start + test.why);
}

TEST_F(SecurityTest, ProbesMayNameNoHostSince134) {
  const Json pod =
      With(nullptr, {{"livenessProbe", {{"httpGet", {{"port", 80}, {"host", "example.com"}}}}}});
  Secure({{"enforce", "baseline"}});
  EXPECT_THAT(Refusal(pod),
              HasSubstr(R"(container "c" uses probe or lifecycle host "example.com")"));
  Patch(200, std::string(kNamespaces) + "/x", "merge", Labelled({{"enforce-version", "v1.33"}}));
  Must(201, "POST", kThere, pod);
}

TEST_F(SecurityTest, WarningsAreForPodsAndTemplates) {
  Secure({{"enforce", "baseline"}, {"warn", "restricted"}});
  const auto pod = Do("POST", kThere, Pod("p"));
  EXPECT_EQ(pod->status(), 201);
  ASSERT_EQ(Warnings(*pod).size(), 1u);
  EXPECT_THAT(Warnings(*pod)[0], HasSubstr("would violate PodSecurity"));
  Json deployment = Deployment("d");
  deployment["spec"]["template"]["spec"]["hostNetwork"] = true;
  const auto made = Do("POST", "/apis/apps/v1/namespaces/x/deployments", deployment);
  EXPECT_EQ(made->status(), 201) << "its pods are refused, not their template";
  ASSERT_EQ(Warnings(*made).size(), 1u);
  EXPECT_THAT(Warnings(*made)[0], HasSubstr("host namespaces (hostNetwork=true)"));
}

TEST_F(SecurityTest, StricterLabelsWarnOfPodsThatAreThere) {
  Secure(Json::object());
  for (const char* name : {"a", "b"}) {
    Json pod = With({{"hostNetwork", true}});
    pod["metadata"]["name"] = name;
    Must(201, "POST", kThere, pod);
  }
  const std::string path = std::string(kNamespaces) + "/x";
  const auto changed = Do("PATCH", path, Labelled({{"enforce", "baseline"}}),
                          {{"content-type", "application/merge-patch+json"}});
  EXPECT_EQ(changed->status(), 200) << changed->body();
  const std::vector<std::string> warnings = Warnings(*changed);
  ASSERT_EQ(warnings.size(), 2u);
  EXPECT_THAT(warnings[0], HasSubstr("existing pods in namespace"));
  EXPECT_THAT(warnings[1], HasSubstr("a (and 1 other pod): host namespaces"));
  const Json refused = Patch(422, path, "merge", Labelled({{"enforce", "strict"}}));
  EXPECT_EQ(refused["message"],
            "Namespace \"x\" is invalid: metadata.labels[pod-security.kubernetes.io/enforce]: "
            "Invalid value: \"strict\": must be one of privileged, baseline, restricted");
}

// Only an image can bring something new; whatever else is written stays possible.
TEST_F(SecurityTest, PodsThatWereThereCanBeChanged) {
  Secure(Json::object());
  Json pod = Must(201, "POST", kThere, With({{"hostNetwork", true}}));
  Patch(200, std::string(kNamespaces) + "/x", "merge", Labelled({{"enforce", "baseline"}}));
  const std::string path = std::string(kThere) + "/p";
  Patch(200, path, "merge", {{"metadata", {{"labels", {{"a", "b"}}}}}});
  Patch(200, path + "/status", "merge", {{"status", {{"phase", "Running"}}}});
  const Json container = {{"name", "c"}, {"image", "nginx:2"}};
  const Json refused =
      Patch(403, path, "strategic-merge", {{"spec", {{"containers", Json::array({container})}}}});
  EXPECT_THAT(refused["message"].get<std::string>(), HasSubstr("violates PodSecurity"));
}

TEST(PodStandards, RelaxSomeRulesInAUserNamespaceSince135) {
  const Json spec = Json::parse(R"({"hostUsers":false,"containers":[{"name":"c","securityContext":{
      "procMount":"Unmasked","runAsUser":0,"allowPrivilegeEscalation":false,
      "capabilities":{"drop":["ALL"]},"seccompProfile":{"type":"RuntimeDefault"}}}]})");
  const auto reasons = [&](SecurityLevel level, int minor) {
    return ReasonsOf(FindViolations({level, minor}, Json::object(), spec));
  };
  EXPECT_EQ(reasons(SecurityLevel::kBaseline, 34), "procMount");
  EXPECT_EQ(reasons(SecurityLevel::kBaseline, 35), "");
  EXPECT_EQ(reasons(SecurityLevel::kRestricted, 34),
            "procMount, runAsNonRoot != true, runAsUser=0");
  EXPECT_EQ(reasons(SecurityLevel::kRestricted, SecurityPolicy::kLatest), "procMount");
}

}  // namespace
}  // namespace pintle::server::kube::testing
