// kube-apiserver's command line as a member's configuration.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string>

#include "server/process/api/api_options.h"
#include "server/process/config/apiserver_flag_table.h"
#include "server/process/config/config.h"
#include "server/process/config/flags.h"

namespace pintle::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr char kOnLoopback[] = "--bind-address=127.0.0.1 ";

absl::StatusOr<Config> FromFile(const std::string& text, std::vector<std::string> arguments = {},
                                const std::vector<std::string>& environment = {}) {
  const std::string path = testing::TempDir() + "kube-apiserver-" + std::to_string(getpid());
  std::ofstream(path) << text;
  arguments.push_back("--api-flags-from=" + path);
  absl::StatusOr<Invocation> parsed = ParseCommandLine(arguments, environment);
  std::filesystem::remove(path);
  if (!parsed.ok()) return parsed.status();
  return parsed->config;
}

TEST(ApiServerFlags, EachIsInOneClassAndOneThatWorksHasItsMemberFlag) {
  std::set<std::string_view> seen;
  for (const ApiServerFlag& flag : ApiServerFlagTable()) {
    EXPECT_TRUE(seen.insert(flag.name).second) << flag.name;
    const bool has_member_flag =
        FindFlag("api-" + std::string(flag.name)) != nullptr || flag.name == "api-audiences";
    EXPECT_EQ(has_member_flag, flag.note.starts_with("as the api- flag")) << flag.name;
  }
}

// One row for each run of flags that have the same class and note.
std::string ApiServerFlagsAsMarkdown() {
  const char* const classes[] = {"Works", "Logged and ignored", "Stops the start"};
  std::ostringstream text;
  text << "| Class | Flags |\n|---|---";
  const ApiServerFlag* previous = nullptr;
  for (const ApiServerFlag& flag : ApiServerFlagTable()) {
    if (previous != nullptr && previous->kind == flag.kind && previous->note == flag.note) {
      text << ", ";
    } else {
      text << (previous == nullptr ? "|\n| " : " |\n| ") << classes[static_cast<size_t>(flag.kind)]
           << (flag.note.empty() ? "" : ": ") << flag.note << " | ";
    }
    text << "`" << flag.name << "`";
    if (!flag.harmless_value.empty()) text << " (unless " << flag.harmless_value << ")";
    previous = &flag;
  }
  return text.str() + " |\n";
}

TEST(ApiServerFlags, TheManualHasTheTable) {
  std::ostringstream manual;
  manual << std::ifstream(PINTLE_SOURCE_DIR "/server/process/config/README.md").rdbuf();
  EXPECT_TRUE(manual.str().find(ApiServerFlagsAsMarkdown()) != std::string::npos)
      << "server/process/config/README.md must contain:\n"
      << ApiServerFlagsAsMarkdown();
}

TEST(ApiServerFlags, ListsAddUpAndTheMembersOwnFlagsComeLast) {
  const absl::StatusOr<Config> config = FromFile(
      "\xEF\xBB\xBF# a comment\r\n/usr/local/bin/kube-apiserver --bind-address 127.0.0.1 \\\r\n"
      "  --service-account-issuer=https://a --service_account_issuer 'https://b' "
      "--profiling=False\r\n"
      "  --authorization-mode=RBAC --authorization-mode=Node --event-ttl=2h "
      "--oidc-groups-prefix=\"a b\"\r\n",
      {"--api-service-account-issuer=https://c", "--api-event-ttl=3h"});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_THAT(config->api.service_account_issuers,
              ElementsAre("https://a", "https://b", "https://c"));
  EXPECT_THAT(config->api.authorization_modes, ElementsAre("RBAC", "Node"));
  EXPECT_EQ(config->api.event_ttl, absl::Hours(3));
  EXPECT_EQ(config->api.oidc.groups_prefix, "a b");
  EXPECT_THAT(config->warnings, ElementsAre(HasSubstr("--profiling=False has no effect")));
  EXPECT_FALSE(config->api.allow_privileged);
}

TEST(ApiServerFlags, ARepeatedModeNeverLeavesTheApiOpen) {
  const auto parsed = ParseCommandLine(
      {"--api-authorization-mode=AlwaysAllow", "--api-authorization-mode=RBAC"}, {});
  EXPECT_THAT(parsed->config.api.authorization_modes, ElementsAre("RBAC"));
}

