// A setting means what a person meant by it, or stops the start: docs/reference/settings.md.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "base/error_list.h"
#include "object/text.h"
#include "server/process/config/config.h"
#include "server/process/config/config_keys.h"
#include "server/process/config/flags.h"
#include "server/process/config/keyring_config.h"

namespace pintle::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class SettingValues : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(directory_); }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  std::string Write(const std::string& name, const std::string& text) const {
    std::ofstream(directory_ / name) << text;
    return directory_ / name;
  }

  static absl::StatusOr<Config> Read(const std::vector<std::string>& flags,
                                     const std::vector<std::string>& variables = {}) {
    const absl::StatusOr<Invocation> parsed = ParseCommandLine(flags, variables);
    if (!parsed.ok()) return parsed.status();
    return parsed->config;
  }

  absl::StatusOr<Config> ReadFile(const std::string& text) const {
    return Read({"--config-file=" + Write("member.yaml", text)});
  }

  std::string FlagsFrom(const std::string& flags) const {
    return "api-flags-from: " + Write("flags", "--bind-address=127.0.0.1 " + flags) + "\n";
  }

  // As a flag, a variable and a key.
  void ExpectRejected(std::string_view name, const std::string& value) const {
    SCOPED_TRACE(StrCat(name, "=", value));
    for (const absl::StatusOr<Config>& read :
         {Read({StrCat("--", name, "=", value)}), Read({}, {EnvironmentName(name) + "=" + value}),
          ReadFile(StrCat(name, ": ", Quoted(value)))})
      EXPECT_THAT(read.status().ToString(), HasSubstr("invalid value"));
  }

 private:
  const std::filesystem::path directory_ = StrCat(testing::TempDir(), "setting-values-", getpid());
};

TEST_F(SettingValues, EveryOwnDurationNeedsAUnitAndTakesDays) {
  int durations = 0;
  for (const Flag& flag : Flags()) {
    if (!IsOwnFlag(flag) || flag.fallback == "0" || !ParseGoDuration(flag.fallback).ok()) continue;
    ++durations;
    ExpectRejected(flag.name, "3600");
    EXPECT_THAT(ReadFile(StrCat(flag.name, ": 3600")).status().ToString(), HasSubstr("unit"));
    for (const char* value : {"0", "7d"})
      EXPECT_TRUE(ReadFile(StrCat(flag.name, ": ", value)).ok()) << flag.name;
  }
  EXPECT_GE(durations, 13);
  EXPECT_EQ(ReadFile("archive-retention: 1d12h").value().archive.retention, absl::Hours(36));
  ExpectRejected("archive-retention", "-1h");
}

TEST_F(SettingValues, RetentionTakesDaysUnlessItCountsRevisions) {
  EXPECT_EQ(Read({"--auto-compaction-retention=7d"}).value().auto_compaction_retention, "168h");
  EXPECT_FALSE(Read({"--auto-compaction-retention=7d", "--auto-compaction-mode=revision"}).ok());
}

