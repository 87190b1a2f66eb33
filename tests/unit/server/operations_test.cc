#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "server/cli/host/settings_files.h"
#include "server/cli/host/unit_launch.h"
#include "server/cli/status/machine_findings.h"
#include "server/cli/status/status_output.h"
#include "server/health/causes.h"
#include "server/health/diagnosis.h"
#include "server/health/join_rules.h"
#include "server/process/keyring/member_addresses.h"

namespace pintle::server::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

Survey HealthyCluster(uint64_t size) {
  Survey survey{.cluster_id = 1};
  for (uint64_t id = 1; id <= size; ++id) {
    const std::string number = std::to_string(id);
    survey.list.members.push_back(
        {.id = id, .name = "m" + number, .peer_urls = {"https://10.0.0." + number + ":2380"}});
    survey.members.push_back({.member = survey.list.members.back(),
                              .responds = true,
                              .applied = 100,
                              .facts = health::MemberFacts{.used_bytes = 10,
                                                           .release = "1.0.0",
                                                           .has_leader = true,
                                                           .is_leader = id == 1,
                                                           .quota_bytes = 100,
                                                           .details = health::Details()}});
  }
  return survey;
}

void Lose(MemberReport& report) {
  report.responds = false;
  report.facts.reset();
}

health::MemberFacts& FactsOf(Survey& survey, size_t index) {
  std::optional<health::MemberFacts>& metrics = survey.members[index].facts;
  return metrics ? *metrics : metrics.emplace();
}

std::string FindingsText(const Survey& survey, const MachineReport& machine = {}) {
  std::string text;
  for (const Finding& each : DiagnoseWithMachine(survey, machine, absl::UnixEpoch()))
    text += (each.is_problem() ? "problem: " : "warning: ") + each.text + " " + each.advice + "\n";
  return text;
}

TEST(Findings, AreEmptyForAHealthyCluster) { EXPECT_EQ(FindingsText(HealthyCluster(3)), ""); }

TEST(Findings, AdviseAReplacementOnlyWithAQuorum) {
  Survey survey = HealthyCluster(5);
  Lose(survey.members[0]);
  EXPECT_THAT(FindingsText(survey), HasSubstr("pintle member replace m1"));
  Lose(survey.members[1]);
  Lose(survey.members[2]);
  FactsOf(survey, 3).has_leader = FactsOf(survey, 4).has_leader = false;
  survey.members[4].applied = 101;
  EXPECT_THAT(FindingsText(survey), HasSubstr("`pintle member recover` on m5"));
  EXPECT_THAT(FindingsText(survey), Not(HasSubstr("replace")));
}

TEST(Findings, AdviseNoRecoveryWhileAMajorityRuns) {
  Survey survey = HealthyCluster(3);
  for (size_t i = 0; i < 3; ++i) FactsOf(survey, i).has_leader = false;
  EXPECT_THAT(FindingsText(survey), HasSubstr("problem: the cluster has no quorum"));
  EXPECT_THAT(FindingsText(survey), Not(HasSubstr("recover")));
}

TEST(Findings, NameAMemberThatIsTooOldAndNoNetworkFault) {
  Survey survey = HealthyCluster(3);
  FactsOf(survey, 2).release = "1.2.0";
  FactsOf(survey, 2).has_leader = false;
  FactsOf(survey, 0).details.value().links[3] = "it is too old";
  EXPECT_THAT(FindingsText(survey), HasSubstr("problem: the release of m3 is older than 1.3.0"));
  EXPECT_THAT(FindingsText(survey), Not(HasSubstr("network")));
}

TEST(Findings, ShowAHalfFinishedUpgradeLagAndSpace) {
  Survey survey = HealthyCluster(3);
  FactsOf(survey, 2).release = "";
  FactsOf(survey, 0).used_bytes = 90;
  survey.members[0].applied = survey.members[2].applied = 10100;
  const std::string text = FindingsText(survey);
  EXPECT_THAT(text, HasSubstr("m1, m2: 1.0.0; m3: before 1.0.0"));
  EXPECT_THAT(text, HasSubstr("m2 is 10000 log entries behind"));
  EXPECT_THAT(text, HasSubstr("80% of its quota"));
  EXPECT_THAT(text, Not(HasSubstr("problem")));
  FactsOf(survey, 1).alarms = {{"NOSPACE", 0}};
  EXPECT_THAT(FindingsText(survey), testing::StartsWith("problem: alarm NOSPACE"));
}