TEST(ApiServerFlags, AManifestsVariablesAndMountsAreResolved) {
  const std::string manifest = R"(
kind: Pod
spec:
  containers:
  - {name: sidecar, command: [other]}
  - name: kube-apiserver
    command: [/go-runner, --also-stdout, /usr/local/bin/kube-apiserver]
    args: [--bind-address=127.0.0.1, --advertise-address=$(POD_IP), --audit-policy-file=/inside/policy.yaml]
    env: [{name: POD_IP, valueFrom: {secretKeyRef: {name: s, key: k}}}]
    volumeMounts: [{name: v, mountPath: /inside}]
  volumes: [{name: v, hostPath: {path: /etc}}]
)";
  const absl::StatusOr<Config> config = FromFile(manifest, {}, {"POD_IP=192.0.2.7"});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->api.advertise_address, "192.0.2.7");
  EXPECT_EQ(config->api.audit_policy_file, "/etc/policy.yaml");
  EXPECT_THAT(std::string(FromFile(manifest).status().message()), HasSubstr("$(POD_IP)"));
}

TEST(ApiServerFlags, WhatWouldChangeBehaviourStopsTheStartByName) {
  for (const std::string flag :
       {"--etcd-prefix=/tenant", "--feature-gates=Misspelt=true", "--feature-gates=WatchList",
        "--tls-sni-cert-key=a,b", "--service-account-lookup=false", "--feature-gates=AllAlpha=true",
        "--feature-gates=kube:InPlacePodVerticalScaling=false", "--authorization-mode=ABAC",
        "--no-such-flag=1", "--audit-log-mode=blocking-strict", "--secure-port=0",
        "--endpoint-reconciler-type=master-count", "--etcd-servers=http://127.0.0.1:4001",
        "--etcd-servers=https://192.0.2.9:2379",
        "--etcd-servers-overrides=/events#http://127.0.0.1:4002,/pods#http://127.0.0.1:4002"}) {
    EXPECT_THAT(std::string(FromFile(kOnLoopback + flag).status().message()),
                HasSubstr(flag.substr(0, flag.find('='))));
  }
  for (const std::string flag :
       {"--etcd-prefix=/registry", "--service-account-lookup=True", "--runtime-config=",
        "--insecure-port=0", "--feature-gates=RotateKubeletServerCertificate=true,AllAlpha=false",
        "--audit-log-maxsize=0", "--etcd-servers=https://192.0.2.9:2379,http://127.0.0.1:2379",
        "--etcd-servers-overrides=/events#http://localhost:2379"})
    EXPECT_TRUE(FromFile(kOnLoopback + flag).ok())
        << flag << ": " << FromFile(kOnLoopback + flag).status();
}

TEST(ApiServerFlags, WhatInstallersPassStartsWithAWarningThatNamesIt) {
  const std::pair<std::string, std::string> cases[] = {
      {"--feature-gates=StrictCostEnforcementForVAP=true", "the feature is stable"},
      {"--feature-gates=ProbeHostPodSecurityStandards=true", "the feature is stable"},
      {"--feature-gates=ConsistentListFromCache=false", "machinery that Pintle does not have"},
      {"--feature-gates=KubeletInUserNamespace=true", "other components"},
      {"--feature-gates=Misspelt=false", "Misspelt=false has no effect in Pintle: the gate is unk"},
      {"--feature-gates=HPAScaleToZero=false", "the feature stays on"},
      {"--runtime-config=api/all=true", "Pintle does not serve"},
      {"--runtime-config=batch/v1=0,api/alpha=1", "Pintle does not serve alpha"},
      {"--runtime-config=admissionregistration.k8s.io/v1alpha1=true", "k8s.io/v1alpha1"},
      {"--etcd-servers-overrides=/events#http://127.0.0.1:4002", "Events are kept in this cluster"},
      {"--audit-webhook-version=audit.k8s.io/v1beta1", "--audit-webhook-version"}};
  for (const auto& [flag, warning] : cases) {
    const absl::StatusOr<Config> config = FromFile(kOnLoopback + flag);
    ASSERT_TRUE(config.ok()) << config.status();
    EXPECT_THAT(AllWarningsOf(*config), ElementsAre(HasSubstr(warning)));
  }
}

TEST(ApiServerFlags, TheGateOfAKindSwitchesItOff) {
  const absl::StatusOr<Config> config = FromFile(
      std::string(kOnLoopback) + "--feature-gates=HPAScaleToZero=true,DRADeviceTaintRules=false");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_THAT(config->api.runtime_config,
              testing::Contains("resource.k8s.io/v1/devicetaintrules=false"));
  EXPECT_THAT(config->warnings, ElementsAre());
}

}  // namespace
}  // namespace pintle::server
