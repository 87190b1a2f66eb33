// Kubeconfig and in-cluster configuration, and the credentials that requests carry. No socket is
// opened.
#include "client/cluster_config.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/connection.h"
#include "client/controllers/framework/run_controllers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pintle::client {
namespace {

class ClusterConfigTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(directory.data()), nullptr); }
  void TearDown() override {
    std::filesystem::remove_all(directory);
    for (const char* name : {"KUBECONFIG", "KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"}) {
      unsetenv(name);
    }
  }

  std::string Write(const std::string& name, const std::string& text) const {
    std::ofstream(directory + "/" + name) << text;
    return directory + "/" + name;
  }

  absl::StatusOr<ClusterConfig> Load(const std::string& cluster, const std::string& user) const {
    const std::string text =
        absl::StrCat("current-context: a\ncontexts: [{name: a, context: {cluster: b, user: c}}]\n",
                     "clusters: [{name: b, cluster: {", cluster, "}}]\nusers: [{name: c, user: {",
                     user, "}}]\n");
    return LoadKubeconfig({Write("config", text)});
  }

  std::string directory = ::testing::TempDir() + "pintle-config-XXXXXX";
};

class AuthorizationRecorder final : public Transport {
 public:
  std::unique_ptr<Handle> Send(size_t, net::HttpClientRequest request,
                               net::HttpClient::Done) override {
    seen.emplace_back(request.headers.Get("authorization"));
    return nullptr;
  }
  std::unique_ptr<Handle> Stream(size_t endpoint, net::HttpClientRequest request,
                                 net::HttpClient::StreamCallbacks) override {
    return Send(endpoint, std::move(request), nullptr);
  }

  std::vector<std::string> seen;
};

TEST_F(ClusterConfigTest, ReadsInlineDataAndPathsRelativeToTheFile) {
  const auto config = Load("server: 'https://a:1/', certificate-authority: ca, tls-server-name: m",
                           "client-certificate-data: YQ==, client-key: /key, token: t, as: ''");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_THAT(config->servers, ::testing::ElementsAre("https://a:1"));
  EXPECT_EQ(config->certificate_authority.file, directory + "/ca");
  EXPECT_EQ(config->tls_server_name, "m");
  EXPECT_EQ(config->client_certificate.data, "a");
  EXPECT_EQ(config->client_key.file, "/key");
  EXPECT_EQ(config->token, "t");
  EXPECT_EQ(config->name_space, "default");
}

TEST_F(ClusterConfigTest, ExpandsMergeKeysAndTakesTheLastOfARepeatedKey) {
  const auto config = Load("<<: {server: 'https://a:1'}", "token: old, token: new");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->servers[0], "https://a:1");
  EXPECT_EQ(config->token, "new");
}

TEST_F(ClusterConfigTest, AddsTheSchemesPort) {
  EXPECT_EQ(Load("server: 'https://a'", "").value().servers[0], "https://a:443");
  EXPECT_EQ(Load("server: 'http://[::1]'", "").value().servers[0], "http://[::1]:80");
}

TEST_F(ClusterConfigTest, TheFirstFileWins) {
  const std::string first = Write("first", R"(
contexts: [{name: a, context: {cluster: b, namespace: one}}]
users: null)");
  const std::string second = Write("second", R"(
current-context: a
contexts: [{name: a, context: {cluster: none}}, {name: z, context: {cluster: b, namespace: two}}]
clusters: [{name: b, cluster: {server: "http://b:1"}}])");
  setenv("KUBECONFIG", absl::StrCat(first, ":", directory, "/missing::", second).c_str(), 1);
  const auto config = LoadDefaultConfig();
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->name_space, "one");
  EXPECT_EQ(config->servers[0], "http://b:1");
  EXPECT_EQ(LoadKubeconfig({first, second}, "z").value().name_space, "two");
}