health::Details& DetailsOf(Survey& survey, size_t index) {
  std::optional<health::Details>& details = FactsOf(survey, index).details;
  return details ? *details : details.emplace();
}

TEST(Findings, AdviseNoWriteWithoutAQuorum) {
  Survey survey = HealthyCluster(3);
  survey.observer = "m1";  // which has not stepped down yet
  Lose(survey.members[1]);
  Lose(survey.members[2]);
  FactsOf(survey, 0).alarms = {{"NOSPACE", 1}, {"CORRUPT", 0}};
  EXPECT_THAT(FindingsText(survey), HasSubstr("m2 is unreachable from m1"));
  EXPECT_THAT(FindingsText(survey), Not(testing::ContainsRegex("replace|disarm|compact")));
  Survey alone = HealthyCluster(1);
  FactsOf(alone, 0).alarms = {{"CORRUPT", 0}};
  EXPECT_THAT(FindingsText(alone), HasSubstr("pintle snapshot restore"));
}

TEST(Findings, AdviseOnlyToDisarmOnceThereIsSpace) {
  Survey survey = HealthyCluster(3);
  FactsOf(survey, 0).alarms = {{"NOSPACE", 1}};
  EXPECT_THAT(FindingsText(survey), testing::EndsWith("now Run `etcdctl alarm disarm`.\n"));
  FactsOf(survey, 2).used_bytes = 90;
  EXPECT_THAT(FindingsText(survey), HasSubstr("Delete keys"));
  FactsOf(survey, 2).used_bytes = 10;
  FactsOf(survey, 2).disk_full = true;
  EXPECT_THAT(FindingsText(survey), HasSubstr("free disk space, then"));
}

TEST(Findings, SuspectACopyOnlyInACommand) {
  Survey survey = HealthyCluster(3);
  Lose(survey.members[2]);
  DetailsOf(survey, 0).links[3] = "";
  EXPECT_THAT(FindingsText(survey), HasSubstr("stop the copy"));
  survey.observer = "m1";
  EXPECT_THAT(FindingsText(survey), Not(HasSubstr("copy")));
}

TEST(Findings, NameTheSurvivorWithTheNewestLog) {
  Survey survey = HealthyCluster(5);
  for (size_t i = 0; i < 3; ++i) Lose(survey.members[i]);
  FactsOf(survey, 3).has_leader = FactsOf(survey, 4).has_leader = false;
  survey.members[4].applied = 90;
  DetailsOf(survey, 3).progress = replica::WriteProgress{.last = {2, 110}};
  DetailsOf(survey, 4).progress = replica::WriteProgress{.last = {3, 101}};
  EXPECT_THAT(FindingsText(survey), HasSubstr("recover` on m5"));
  DetailsOf(survey, 4).is_repairing = true;
  EXPECT_THAT(FindingsText(survey), HasSubstr("recover` on m4"));
  DetailsOf(survey, 4).timeline_status.timeline.kind = replica::Timeline::Kind::kRestored;
  DetailsOf(survey, 4).timeline_status.member.name = "own";
  survey.members[0].is_displaced = true;
  EXPECT_THAT(FindingsText(survey), HasSubstr("`pintle member replace own`"));
  EXPECT_THAT(FindingsText(survey), Not(HasSubstr("recover")));
}

TEST(Findings, SayWhoseLossABrokenLinkMakesFatal) {
  Survey three = HealthyCluster(3);
  Survey five = HealthyCluster(5);
  DetailsOf(three, 1).links = DetailsOf(five, 1).links = {{1, ""}, {3, "expired"}};
  EXPECT_THAT(FindingsText(three), HasSubstr("problem: losing m1 would stop"));
  EXPECT_THAT(FindingsText(five),
              testing::StartsWith("warning: m2 cannot connect to m3 (expired)"));
  Lose(five.members[4]);
  EXPECT_THAT(FindingsText(five), Not(HasSubstr("losing")));
  Lose(three.members[2]);
  EXPECT_THAT(FindingsText(three), Not(HasSubstr("cannot connect")));
  DetailsOf(three, 0).links = {{3, ""}};
  EXPECT_THAT(FindingsText(three), HasSubstr("losing m1"));
  EXPECT_THAT(FindingsText(three), Not(HasSubstr("replace")));
}