TEST_F(SettingValues, SizesAreDecimalOrBinary) {
  const Config config = ReadFile(
                            "quota-backend-bytes: 8GB\nmemory-limit-bytes: 8GiB\n"
                            "max-request-bytes: 1.5MiB\nprefix-budget-bytes: [/a/=1 kB, /b c/=1Ki]")
                            .value();
  EXPECT_EQ(config.quota_backend_bytes, 8'000'000'000);
  EXPECT_EQ(config.memory_limit_bytes, int64_t{8} << 30);
  EXPECT_EQ(config.max_request_bytes, 1572864);
  EXPECT_THAT(config.prefix_budgets, ElementsAre(std::pair("/a/", 1000), std::pair("/b c/", 1024)));
  for (const char* value : {"8G", "1,5GB", "GB", "0.1B", "512"})
    ExpectRejected("memory-limit-bytes", value);
}

TEST_F(SettingValues, AWordIsNoPathOrName) {
  for (const std::string word : {"None", "NONE", "Off", "false", "no", "disabled", "none\r"}) {
    EXPECT_EQ(Read({}, {"ETCD_ARCHIVE=" + word}).value().archive.url, "none");
    for (const Flag& flag : Flags()) {
      const bool is_free = flag.fallback.empty() && flag.name != "archive";
      if (IsOwnFlag(flag) && is_free) ExpectRejected(flag.name, word);
    }
  }
  for (const char* value : {"null", "<no value>", "enabled", "~/a", "$HOME/a", "\"/a\"", "/a /b"})
    ExpectRejected("archive", value);
  EXPECT_FALSE(ReadFile("archive: [a, b]").ok());
  for (const std::string path : {"./None", "/mnt/my disk/José's", "s3://b/p?region=a&x=b"})
    EXPECT_EQ(Read({"--archive=" + path}).value().archive.url, path);
}

TEST_F(SettingValues, WhatATemplateHasLeftBehindIsRejected) {
  for (const char* value : {"/mnt/$HOSTNAME", "s3://b/$CLUSTER_NAME/archive"})
    ExpectRejected("archive", value);
  EXPECT_EQ(Read({"--archive=/mnt/c$/a"}).value().archive.url, "/mnt/c$/a");
  for (const char* value : {"[a]", "[a,b]", "[https://a:1]"})
    ExpectRejected("api-audiences", value);
  EXPECT_THAT(Read({"--api-audiences=[::1]"}).value().api.audiences, ElementsAre("[::1]"));
}

TEST_F(SettingValues, OnlyCommasAndSequencesSeparateItems) {
  for (const std::string separator : {" ", ";", "; ", "\n"}) {
    for (const char* name : {"api-audiences", "tls-san", "api-requestheader-allowed-names",
                             "api-requestheader-group-headers", "api-service-account-issuer",
                             "api-disable-admission-plugins", "api-service-account-key-file",
                             "api-oidc-required-claim", "prefix-budget-bytes"})
      ExpectRejected(name, "/a=1" + separator + "/b=2");
  }
  for (const std::string list : {"a,b", "a, b", "[a, b]", "\n- a\n- b"})
    EXPECT_THAT(ReadFile("api-audiences: " + list).value().api.audiences, ElementsAre("a", "b"));
  for (const auto& read : {ReadFile("api-requestheader-allowed-names: [Front Proxy, b]"),
                           Read({"--api-requestheader-allowed-names=\"Front Proxy\",b"})})
    EXPECT_THAT(read.value().api.requestheader_allowed_names, ElementsAre("Front Proxy", "b"));
}

TEST_F(SettingValues, AnItemOfASequenceIsNeverTwoNames) {
  const std::string key = "api-requestheader-allowed-names: ";
  EXPECT_THAT(ReadFile(key + "[\"Bob's\"]").value().api.requestheader_allowed_names,
              ElementsAre("Bob's"));
  for (const char* list : {"['Doe, John']", "['Doe,John']"})
    EXPECT_THAT(ReadFile(key + list).status().ToString(), HasSubstr("comma"));
}

// etcd 3.5.30 reads these values so.
TEST_F(SettingValues, EtcdsSettingsKeepTheirMeaningWithAWarning) {
  const Config config =
      ReadFile("wal-dir: None\nhost-whitelist: a b\nexperimental-corrupt-check-time: 3600").value();
  EXPECT_EQ(config.wal_dir, "None");
  EXPECT_THAT(config.host_whitelist, ElementsAre("a b"));
  EXPECT_EQ(config.corrupt_check_time, absl::Nanoseconds(3600));
  EXPECT_THAT(config.warnings,
              ElementsAre(HasSubstr("wal-dir"), HasSubstr("commas"), HasSubstr("3600ns")));
}

TEST_F(SettingValues, KubeApiServersFlagsKeepTheirMeaning) {
  const Config config = ReadFile(FlagsFrom("--audit-log-path=None --api-audiences='a b'")).value();
  EXPECT_EQ(config.api.audit_log_path, "None");
  EXPECT_THAT(config.api.audiences, ElementsAre("a b"));
}

TEST_F(SettingValues, EveryBadValueOfAFileIsListed) {
  EXPECT_EQ(
      base::ErrorsOf(ReadFile("api-event-ttl: 1\narchive: [a, b]\ntls-san: a b").status()).size(),
      3U);
}

TEST_F(SettingValues, TheLimitOfEarlierPackagesDeletesNoAuditFiles) {
  const std::string packaged = "api-audit-log-maxbackup: 10\n";
  for (const char* flags : {"--audit-log-path=/a", "--audit-log-path=/a --audit-log-maxbackup=0"})
    EXPECT_THAT(ReadFile(packaged + FlagsFrom(flags)).status().ToString(), HasSubstr("override"));
  for (const char* flags : {"", "--audit-log-path=/a --audit-log-maxbackup=10"})
    EXPECT_TRUE(ReadFile(packaged + FlagsFrom(flags)).ok()) << flags;
}

TEST_F(SettingValues, ThePackagedUnitsFileHidesNoVariableOrFlag) {
  const std::string unit = "ETCD_CONFIG_FILE=" + Write("pintle.yaml", "data-dir: /a");
  EXPECT_THAT(Read({}, {unit, "ETCD_DATA_DIR=/b"}).status().ToString(),
              HasSubstr("ETCD_DATA_DIR would be ignored"));
  EXPECT_FALSE(Read({"--client-cert-auth"}, {unit}).ok());
  EXPECT_TRUE(Read({}, {unit, "ETCD_DATA_DIR=/a", "ETCD_NAME="}).ok());
  const std::string etcds = "ETCD_CONFIG_FILE=" + Write("etcd.yaml", "data-dir: /a");
  EXPECT_EQ(Read({}, {etcds, "ETCD_DATA_DIR=/b"}).value().data_dir, "/a");
}

TEST_F(SettingValues, ImpliedValuesYieldToWrittenOnes) {
  EXPECT_THAT(ReadFile(FlagsFrom("") + "api-kubelet-preferred-address-types: InternalIP")
                  .value()
                  .api.kubelet_preferred_address_types,
              ElementsAre("InternalIP"));
  Config config = Read({"--api-requestheader-client-ca-file=/ca"}).value();
  config.keyring = "keyring";
  UseKeyringCertificates(config);
  EXPECT_EQ(config.api.requestheader_client_ca_file, "/ca");
}

}  // namespace
}  // namespace pintle::server
