// Flags, variables and the config file: what is taken, what is refused, and in which words.
#include "server/process/config/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <fstream>
#include <sstream>

#include "base/advice.h"
#include "server/process/config/config_keys.h"
#include "server/process/config/default_host.h"
#include "server/process/config/flags.h"

namespace pintle::server {
namespace {

using testing::HasSubstr;

absl::StatusOr<Invocation> Parse(std::vector<std::string> arguments,
                                 std::vector<std::string> environment = {}) {
  absl::StatusOr<Invocation> parsed = ParseCommandLine(arguments, environment);
  if (!parsed.ok() || parsed->kind != Invocation::Kind::kServe) return parsed;
  const absl::Status begins = CheckInitialCluster(parsed->config);
  return begins.ok() ? parsed : begins;
}

TEST(Config, DefaultsAreEtcds) {
  const auto parsed = Parse({});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  const Config& config = parsed->config;
  EXPECT_EQ(config.name, "default");
  EXPECT_EQ(config.data_dir, "default.etcd");
  EXPECT_EQ(config.listen_client_urls.at(0).port, 2379);
  EXPECT_EQ(config.listen_peer_urls.at(0).port, 2380);
  EXPECT_EQ(config.initial_cluster.at(0).name, "default");
  EXPECT_EQ(config.initial_cluster.at(0).peer_urls.at(0), "http://localhost:2380");
  EXPECT_EQ(config.election_timeout_ms, 1000);
  EXPECT_EQ(config.max_request_bytes, 1572864);
  EXPECT_EQ(config.max_concurrent_streams, UINT32_MAX);
}

TEST(Config, TakesOneDashTwoDashesAndEquals) {
  for (const auto& arguments : std::vector<std::vector<std::string>>{
           {"-name", "m1", "-initial-cluster", "m1=http://localhost:2380"},
           {"--name", "m1"},
           {"--name=m1"},
           {"-name=m1"}}) {
    const auto parsed = Parse(arguments);
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    EXPECT_EQ(parsed->config.name, "m1");
  }
}

TEST(Config, AFlagAndItsVariableExcludeEachOther) {
  const auto parsed = Parse({"--name=flag"}, {"ETCD_DATA_DIR=/d"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.name, "flag");
  EXPECT_EQ(parsed->config.data_dir, "/d");
  const auto both = Parse({"--name=flag"}, {"ETCD_NAME=variable"});
  EXPECT_TRUE(absl::IsFailedPrecondition(both.status()));
  EXPECT_THAT(std::string(both.status().message()),
              HasSubstr("conflicting environment variable \"ETCD_NAME\""));
}

TEST(Config, NumbersAndDurationsAreWrittenAsInGo) {
  const auto parsed = Parse({"--max-txn-ops=0x20", "--quota-backend-bytes=1_000",
                             "--grpc-keepalive-timeout=1.5h", "--grpc-keepalive-interval=5\u00b5s",
                             "--election-timeout=0o3720", "--heartbeat-interval=010"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.max_txn_ops, 32);
  EXPECT_EQ(parsed->config.quota_backend_bytes, 1000);
  EXPECT_EQ(parsed->config.election_timeout_ms, 2000);
  EXPECT_EQ(parsed->config.heartbeat_interval_ms, 8);
  EXPECT_EQ(parsed->config.grpc_keepalive_timeout, absl::Minutes(90));
  EXPECT_EQ(parsed->config.grpc_keepalive_interval, absl::Microseconds(5));
  for (const char* bad :
       {"", "-", "1__0", "_1", "08", "0x", "1e3", "--1", "99999999999999999999"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(Parse({std::string("--max-txn-ops=") + bad}).status()))
        << bad;
  }
}

TEST(Config, LevelsOfTheLogAreWrittenAsZapTakesThem) {
  for (const auto& [given, level] :
       std::initializer_list<std::pair<const char*, const char*>>{{"DEBUG", "debug"},
                                                                  {"Info", "info"},
                                                                  {"wARN", "warn"},
                                                                  {"", "info"},
                                                                  {"FATAL", "fatal"}}) {
    const std::string value(given);
    for (const auto& parsed :
         {Parse({"--log-level=" + value}), Parse({}, {"ETCD_LOG_LEVEL=" + value})}) {
      ASSERT_TRUE(parsed.ok()) << parsed.status();
      EXPECT_EQ(parsed->config.log_level, level);
    }
  }
  EXPECT_TRUE(absl::IsInvalidArgument(Parse({"--log-level=verbose"}).status()));
}

TEST(Config, LogsAreJsonUnlessToldOtherwise) {
  EXPECT_EQ(Parse({})->config.log_format, "json");
  EXPECT_EQ(Parse({"--log-format="})->config.log_format, "json");
  EXPECT_EQ(Parse({"--log-format=console"})->config.log_format, "console");
}

TEST(Config, NothingMeansTheDefaultWhereEtcdHasItSo) {
  const auto parsed = Parse({"--watch-progress-notify-interval=0", "--compaction-batch-limit=0",
                             "--max-txn-ops=0", "--auto-compaction-retention=+5"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.watch_progress_notify_interval, absl::Minutes(10));
  EXPECT_EQ(parsed->config.compaction_batch_limit, 1000);
  EXPECT_EQ(parsed->config.max_txn_ops, 0);
  EXPECT_EQ(parsed->config.auto_compaction_retention, "5");
  EXPECT_EQ(Parse({"--watch-progress-notify-interval=1ms"})->config.watch_progress_notify_interval,
            absl::Milliseconds(100));
}

TEST(Config, EachPlaceOfTheLogCountsOnce) {
  EXPECT_EQ(Parse({"--log-outputs=stdout,stderr,stdout"})->config.log_outputs,
            (std::vector<std::string>{"stderr", "stdout"}));
}

TEST(Config, SchemesInAnyCase) {
  const auto parsed = Parse({"--listen-client-urls=HTTPS://127.0.0.1:1,Unix:///Run/E.sock",
                             "--advertise-client-urls=HTTPS://Some.Host:1"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_TRUE(parsed->config.listen_client_urls.at(0).tls());
  EXPECT_EQ(parsed->config.listen_client_urls.at(1).host, "/Run/E.sock");
  EXPECT_EQ(parsed->config.advertise_client_urls.at(0), "https://Some.Host:1");
}

TEST(Config, NamesOfPeersAreAMatterOfTls) {
  EXPECT_TRUE(Parse({"--peer-cert-allowed-cn=a", "--peer-cert-allowed-hostname=b"}).ok());
}

TEST(Config, TwoDashesEndTheFlags) {
  EXPECT_TRUE(Parse({"--name=x", "--"}).ok());
  EXPECT_THAT(std::string(Parse({"--", "--name=x"}).status().message()),
              HasSubstr("'--name=x' is not a valid flag"));
}

TEST(Config, WhatDoesNothingIsReadAllTheSame) {
  EXPECT_TRUE(Parse({"--snapshot-count=5", "--raft-read-timeout=1s", "--pre-vote=false"}).ok());
  for (const char* bad : {"--snapshot-count=x", "--raft-read-timeout=5", "--pre-vote=maybe"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(Parse({bad}).status())) << bad;
  }
}

TEST(Config, UnknownVariableIsOnlyAWarning) {
  const auto parsed = Parse({}, {"ETCD_NO_SUCH_THING=1"});
  ASSERT_TRUE(parsed.ok());
  EXPECT_THAT(parsed->config.warnings.at(0), HasSubstr("ETCD_NO_SUCH_THING"));
}

TEST(Config, OnlyAFlagItselfIsAMatterOfUsage) {
  EXPECT_TRUE(absl::IsInvalidArgument(Parse({"--max-txn-ops=x"}).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(Parse({}, {"ETCD_MAX_TXN_OPS=x"}).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(Parse({"--config-file=/nonexistent"}).status()));
}

TEST(Config, HelpAndVersion) {
  EXPECT_EQ(Parse({"--help"})->kind, Invocation::Kind::kHelp);
  EXPECT_EQ(Parse({"-h"})->kind, Invocation::Kind::kHelp);
  EXPECT_EQ(Parse({"--version"})->kind, Invocation::Kind::kVersion);
}

struct Refusal {
  std::vector<std::string> arguments;
  absl::StatusCode code;
  std::string words;
};

class Refused : public testing::TestWithParam<Refusal> {};

TEST_P(Refused, SaysWhatIsWrong) {
  const auto parsed = Parse(GetParam().arguments);
  ASSERT_FALSE(parsed.ok());
  EXPECT_EQ(parsed.status().code(), GetParam().code) << parsed.status();
  EXPECT_THAT(std::string(parsed.status().message()), HasSubstr(GetParam().words));
  EXPECT_EQ(parsed.status().message().find('\n'), std::string::npos) << "one line";
}

INSTANTIATE_TEST_SUITE_P(
    Table, Refused,
    testing::Values(
        Refusal{{"--no-such-flag"},
                absl::StatusCode::kInvalidArgument,
                "flag provided but not defined: -no-such-flag"},
        Refusal{{"serve"}, absl::StatusCode::kFailedPrecondition, "'serve' is not a valid flag"},
        Refusal{{"--name"}, absl::StatusCode::kInvalidArgument, "flag needs an argument: -name"},
        Refusal{{"---name"}, absl::StatusCode::kInvalidArgument, "bad flag syntax: ---name"},
        Refusal{{"--heartbeat-interval=fast"},
                absl::StatusCode::kInvalidArgument,
                "invalid value \"fast\" for flag -heartbeat-interval: parse error"},
        Refusal{{"--heartbeat-interval=-1"},
                absl::StatusCode::kInvalidArgument,
                "invalid value \"-1\" for flag -heartbeat-interval: parse error"},
        Refusal{{"--heartbeat-interval=0"},
                absl::StatusCode::kFailedPrecondition,
                "--heartbeat-interval must be >0 (set to 0ms)"},
        Refusal{{"--force-new-cluster=yes"},
                absl::StatusCode::kInvalidArgument,
                "invalid boolean value \"yes\" for -force-new-cluster: parse error"},
        Refusal{{"--max-txn-ops=a\nb"}, absl::StatusCode::kInvalidArgument, "a\\nb"},
        Refusal{{"--auto-compaction-retention=xx"},
                absl::StatusCode::kFailedPrecondition,
                "error parsing CompactionRetention: time: invalid duration \"xx\""},
        Refusal{{"--auto-compaction-retention=-1"},
                absl::StatusCode::kFailedPrecondition,
                "error parsing CompactionRetention"},
        Refusal{{"--auto-compaction-retention=5000000h"},
                absl::StatusCode::kFailedPrecondition,
                "error parsing CompactionRetention"},
        Refusal{{"--auto-compaction-retention=99999999999999999999"},
                absl::StatusCode::kFailedPrecondition,
                "error parsing CompactionRetention"},
        Refusal{{"--auto-compaction-mode=xx"},
                absl::StatusCode::kFailedPrecondition,
                "unknown auto-compaction-mode \"xx\""},
        Refusal{{"--max-concurrent-streams=4294967296"}, absl::StatusCode::kInvalidArgument, ""},
        Refusal{{"--grpc-keepalive-min-time=inf"}, absl::StatusCode::kInvalidArgument, ""},
        Refusal{{"--config-file=/tmp"},
                absl::StatusCode::kFailedPrecondition,
                "read /tmp: is a directory"},
        Refusal{{"--election-timeout=60000"},
                absl::StatusCode::kFailedPrecondition,
                "--election-timeout[60000ms] is too long, and should be set less than 50000ms"},
        Refusal{{"--election-timeout=400"},
                absl::StatusCode::kFailedPrecondition,
                "--election-timeout[400ms] should be at least as 5 times as "
                "--heartbeat-interval[100ms]"},
        Refusal{{"--listen-client-urls=http://127.0.0.1:1"},
                absl::StatusCode::kFailedPrecondition,
                "--advertise-client-urls is required when --listen-client-urls is set explicitly"},
        Refusal{{"--listen-peer-urls=127.0.0.1:1"},
                absl::StatusCode::kInvalidArgument,
                "URL scheme must be http, https, unix, or unixs: 127.0.0.1:1"},
        Refusal{{"--listen-peer-urls=http://127.0.0.1"},
                absl::StatusCode::kInvalidArgument,
                "URL address does not have the form \"host:port\": http://127.0.0.1"},
        Refusal{{"--listen-peer-urls=http://127.0.0.1:1/x"},
                absl::StatusCode::kInvalidArgument,
                "URL must not contain a path: http://127.0.0.1:1/x"},
        Refusal{{"--listen-peer-urls=http://some.host:1"},
                absl::StatusCode::kFailedPrecondition,
                "expected IP in URL for binding (http://some.host:1)"},
        Refusal{{"--listen-peer-urls=http://999.1.1.1:1"},
                absl::StatusCode::kFailedPrecondition,
                "expected IP in URL for binding (http://999.1.1.1:1)"},
        Refusal{{"--heartbeat-interval=20000"},
                absl::StatusCode::kFailedPrecondition,
                "should be at least as 5 times as --heartbeat-interval[20000ms]"},
        Refusal{{"--name=x", "--initial-cluster=y=http://localhost:2380"},
                absl::StatusCode::kFailedPrecondition,
                "couldn't find local name \"x\" in the initial cluster configuration"},
        Refusal{{"--initial-cluster=default=http://localhost:9999"},
                absl::StatusCode::kFailedPrecondition,
                "missing from --initial-advertise-peer-urls"},
        Refusal{{"--initial-cluster=default=http://localhost:2380,b=http://localhost:2380"},
                absl::StatusCode::kFailedPrecondition,
                "has duplicate url"},
        Refusal{
            {"--initial-cluster-state=old"}, absl::StatusCode::kInvalidArgument, "new, existing"},
        Refusal{{"--api-listen-url=http://0.0.0.0:6443"},
                absl::StatusCode::kFailedPrecondition,
                "without TLS the API can only listen on loopback"},
        Refusal{{"--api-listen-url=https://0.0.0.0:6443"},
                absl::StatusCode::kFailedPrecondition,
                "without authentication the API can only listen on loopback"},
        Refusal{{"--api-listen-url=https://0.0.0.0:6443", "--api-client-ca-file=ca",
                 "--api-authorization-mode=AlwaysAllow"},
                absl::StatusCode::kFailedPrecondition,
                "without authentication the API can only listen on loopback"},
        Refusal{{"--api-listen-url=https://0.0.0.0:6443", "--api-client-ca-file=ca",
                 "--listen-peer-urls=http://10.0.0.1:2380"},
                absl::StatusCode::kFailedPrecondition,
                "only if the etcd ports also use TLS: http://10.0.0.1:2380"},
        Refusal{{"--api-authorization-mode=ABAC"},
                absl::StatusCode::kInvalidArgument,
                "is not one of Node, RBAC, Webhook"},
        Refusal{{"--keyring=/nonexistent"},
                absl::StatusCode::kFailedPrecondition,
                "cannot read the keyring"},
        Refusal{{"--tls-min-version=TLS1.1"},
                absl::StatusCode::kFailedPrecondition,
                "unexpected TLS version \"TLS1.1\" (must be one of: TLS1.2, TLS1.3)"},
        Refusal{{"--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"},
                absl::StatusCode::kFailedPrecondition,
                "min version (TLS1.3) is greater than max version (TLS1.2)"},
        Refusal{{"--peer-cert-allowed-cn=a", "--peer-cert-allowed-hostname=b",
                 "--listen-peer-urls=https://127.0.0.1:1"},
                absl::StatusCode::kFailedPrecondition,
                "are mutually exclusive"},
        Refusal{{"--tls-min-version=TLS1.3", "--cipher-suites=x"},
                absl::StatusCode::kFailedPrecondition,
                "cipher suites cannot be configured when only TLS1.3 is enabled"},
        Refusal{{"--log-outputs=default,stdout"},
                absl::StatusCode::kFailedPrecondition,
                "multi logoutput for \"default\" is not supported yet"},
        Refusal{{"--enable-log-rotation"},
                absl::StatusCode::kFailedPrecondition,
                "--log-outputs requires a single file path"},
        Refusal{{"--feature-gates=Nonsense=true"},
                absl::StatusCode::kInvalidArgument,
                "unrecognized feature gate: Nonsense"},
        Refusal{{"--discovery=http://x"}, absl::StatusCode::kUnimplemented, "--initial-cluster"},
        Refusal{{"--config-file=/nonexistent"},
                absl::StatusCode::kFailedPrecondition,
                "/nonexistent"}));

// Word for word what kubeadm 1.31 writes into the static pod, with an address filled in.
TEST(Config, KubeadmsCommandLineStartsUnmodified) {
  const auto parsed = Parse({"--advertise-client-urls=https://10.0.0.5:2379",
                             "--cert-file=/etc/kubernetes/pki/etcd/server.crt",
                             "--client-cert-auth=true",
                             "--data-dir=/var/lib/etcd",
                             "--experimental-initial-corrupt-check=true",
                             "--experimental-watch-progress-notify-interval=5s",
                             "--feature-gates=InitialCorruptCheck=true",
                             "--initial-advertise-peer-urls=https://10.0.0.5:2380",
                             "--initial-cluster=cp1=https://10.0.0.5:2380",
                             "--initial-cluster-state=existing",
                             "--key-file=/etc/kubernetes/pki/etcd/server.key",
                             "--listen-client-urls=https://127.0.0.1:2379,https://10.0.0.5:2379",
                             "--listen-metrics-urls=http://127.0.0.1:2381",
                             "--listen-peer-urls=https://10.0.0.5:2380",
                             "--name=cp1",
                             "--peer-cert-file=/etc/kubernetes/pki/etcd/peer.crt",
                             "--peer-client-cert-auth=true",
                             "--peer-key-file=/etc/kubernetes/pki/etcd/peer.key",
                             "--peer-trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt",
                             "--snapshot-count=10000",
                             "--trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt",
                             "--watch-progress-notify-interval=5s"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  const Config& config = parsed->config;
  EXPECT_EQ(config.client_tls.cert_file, "/etc/kubernetes/pki/etcd/server.crt");
  EXPECT_EQ(config.peer_tls.trusted_ca_file, "/etc/kubernetes/pki/etcd/ca.crt");
  EXPECT_TRUE(config.client_tls.client_cert_auth);
  EXPECT_TRUE(config.listen_client_urls.at(1).tls());
  EXPECT_FALSE(config.listen_metrics_urls.at(0).tls());
  EXPECT_EQ(config.watch_progress_notify_interval, absl::Seconds(5));
  EXPECT_EQ(config.warnings.size(), 1u) << "the snapshot count";
}

TEST(Config, ObsoleteFlagsAreTakenWithAWarning) {
  const auto parsed = Parse({"--enable-v2=false", "-proxy", "off", "--proxy-read-timeout=0",
                             "--debug", "--v2-deprecation=not-yet", "--experimental-enable-v2v3="});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.warnings.size(), 6u);
}

TEST(Config, AFeatureThatIsNotThereIsNamed) {
  EXPECT_TRUE(Parse({"--feature-gates=InitialCorruptCheck=true"})->config.warnings.empty());
  EXPECT_TRUE(Parse({"--feature-gates=SetMemberLocalAddr=false"})->config.warnings.empty());
  const auto parsed = Parse({"--feature-gates=InitialCorruptCheck=true,SetMemberLocalAddr=true"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_THAT(parsed->config.warnings, testing::ElementsAre(HasSubstr("SetMemberLocalAddr")));
}

TEST(Config, WhatIsUnsafeIsSaid) {
  const auto parsed = Parse({"--unsafe-no-fsync"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_TRUE(parsed->config.unsafe_no_fsync);
  ASSERT_EQ(parsed->config.warnings.size(), 1u);
  EXPECT_THAT(parsed->config.warnings[0], HasSubstr("fsync is disabled"));
}

TEST(Config, DefaultsOfWhatIsNotThereAreNoNews) {
  const auto parsed = Parse({"--discovery=", "--memory-mlock=false"}, {"ETCD_DISCOVERY_SRV="});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_TRUE(parsed->config.warnings.empty());
}

TEST(Config, EverySpellingOfFourReleasesIsKnown) {
  for (const char* name : {"experimental-peer-skip-client-san-verification",
                           "peer-skip-client-san-verification",
                           "experimental-compaction-batch-limit",
                           "compaction-batch-limit",
                           "max-wals",
                           "experimental-snapshot-catch-up-entries",
                           "experimental-snapshot-catchup-entries",
                           "experimental-memory-mlock",
                           "experimental-enable-distributed-tracing",
                           "host-whitelist",
                           "cors",
                           "peer-client-cert-file",
                           "client-cert-allowed-hostname",
                           "raft-read-timeout",
                           "experimental-warning-unary-request-duration",
                           "socket-reuse-address",
                           "ca-file",
                           "cluster-active-size",
                           "test.coverprofile",
                           "experimental-downgrade-check-time"}) {
    EXPECT_NE(FindFlag(name), nullptr) << name;
  }
}

// As etcd: nobody could reach another machine's localhost.
TEST(Config, WhoListensEverywhereAdvertisesItsAddress) {
  const std::string host = DefaultHost();
  const auto or_local = [&host](const std::string& port, const std::string& local) {
    return std::vector<std::string>{host.empty() ? local : "http://" + host + ":" + port};
  };
  const auto parsed = Parse({"--listen-peer-urls=http://0.0.0.0:7777"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.initial_advertise_peer_urls, or_local("7777", "http://localhost:2380"));
  EXPECT_EQ(parsed->config.initial_cluster.at(0).peer_urls,
            parsed->config.initial_advertise_peer_urls);
  // Who names the members says where they are.
  const auto named = Parse({"--listen-peer-urls=http://0.0.0.0:7777",
                            "--initial-cluster=default=http://localhost:2380"});
  ASSERT_TRUE(named.ok()) << named.status();
  EXPECT_EQ(named->config.initial_advertise_peer_urls.at(0), "http://localhost:2380");
}

TEST(Config, TheDefaultRouteNamesTheInterface) {
  const std::string head =
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\n";
  EXPECT_EQ(DefaultInterface(head), "");
  EXPECT_EQ(DefaultInterface(head + "eth0\t0000A8C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\n"), "");
  EXPECT_EQ(DefaultInterface(head + "wlan0\t00000000\t0100A8C0\t0003\t0\t0\t600\t00000000\t0\n"
                                    "eth0\t00000000\t0100A8C0\t0003\t0\t0\t100\t00000000\t0\n"),
            "eth0");
  EXPECT_EQ(DefaultInterface("x"), "");
}

TEST(Config, UnixSocketsAndSeveralUrls) {
  const auto parsed =
      Parse({"--listen-client-urls=unix://localhost:20000,http://[::1]:2379,unixs:///run/e.sock",
             "--advertise-client-urls=http://[::1]:2379"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  const auto& urls = parsed->config.listen_client_urls;
  EXPECT_EQ(urls.at(0).host, "localhost:20000");
  EXPECT_TRUE(urls.at(0).local());
  EXPECT_EQ(urls.at(1).host, "::1");
  EXPECT_EQ(urls.at(2).host, "/run/e.sock");
  EXPECT_TRUE(urls.at(2).tls());
}

TEST(Config, UnixSocketsBetweenMembers) {
  const auto parsed = Parse({"--name=m1", "--listen-peer-urls=unix://m1.sock",
                             "--initial-advertise-peer-urls=unix://m1.sock",
                             "--initial-cluster=m1=unix://m1.sock,m2=unix://m2.sock"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_TRUE(parsed->config.listen_peer_urls.at(0).local());
  EXPECT_EQ(parsed->config.listen_peer_urls.at(0).host, "m1.sock");
}

TEST(Config, RejectsAMisspeltVariableUnlessOnlyEtcdsSettingsAreUsed) {
  const std::string own = "ETCD_ARCHIVE=/archive";
  for (const auto& [environment, meant] :
       std::initializer_list<std::pair<std::vector<std::string>, std::string>>{
           {{"ETCD_API_ENCRYPTION_PROVIDER_CONFG=e.yaml"}, "ETCD_API_ENCRYPTION_PROVIDER_CONFIG"},
           {{"ETCD_KEYRNG=k"}, "ETCD_KEYRING"},
           {{"ETCD_API_LISTEN_URL=http://127.0.0.1:1", "ETCD_ENCRYPTION_PROVIDER_CONFIG=e"},
            "ETCD_API_ENCRYPTION_PROVIDER_CONFIG"},
           {{own, "ETCD_ARCHIVE_ENCRYPTION_KEY_FILE=k"}, "ETCD_ARCHIVE_KEY_FILE"},
           {{"ETCD_CONFIG_FILE=/dev/null", "ETCD_ARCHIVE_KEYFILE=k"}, "ETCD_ARCHIVE_KEY_FILE"},
           {{own, "ETCD_CLIENT_CERT_AUHT=true"}, "ETCD_CLIENT_CERT_AUTH"}}) {
    EXPECT_EQ(base::AdviceOf(Parse({}, environment).status()), "did you mean " + meant + "?");
  }
  for (const char* extra : {"ETCD_CLIENT_CERT_AUHT=true", "ETCD_ADVERTISE_ADDRESS=a",
                            "ETCD_TLS_CERT_FILE=a", "ETCD_APISERVER_CERT=a"}) {
    EXPECT_TRUE(Parse({}, {extra}).ok()) << extra;
    EXPECT_TRUE(Parse({"--config-file=/dev/null"}, {extra}).ok()) << extra;
  }
  EXPECT_TRUE(
      Parse({}, {own, "ETCD_PORT=tcp://10.0.0.1:2379", "ETCD_SERVICE_HOST=10.0.0.1", "ETCD_API=3",
                 "ETCD_UNSUPPORTED_ARCH=arm64", "ETCD_ARCHIVE_SERVICE_HOST=10.0.0.2",
                 "ETCD_API_PORT_80_TCP=tcp://10.0.0.3:80"})
          .ok());
}

TEST(Config, TheArchiveIsNoSwitch) {
  EXPECT_THAT(Parse({"--archive=true"}).status().ToString(), HasSubstr("write ./true"));
  EXPECT_FALSE(Parse({"--archive=off"})->config.archive.is_enabled());
}

TEST(Config, RejectsOwnSettingsThatAConfigurationFileWouldHide) {
  const std::string file = "--config-file=/dev/null";
  EXPECT_EQ(Parse({file, "--api-encryption-provider-config=e.yaml"}).status().message(),
            "--api-encryption-provider-config cannot be used with a configuration file");
  EXPECT_EQ(Parse({file}, {"ETCD_ARCHIVE=/archive"}).status().message(),
            "ETCD_ARCHIVE cannot be used with a configuration file");
  EXPECT_TRUE(Parse({file, "--name=a"}, {"ETCD_DATA_DIR=/d", "ETCD_ARCHIVE="}).ok());
}

class ConfigFile : public testing::Test {
 protected:
  absl::StatusOr<Invocation> ParseFile(const std::string& text) {
    const std::string path = testing::TempDir() + "/pintle_config_test.yaml";
    std::ofstream(path) << text;
    auto parsed = Parse({"--config-file=" + path, "--name=ignored"});
    std::remove(path.c_str());
    return parsed;
  }
};

TEST_F(ConfigFile, ReplacesAllOtherFlags) {
  const auto parsed = ParseFile(
      "name: m1\ninitial-cluster: m1=http://localhost:2380\nwatch-progress-notify-interval: "
      "5000000000\n"
      "log-outputs: [stderr]\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.name, "m1");
  EXPECT_EQ(parsed->config.watch_progress_notify_interval, absl::Seconds(5));
}

TEST_F(ConfigFile, UnknownKeyIsOnlyAWarning) {
  const auto parsed = ParseFile(
      "name: m1\ninitial-cluster: m1=http://localhost:2380\nnmae: {m2: [x]}\n"
      "client-transport-security:\n  cret-file: /a\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_THAT(
      parsed->config.warnings,
      testing::IsSupersetOf({HasSubstr("unknown key 'nmae'"),
                             HasSubstr("unknown key 'client-transport-security: cret-file'")}));
}

TEST_F(ConfigFile, KeysInAnyCaseAndYamlsOwnWordsForTrue) {
  const auto parsed =
      ParseFile("Max-Txn-OPS: 5\nforce-new-cluster: yes\nstrict-reconfig-check: off\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.max_txn_ops, 5);
  EXPECT_TRUE(parsed->config.force_new_cluster);
  EXPECT_FALSE(parsed->config.strict_reconfig_check);
}

TEST_F(ConfigFile, AKeyWithoutAValueIsNone) {
  const auto parsed = ParseFile("max-txn-ops:\nsnapshot-count: ~\nforce-new-cluster:\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.max_txn_ops, 128);
}

TEST_F(ConfigFile, AdvertisesTheDefault) {
  const auto parsed = ParseFile("listen-client-urls: http://127.0.0.1:1\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->config.advertise_client_urls.at(0), "http://localhost:2379");
}

TEST_F(ConfigFile, BrokenYamlIsAnError) { EXPECT_FALSE(ParseFile("name: [m1\n").ok()); }

TEST_F(ConfigFile, TlsSitsInMaps) {
  const auto parsed = ParseFile(
      "client-transport-security:\n  cert-file: /a.pem\n  key-file: /a.key\n"
      "  client-cert-auth: true\n  trusted-ca-file: /ca.pem\n  auto-tls: false\n"
      "peer-transport-security:\n  cert-file: /p.pem\n  key-file: /p.key\n"
      "  allowed-cn: m1\n  skip-client-san-verification: true\n"
      "cipher-suites: [A, B]\nlisten-client-urls: https://127.0.0.1:1,https://127.0.0.1:2\n"
      "advertise-client-urls: https://127.0.0.1:1\nlisten-metrics-urls:\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  const Config& config = parsed->config;
  EXPECT_EQ(config.client_tls.cert_file, "/a.pem");
  EXPECT_TRUE(config.client_tls.client_cert_auth);
  EXPECT_EQ(config.peer_tls.key_file, "/p.key");
  EXPECT_EQ(config.peer_tls.allowed_common_names, std::vector<std::string>{"m1"});
  EXPECT_TRUE(config.peer_skip_client_san_verification);
  EXPECT_EQ(config.cipher_suites, (std::vector<std::string>{"A", "B"}));
  EXPECT_EQ(config.listen_client_urls.size(), 2u);
  EXPECT_FALSE(ParseFile("client-transport-security: /a\n").ok());
}

// etcd's own reader takes durations as whole nanoseconds, and no others.
TEST_F(ConfigFile, EveryDurationOfEtcdMayBeGivenInNanoseconds) {
  int durations = 0;
  for (const Flag& flag : Flags()) {
    const bool duration = !ParseGoNumber(flag.fallback).ok() && ParseGoDuration(flag.fallback).ok();
    if (IsOwnFlag(flag) || (!duration && flag.name != "backend-batch-interval")) continue;
    ++durations;
    const auto parsed = ParseFile(std::string(flag.name) + ": 300000000\n");
    EXPECT_TRUE(parsed.ok()) << flag.name << parsed.status();
  }
  EXPECT_GT(durations, 10);
}

TEST_F(ConfigFile, SomeFlagsSitInOtherMaps) {
  const auto parsed = ParseFile("socket-options:\n  reuse-port: true\n  reuse-address: true\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_TRUE(parsed->config.socket_reuse_port);
  EXPECT_TRUE(parsed->config.socket_reuse_address);
  EXPECT_TRUE(ParseFile("socket-options:\ndiscovery-config:\n  client:\n").ok());
}

TEST_F(ConfigFile, EtcdsOwnKeysOnlyWarn) {
  for (const auto& [text, warning] : std::initializer_list<std::pair<const char*, const char*>>{
           {"snapshot_count: 100",
            "'snapshot_count' is ignored; the nearest known key is snapshot-count"},
           {"listen-client-url: [x]", "known key is listen-client-urls"},
           {"peer-transport-securty: {cert-file: x}", "known key is peer-transport-security"},
           {"client-transport-security: {client-cert-auht: 1}", "known key is client-cert-auth"},
           {"api: 3", "'api' is ignored"}}) {
    const auto parsed = ParseFile(text);
    ASSERT_TRUE(parsed.ok()) << text << parsed.status();
    EXPECT_THAT(parsed->config.warnings, testing::Contains(HasSubstr(warning))) << text;
  }
  for (const char* text : {"socket-options: x", "socket-options: {reuse-address: {a: b}}",
                           "discovery-config: {token: x}", "disable-log-sampling: maybe",
                           "listen-peer-urls: http://127.1:2380"})
    EXPECT_FALSE(ParseFile(text).ok()) << text;
}

// What stands in etcd.conf.yml.sample, which many files begin as.
TEST_F(ConfigFile, TheSampleOfEtcdStarts) {
  const auto parsed = ParseFile(
      "name: 'default'\ndata-dir:\nwal-dir:\nsnapshot-count: 10000\nheartbeat-interval: 100\n"
      "election-timeout: 1000\nquota-backend-bytes: 0\nlisten-peer-urls: http://localhost:2380\n"
      "listen-client-urls: http://localhost:2379\nmax-snapshots: 5\nmax-wals: 5\ncors:\n"
      "initial-advertise-peer-urls: http://localhost:2380\n"
      "advertise-client-urls: http://localhost:2379\ndiscovery:\ndiscovery-fallback: 'proxy'\n"
      "discovery-proxy:\ndiscovery-srv:\ninitial-cluster:\ninitial-cluster-token: 'etcd-cluster'\n"
      "initial-cluster-state: 'new'\nstrict-reconfig-check: false\nenable-pprof: true\n"
      "proxy: 'off'\nproxy-failure-wait: 5000\nproxy-read-timeout: 0\n"
      "client-transport-security:\n  cert-file:\n  client-cert-auth: false\n  auto-tls: false\n"
      "peer-transport-security:\n  cert-file:\n  trusted-ca-file:\n  auto-tls: false\n"
      "self-signed-cert-validity: 1\nlog-level: debug\nlogger: zap\nlog-outputs: [stderr]\n"
      "force-new-cluster: false\nauto-compaction-mode: periodic\nauto-compaction-retention: \"1\"\n"
      "cipher-suites: [\n  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,\n"
      "  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384\n]\ntls-min-version: 'TLS1.2'\n"
      "tls-max-version: 'TLS1.3'\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_FALSE(parsed->config.strict_reconfig_check);
  EXPECT_EQ(parsed->config.auto_compaction_retention, "1");
  EXPECT_EQ(parsed->config.cipher_suites.size(), 2u);
}

TEST_F(ConfigFile, IsLimited) {
  EXPECT_FALSE(ParseFile("name: " + std::string(2 << 20, 'x')).ok());
  EXPECT_FALSE(ParseFile(std::string(100000, '[')).ok());
  EXPECT_FALSE(ParseFile(std::string(100000, '{')).ok());
}

TEST(Flags, EveryRowHasHelpAndTakesItsDefault) {
  for (const Flag& flag : Flags()) {
    EXPECT_TRUE(!flag.help.empty() || flag.standing == FlagStanding::kObsolete) << flag.name;
    if (flag.set == nullptr) continue;
    if (flag.fallback.empty() || flag.fallback.find_first_of("<$") != std::string_view::npos)
      continue;
    Config config;
    EXPECT_TRUE(flag.set(config, flag.fallback).ok()) << flag.name;
  }
}

TEST(Flags, HelpNamesEveryFlagThatDoesSomething) {
  std::ostringstream help;
  PrintHelp(help);
  for (const Flag& flag : Flags()) {
    if (flag.standing != FlagStanding::kBuilt) continue;
    EXPECT_THAT(help.str(), HasSubstr("--" + std::string(flag.name) + " '"));
  }
}

}  // namespace
}  // namespace pintle::server