TEST(Findings, ShowStallsAndNamelessMembersWithoutATrial) {
  Survey survey = HealthyCluster(3);
  EXPECT_THAT(StatusTable({.survey = survey}), Not(HasSubstr("healthy")));
  DetailsOf(survey, 0).progress = replica::WriteProgress{.commit_wait = absl::Seconds(9)};
  DetailsOf(survey, 1).progress = replica::WriteProgress{.store_wait = absl::Seconds(40)};
  survey.members[2].member.name.clear();
  EXPECT_THAT(FindingsText(survey), HasSubstr("problem: writes do not commit"));
  EXPECT_THAT(FindingsText(survey), HasSubstr("problem: the disk of m2 hangs"));
  EXPECT_THAT(FindingsText(survey), HasSubstr("3 is starting"));
}

TEST(Findings, CompareEncryptionKeysAmongTheMembersThatServeTheApi) {
  Survey survey = HealthyCluster(3);
  DetailsOf(survey, 0).encryption = health::KeyIds{{"secrets", {"old", "new"}}};
  DetailsOf(survey, 1).encryption = health::KeyIds{{"secrets", {"old"}}};
  EXPECT_EQ(FindingsText(survey), "");
  DetailsOf(survey, 1).encryption = health::KeyIds{{"secrets", {"new", "old"}}};
  EXPECT_THAT(FindingsText(survey),
              testing::StartsWith("warning: the members write secrets with different"));
  DetailsOf(survey, 0).encryption = health::KeyIds{{"secrets", {"old"}}};
  EXPECT_THAT(FindingsText(survey),
              HasSubstr("problem: m1 cannot read the secrets that m2 writes"));
  DetailsOf(survey, 0).encryption = health::KeyIds{{"*.*", {"new", "identity"}}};
  DetailsOf(survey, 1).encryption = health::KeyIds();
  EXPECT_THAT(FindingsText(survey), HasSubstr("problem: m2 cannot read the *.* that m1 writes"));
}

TEST(Findings, ShowWhatIsNotEncryptedAlthoughItIsConfigured) {
  Survey survey = HealthyCluster(1);
  DetailsOf(survey, 0).encryption =
      health::KeyIds{{"events", {"identity"}}, {"*.*", {"key", "identity"}}};
  EXPECT_EQ(FindingsText(survey), "");
  DetailsOf(survey, 0).plaintext = {"/registry/pods/"};
  EXPECT_THAT(FindingsText(survey), HasSubstr("warning: objects in /registry/pods/ are still"));
  for (const health::KeyIds& rules :
       {health::KeyIds{{"secrets", {"identity"}}}, health::KeyIds{{"*.*", {"identity", "key"}}}}) {
    DetailsOf(survey, 0).encryption = rules;
    EXPECT_THAT(FindingsText(survey), HasSubstr("identity is their first provider"));
  }
}

TEST(Findings, ShowSettingsThatDifferOrAreIgnored) {
  Survey survey = HealthyCluster(3);
  for (size_t i = 0; i < 3; ++i)
    DetailsOf(survey, i).settings = {{"max-txn-ops", i == 2 ? "9" : "128"}};
  DetailsOf(survey, 0).settings["api-audiences"] = "only this one serves the API";
  DetailsOf(survey, 1).ignored_keys = {"quota"};
  DetailsOf(survey, 1).downgrade_target = "3.6.0";
  const std::string text = FindingsText(survey);
  EXPECT_THAT(text, HasSubstr("differ in max-txn-ops (m1, m2: 128; m3: 9)"));
  EXPECT_THAT(text, testing::ContainsRegex("m2 ignores an unknown key.*: quota"));
  EXPECT_THAT(text, HasSubstr("pintle upgrade finish"));
  EXPECT_THAT(text, Not(HasSubstr("api-audiences")));
}

TEST(Findings, AdviseTheNextStepOfARotationOnlyOnceAllHaveTakenThisOne) {
  Survey survey = HealthyCluster(2);
  DetailsOf(survey, 0).rotation_id = "new";
  DetailsOf(survey, 0).rotation_step = "start";
  DetailsOf(survey, 1).rotation_id = "old";
  EXPECT_THAT(FindingsText(survey), HasSubstr("Finish rolling out"));
  DetailsOf(survey, 1).rotation_step = "start";
  EXPECT_THAT(FindingsText(survey),
              HasSubstr("problem: the members are in different key rotations"));
  DetailsOf(survey, 1).rotation_id = "new";
  EXPECT_THAT(FindingsText(survey), HasSubstr("--rotate=switch"));
}