TEST_F(ClusterConfigTest, RejectsWhatItCannotHonor) {
  const std::string server = "server: 'https://a:1'";
  const std::vector<std::pair<absl::StatusOr<ClusterConfig>, std::string>> table = {
      {Load(server, "auth-provider: {name: oidc}"), "auth-provider is not supported"},
      {Load(server, "as: jane"), "as is not supported"},
      {Load(server, "client-key-data: '!'"), "client-key-data is not base64"},
      {Load(server, "token: [a]"), "config: line 4: token has the wrong type"},
      {Load(server + ", proxy-url: 'http://p'", ""), "proxy-url is not supported"},
      {Load(server + ", insecure-skip-tls-verify: maybe", ""), "config: line 3: "},
      {Load(server, "token: 123"), "token has the wrong type"},
      {Load(server, "token: 'a"), "config: line 4: while scanning a quoted scalar"},
      {Load(server, "client-key: a, client-key-data: YQ=="), "are both specified"},
      {Load(server + ", certificate-authority: a, insecure-skip-tls-verify: true", ""),
       "cannot be used with a certificate-authority"},
      {LoadKubeconfig({Write("twice", "users:\n- name: a\n- name: a")}),
       "line 3: name is repeated"},
      {LoadKubeconfig({Write("pod", "kind: Pod")}), "line 1: kind must be Config"},
      {Load("server: 'https://a/prefix'", ""), "with a path is not supported"},
      {Load("", ""), "must begin with https://"},
      {LoadKubeconfig({Write("empty", "")}), "no current-context"},
      {LoadKubeconfig({Write("scalars", "contexts: [1, [2]]")}, "a"), "item of the wrong type"},
      {LoadKubeconfig({Write("map", "contexts: {a: b}")}, "a"), "map: line 1: "},
      {LoadKubeconfig({Write("deep", std::string(100000, '['))}), "deep:"},
      {LoadKubeconfig({Write("large", std::string(kMaxConfigFileBytes + 1, ' '))}), "larger than"},
      {LoadKubeconfig({directory}), "is a directory"}};
  for (const auto& [config, expected] : table) {
    EXPECT_THAT(std::string(config.status().message()), ::testing::HasSubstr(expected));
  }
}

TEST_F(ClusterConfigTest, InClusterUsesTheMountedServiceAccount) {
  unsetenv("KUBERNETES_SERVICE_HOST");
  Write("namespace", "shop");
  EXPECT_FALSE(LoadInClusterConfig(directory).ok());
  setenv("KUBERNETES_SERVICE_HOST", "::1", 1);
  setenv("KUBERNETES_SERVICE_PORT", "443", 1);
  const auto config = LoadInClusterConfig(directory);
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->servers[0], "https://[::1]:443");
  EXPECT_EQ(config->name_space, "shop");
  EXPECT_EQ(config->token_file, directory + "/token");
  EXPECT_EQ(config->certificate_authority.file, directory + "/ca.crt");
}

TEST_F(ClusterConfigTest, TheTokenFollowsItsFileAndGoesOverTlsOnly) {
  const auto connection = Connect({.servers = {"https://127.0.0.1:1", "http://127.0.0.1:1"},
                                   .token_file = Write("token", "one\n")});
  ASSERT_TRUE(connection.ok()) << connection.status();
  AuthorizationRecorder recorder;
  AuthenticatingTransport transport(recorder, *connection);
  transport.Send(0, {}, nullptr);
  Write("token", "two");
  transport.Stream(0, {}, {});
  Write("token", "");
  transport.Send(0, {}, nullptr);
  transport.Send(1, {}, nullptr);
  EXPECT_THAT(recorder.seen, ::testing::ElementsAre("Bearer one", "Bearer two", "Bearer two", ""));
}

TEST_F(ClusterConfigTest, BadCredentialsAndOptionsFailBeforeAnythingRuns) {
  const std::vector<std::string> servers = {"https://127.0.0.1:1"};
  EXPECT_FALSE(Connect(Load("server: 'https://a:1'", "exec: {command: login}").value()).ok());
  EXPECT_FALSE(Connect({.servers = servers, .token = "a\r\nb: c"}).ok());
  EXPECT_FALSE(Connect({.servers = servers, .token_file = directory + "/missing"}).ok());
  EXPECT_FALSE(Connect({.servers = servers, .certificate_authority = {.data = "no PEM"}}).ok());
  controllers::RunOptions options{.name = "a"};
  options.election.lease_duration = absl::Milliseconds(10500);
  EXPECT_THAT(std::string(controllers::RunControllers({}, options, {}).message()),
              ::testing::HasSubstr("renew_deadline"));
}

}  // namespace
}  // namespace pintle::client