TEST(Findings, ShowBackupsAndContentChecksThatHaveStopped) {
  Survey survey = HealthyCluster(2);
  DetailsOf(survey, 0) = {.uptime = absl::Hours(100),
                          .check_interval = absl::Hours(4),
                          .check_age = absl::Hours(5),
                          .backup_max_age = absl::Hours(48),
                          .backup_age = absl::Hours(100)};
  DetailsOf(survey, 1).backup_age = absl::Hours(20);
  EXPECT_EQ(FindingsText(survey), "");
  DetailsOf(survey, 1).backup_age.reset();
  DetailsOf(survey, 0).check_age.reset();
  EXPECT_THAT(FindingsText(survey), HasSubstr("the last backup is 4 days old"));
  EXPECT_THAT(FindingsText(survey), HasSubstr("m1 has not been compared"));
  EXPECT_THAT(FindingsText(HealthyCluster(1), {.backup_has_failed = true}),
              HasSubstr("last backup failed"));
}

TEST(Findings, ShowADayWithoutBackupOrArchive) {
  Survey survey = HealthyCluster(2);
  DetailsOf(survey, 0) = {.data_dir_age = absl::Hours(23), .backup_max_age = absl::Hours(48)};
  EXPECT_EQ(FindingsText(survey), "");
  DetailsOf(survey, 1).data_dir_age = absl::Hours(25);
  EXPECT_THAT(FindingsText(survey), HasSubstr("neither a backup nor an archive for 25 hours"));
  for (const absl::Duration chosen : {absl::ZeroDuration(), absl::Hours(168)}) {
    Survey relaxed = survey;
    DetailsOf(relaxed, 0).backup_max_age = chosen;
    EXPECT_EQ(FindingsText(relaxed), "");
  }
  Survey archived = survey;
  DetailsOf(archived, 0).archive.emplace();
  EXPECT_EQ(FindingsText(archived), "");
  for (Survey* each : {&survey, &archived}) DetailsOf(*each, 1).backup_age = absl::Hours(25);
  EXPECT_THAT(FindingsText(survey), HasSubstr("the last backup is 25 hours old"));
  EXPECT_EQ(FindingsText(archived), "");
}

// For example "DiskFull m1".
std::vector<std::string> KindsAndSubjects(const std::vector<Finding>& findings) {
  std::vector<std::string> all;
  for (const nlohmann::json& each : health::FindingsJson(findings)) {
    all.push_back(each.at("kind"));
    if (!each.at("subject").is_null()) all.back() += " " + each.at("subject").get<std::string>();
  }
  return all;
}

TEST(Findings, HaveAKindAndASubject) {
  Survey survey = HealthyCluster(3);
  FactsOf(survey, 0).alarms = {{"NOSPACE", 0}};
  FactsOf(survey, 1).disk_full = true;
  DetailsOf(survey, 0).settings = {{"quota-backend-bytes", "1"}};
  DetailsOf(survey, 1).settings = {{"quota-backend-bytes", "2"}};
  Lose(survey.members[2]);
  EXPECT_THAT(KindsAndSubjects(health::Diagnose(survey)),
              ElementsAre("DiskFull m2", "MemberUnreachable m3", "StoreFull",
                          "SettingDiffers quota-backend-bytes"));
}

TEST(Findings, DoNotDependOnTheWordsOfAnError) {
  Survey survey = HealthyCluster(3);
  Lose(survey.members[2]);
  survey.members[2].error = "https://certificates.example:2380: timed out";
  EXPECT_THAT(FindingsText(survey), HasSubstr("pintle member replace m3"));
  survey.members[2].has_tls_error = true;
  EXPECT_THAT(FindingsText(survey), HasSubstr("Check the certificates"));

  survey = HealthyCluster(3);
  DetailsOf(survey, 0).links = {{2, "refused"}};
  EXPECT_THAT(FindingsText(survey), Not(HasSubstr("Upgrade")));
  DetailsOf(survey, 1).feature_level = DetailsOf(survey, 0).supported_level + 1;
  EXPECT_THAT(FindingsText(survey), HasSubstr("Upgrade m1"));
}

TEST(Findings, CompareWhatTheMembersHaveRestored) {
  Survey survey = HealthyCluster(2);
  for (size_t i = 0; i < 2; ++i) {
    FactsOf(survey, i).has_leader = FactsOf(survey, i).is_leader = false;
    DetailsOf(survey, i).timeline_status.timeline.kind = replica::Timeline::Kind::kRestored;
    DetailsOf(survey, i).timeline_status.member.name = survey.members[i].member.name;
    DetailsOf(survey, i).restored = {.revision = 7, .hash = 1};
  }
  const std::vector<Finding> same = health::Diagnose(survey);
  ASSERT_THAT(KindsAndSubjects(same),
              ElementsAre("NoQuorum", "RestorePending m1", "RestorePending m2"));
  EXPECT_EQ(same[0].remedy, Finding::Remedy::kOther);
  EXPECT_EQ(same[1].remedy, Finding::Remedy::kRecovery);
  DetailsOf(survey, 1).restored.hash = 2;
  EXPECT_THAT(FindingsText(survey),
              HasSubstr("m1 was restored to revision 7, but m2 to other data of revision 7"));
}

TEST(Findings, CallADiskSlowUnlessThatMembersDiskHangs) {
  Survey survey = HealthyCluster(2);
  survey.members[1].member.name = "m1";  // names need not be unique
  DetailsOf(survey, 0).progress = replica::WriteProgress{.sync_wait = absl::Minutes(1)};
  std::vector<Finding> findings = health::Diagnose(survey);
  health::AddCauses(nlohmann::json::parse(R"({"delays": [], "members": [
      {"name": "m1", "id": "1", "pendingWalSyncSeconds": 60},
      {"name": "m1", "id": "2", "pendingWalSyncSeconds": 3}]})"),
                    findings);
  ASSERT_THAT(KindsAndSubjects(findings), testing::IsSupersetOf({"DiskHangs m1", "DiskSlow m1"}));
  EXPECT_TRUE(findings.back().IsAbout(health::kinds::kDiskSlow, 2));
  EXPECT_EQ(std::ranges::count(findings, health::kinds::kDiskSlow, &Finding::kind), 1);
}

TEST(MemberFacts, SurviveJsonAndRejectOtherTypes) {
  Survey survey = HealthyCluster(1);
  DetailsOf(survey, 0) = {.fork = health::Warning(health::kinds::kTimelinesMet, "text", "advice"),
                          .stopped_member = UINT64_MAX,
                          .settings = {{"a", "b"}},
                          .encryption = health::KeyIds{{"secrets", {"k"}}},
                          .progress = replica::WriteProgress{{1, 2}, {3, 4}, 5, absl::Seconds(6)},
                          .links = {{1, ""}, {UINT64_MAX, "refused"}},
                          .restored = {7, UINT64_MAX},
                          .feature_level = 6,
                          .supported_level = 7,
                          .backup_age = absl::Hours(1),
                          .free_bytes = 5};
  const std::string json = FactsJson(FactsOf(survey, 0));
  EXPECT_EQ(FactsJson(health::ParseFacts(json).value_or(health::MemberFacts())), json);
  for (const char* text : {"[]", R"({"applied": "x"})", R"({"details": {"meeting": 1}})"})
    EXPECT_FALSE(health::ParseFacts(text)) << text;
}

TEST(ParseUnitLaunch, ReadsWhatSystemdShows) {
  const absl::StatusOr<Launch> launch = ParseUnitLaunch(
      "LoadState=loaded\nUser=etcd\nEnvironment=ETCD_NAME=m1\n"
      "ExecStart={ path=/usr/bin/pintle ; argv[]=/usr/bin/pintle --data-dir=/d ; ignore_errors=no "
      "}\n");
  ASSERT_TRUE(launch.ok()) << launch.status();
  EXPECT_THAT(launch->arguments, ElementsAre("--data-dir=/d"));
  EXPECT_THAT(launch->environment, testing::Contains("ETCD_NAME=m1"));
  EXPECT_EQ(launch->user, "etcd");
  EXPECT_TRUE(absl::IsNotFound(ParseUnitLaunch("LoadState=not-found\n").status()));
}

TEST(Findings, WarnOfCertificatesBeforeTheyExpire) {
  const auto expiring_in = [](int days) {
    return FindingsText(HealthyCluster(1),
                        {.certificates = {{"CA", absl::UnixEpoch() + absl::Hours(24 * days)}}});
  };
  EXPECT_EQ(expiring_in(31), "");
  EXPECT_THAT(expiring_in(29), HasSubstr("warning: this machine's CA expires in 29 days"));
  EXPECT_THAT(expiring_in(-1), HasSubstr("problem: this machine's CA has expired"));
}

TEST(Findings, ShowThatThisMachineRunsACopyOfAMember) {
  Survey survey = HealthyCluster(1);
  survey.members[0].member.data_dir = {.low = 7};
  MachineReport machine{.identity = {{.cluster_id = 1, .member_id = 1, .id = {.low = 7}}}};
  EXPECT_EQ(FindingsText(survey, machine), "");
  survey.members[0].member.data_dir = {.low = 8};
  EXPECT_THAT(FindingsText(survey, machine), HasSubstr("problem: this machine's data"));
}

TEST(StatusJson, HasNullForWhatIsUnknown) {
  Survey survey = HealthyCluster(3);
  Lose(survey.members[1]);
  const nlohmann::json members = StatusJson({.survey = survey})["members"];
  EXPECT_EQ(members[0]["release"], "1.0.0");
  EXPECT_EQ(members[1]["state"], "unreachable");
  EXPECT_TRUE(members[1]["release"].is_null() && members[1]["lag"].is_null());
}

TEST(WithConfigKey, KeepsEverythingElse) {
  EXPECT_EQ(WithConfigKey("#key: a\nKey: b\nmap:\n  key: c", "key", "d"),
            "#key: a\nmap:\n  key: c\nkey: d\n");
  EXPECT_EQ(WithConfigKey("a: 1\r\nkey: b\r\n", "key", "d"), "a: 1\r\nkey: d\r\n");
  EXPECT_EQ(WithConfigKey("key: b\nkey-2: c\n", "key", ""), "key-2: c\n");
}

std::string LostMemberOf(const Survey& survey, const std::string& host, bool any) {
  const auto lost =
      health::FindLostMember(survey, {.name = "new", .urls = {"https://" + host + ":2380"}}, any);
  if (!lost.ok()) return std::string(lost.status().message());
  return *lost == nullptr ? "" : (*lost)->label();
}

TEST(FindLostMember, NeverGuessesAndNeverTakesOneThatResponds) {
  Survey survey = HealthyCluster(5);
  survey.members[1].member.data_dir = {1, 1};
  EXPECT_EQ(LostMemberOf(survey, "10.0.0.9", true), "no member is down");
  EXPECT_THAT(LostMemberOf(survey, "10.0.0.2", false), HasSubstr("m2 is still running"));
  Lose(survey.members[2]);
  EXPECT_EQ(LostMemberOf(survey, "10.0.0.9", true), "m3");
  EXPECT_EQ(LostMemberOf(survey, "10.0.0.9", false), "");
  Lose(survey.members[1]);
  EXPECT_EQ(LostMemberOf(survey, "10.0.0.9", true), "several members are down: m2, m3");
  EXPECT_EQ(LostMemberOf(survey, "10.0.0.2", true), "m2");
}

TEST(ParseMembers, RejectsWhatOnlyLooksLikeAnAddress) {
  for (const char* text : {"m=10.0.0.1:2380", "m=a:6443", "m=10.0.0.256", "m=10.0.1", "m=a,",
                           "m=https://a", "=a", "m"})
    EXPECT_FALSE(keyring::ParseMembers({text}).ok()) << text;
  EXPECT_TRUE(keyring::ParseMembers({"m=10.0.0.1,fd00::1,fe80::1%eth0,1.example.com"}).ok());
}

TEST(MayLackWrites, UnlessEpochsShowOtherwiseOrNoClientHasWritten) {
  replica::EpochChain chain;
  chain.Begin({.id = 1, .term = 1, .start = {1, 1}});
  chain.end = {9, 5};
  const health::Successor cluster{.name = "the cluster", .epochs = chain, .is_running = true};
  const health::OwnHistory own{.revision = 5, .epochs = chain, .is_final = true};
  EXPECT_FALSE(MayLackWrites(cluster, own));
  EXPECT_TRUE(MayLackWrites({.name = "the cluster", .is_running = true}, own));
  EXPECT_TRUE(MayLackWrites(cluster, {.revision = 5, .is_final = true}));
  EXPECT_FALSE(MayLackWrites(cluster, {.revision = 5, .is_final = true, .is_unused = true}));
}

}  // namespace
}  // namespace pintle::server::cli
