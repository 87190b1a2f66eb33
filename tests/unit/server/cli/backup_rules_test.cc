#include "server/cli/backup/backup_retention.h"
#include "server/cli/backup/restore_rules.h"
#include "server/cli/chart/pod_restore_rules.h"
#include "tests/unit/server/cli/decision_table.h"

namespace pintle::server::cli {
namespace {

BackupLineage BackupOfEpochs(std::initializer_list<uint64_t> ids) {
  return {{.cluster_id = 1, .timeline = {.id = 1}, .data_dirs = {7}, .epochs = ChainOfEpochs(ids)}};
}

// The backup "5" has been saved with --keep 2, beside "4", "3" and "2".
struct BackupDirectory {
  std::string Decide() const {
    BackupRetention retention("5", own, count);
    const char* fates[] = {" kept;", " foreign;", " deleted;"};
    std::string text;
    for (const auto& [name, lineage] : others)
      text += name + fates[static_cast<int>(retention.DecideNext(name, lineage))];
    return text;
  }
  BackupLineage& oldest() { return SurveyedCluster::Present(others[2].second); }

  BackupLineage own = BackupOfEpochs({1, 2});
  size_t count = 2;
  std::vector<std::pair<std::string, std::optional<BackupLineage>>> others = {
      {"4", own}, {"3", BackupOfEpochs({1})}, {"2", BackupOfEpochs({1})}};
};

TEST(BackupRetention, DeletesOnlyWhatTheNewBackupContains) {
  ExpectDecisions<BackupDirectory>({
      {"one history", [](auto&) {}, "4 kept;3 deleted;2 deleted;"},
      {"--keep 1", [](auto& c) { c.count = 1; }, "4 deleted;3 deleted;2 deleted;"},
      {"etcd's backup does not count", [](auto& c) { c.others[0].second.reset(); },
       "4 foreign;3 kept;2 deleted;"},
      {"later runs count, and stay",
       [](auto& c) {
         c.others[0].first = "7";
         c.others[1].first = "6";
       },
       "7 kept;6 kept;2 deleted;"},
      {"an old name with later writes",
       [](auto& c) {
         c.oldest() = BackupOfEpochs({1, 2, 3});
       },
       "2 kept;"},
      {"a fork",
       [](auto& c) {
         c.oldest() = BackupOfEpochs({1, 9});
       },
       "2 foreign;"},
      {"a cluster with the same flags", [](auto& c) { c.oldest() = BackupOfEpochs({8}); },
       "2 foreign;"},
      {"another cluster", [](auto& c) { c.oldest().origin.cluster_id = 2; }, "2 foreign;"},
      {"before a restore", [](auto& c) { c.oldest().origin.timeline.id = 2; }, "2 foreign;"},
      {"no epochs, and a common data directory", [](auto& c) { c.oldest().origin.epochs = {}; },
       "2 deleted;"},
      {"no epochs, and a later entry",
       [](auto& c) {
         c.oldest().origin.epochs = {};
         c.oldest().index = 1;
       },
       "2 kept;"},
      {"no epochs, and other data directories",
       [](auto& c) {
         c.oldest().origin.epochs = {};
         c.oldest().origin.data_dirs = {8};
       },
       "2 foreign;"},
  });
}

struct RestoreOfSecond {
  std::string Decide() const {
    return DecisionText(scope.is_alone() ? CheckMayRestoreAlone(config, scope, members, has_joined)
                                         : CheckMayRestoreWithOthers(config, scope));
  }
  Config config = ConfigOfMember(2, 3);
  RestoreScope scope;
  std::vector<std::string> members = {UrlsOfMember(2)[0], UrlsOfMember(1)[0]};
  bool has_joined = true;
};

TEST(RestoreScope, KeepsMembersFromBecomingSeparateClusters) {
  ExpectDecisions<RestoreOfSecond>({
      {"a listed member", [](auto&) {}, ""},
      {"--address", [](auto& c) { c.scope.has_address = true; },
       "refused: --address needs --alone"},
      {"it joined later", [](auto& c) { c.config.is_listed = false; },
       "refused: the keyring does not list"},
      {"no list, and another is first", [](auto& c) { c.scope.lacks_list = true; },
       "refused: only one member is restored"},
      {"no list, and it is first",
       [](auto& c) {
         c.scope.lacks_list = true;
         c.members[1] = UrlsOfMember(3)[0];
       },
       ""},
      {"--alone", [](auto& c) { c.scope = {.lacks_list = true, .is_asked_alone = true}; }, ""},
      {"a new machine",
       [](auto& c) {
         c.scope.lacks_list = true;
         c.members = {};
         c.has_joined = false;
       },
       "refused: this machine has not been a member"},
      {"a new machine with --address",
       [](auto& c) {
         c.scope = {.lacks_list = true, .has_address = true};
         c.members = {};
         c.has_joined = false;
       },
       ""},
  });
}

// m2 is restored while members run.
struct RestoreBesideCluster : SurveyedCluster {
  void RestoreAlone() { restored = {{"m2", UrlsOfMember(2)}}; }
  std::string Decide() const {
    const absl::Status status =
        CheckNoRunningMemberIsLeftOut(survey, restored, has_keyring, identity);
    Plan plan;
    NoteNewerMembers(survey, UrlsOfMember(2),
                     {.name = "the backup", .epochs = ChainOfEpochs({1}), .is_latest = true}, plan);
    return DecisionText(status) + DecisionText(plan.losses);
  }
  void SetEpochs(uint64_t id, std::initializer_list<uint64_t> ids) {
    details(id).timeline_status.epochs.chain = ChainOfEpochs(ids);
  }
  std::vector<InitialMember> restored = ConfigOfMember(2, 3).initial_cluster;
  bool has_keyring = true;
  std::optional<storage::DataDirIdentity> identity;
};

TEST(Restore, ConsidersTheMembersThatStillRun) {
  ExpectDecisions<RestoreBesideCluster>({
      {"the same members", [](auto&) {}, ""},
      {"the cluster has grown", [](auto& c) { c.Resize(4); },
       "refused: the running cluster has the member m4"},
      {"it has no quorum",
       [](auto& c) {
         c.Resize(4);
         c.LoseLeader();
       },
       ""},
      {"another machine was restored alone",
       [](auto& c) {
         c.Resize(1);
         c.RestoreAlone();
       },
       "refused: the running cluster has the member m1"},
      {"the only member has moved here",
       [](auto& c) {
         c.Resize(1);
         c.RestoreAlone();
         c.identity = DataOfMember(1);
       },
       ""},
      {"the only member, without a keyring",
       [](auto& c) {
         c.Resize(1);
         c.RestoreAlone();
         c.has_keyring = false;
       },
       ""},
      {"m3 has writes after the archive's end",
       [](auto& c) {
         c.SetEpochs(3, {1, 2});
       },
       "loss: the archive's newest state was outdated: m3 has 10 writes"},
      {"m3 ends with the archive", [](auto& c) { c.SetEpochs(3, {1}); }, ""},
      {"m3 has another history",
       [](auto& c) {
         c.SetEpochs(3, {8, 9});
       },
       ""},
      {"its own writes are checked apart",
       [](auto& c) {
         c.SetEpochs(2, {1, 2});
       },
       ""},
  });
}

TEST(CompareUsedRevisions, WaitsAMinuteAtMost) {
  const absl::Time now = absl::FromUnixSeconds(1'800'000'000);
  const int64_t raised = replica::RevisionOfClock(now);
  const int64_t in_a_minute = replica::RevisionOfClock(now + absl::Minutes(1));
  const struct {
    int64_t used, restored;
    UsedRevisions expected;
  } rows[] = {{raised - 1, 100, UsedRevisions::kPassed},
              {raised, 100, UsedRevisions::kPassedSoon},
              {in_a_minute - 1, 100, UsedRevisions::kPassedSoon},
              {in_a_minute, 100, UsedRevisions::kOutOfReach},
              {in_a_minute, in_a_minute, UsedRevisions::kPassed}};
  for (const auto& row : rows)
    EXPECT_EQ(CompareUsedRevisions(row.used, row.restored, now), row.expected) << row.used - raised;
  ExpectDecision("the advice", LossOfUsedRevisions(500, 100).advice, "--bump-revision=400 ");
}

struct UnattendedRestore : SurveyedCluster {
  UnattendedRestore() { Unstart(3); }
  std::string Decide() const {
    if (!AwaitsFirstStart(survey, UrlsOfMember(3))) return "not new";
    return DecisionText(CheckArchiveHasNoLaterWrites(series, "old.db"));
  }
  absl::StatusOr<std::optional<std::string>> series = std::optional<std::string>();
};

TEST(RestoreIfNew, RunsOnlyOnce) {
  ExpectDecisions<UnattendedRestore>({
      {"the first start", [](auto&) {}, ""},
      {"it has run", [](auto& c) { c.Resize(3); }, "not new"},
      {"it was removed", [](auto& c) { c.Resize(2); }, "not new"},
      {"it is a replacement", [](auto& c) { c.report(3).member.promotes_itself = true; },
       "not new"},
      {"all volumes were lost", [](auto& c) { c.series = std::optional<std::string>("s1"); },
       "refused: the archive has later writes of this cluster than old.db, in the series s1"},
      {"an unreadable archive", [](auto& c) { c.series = absl::NotFoundError("no bucket"); },
       "refused: the archive may have later writes"},
  });
}

// The pod of m1 has the request "r2". The others still serve after the request "r1".
struct RestoringPod : SurveyedCluster {
  RestoringPod() {
    Stop(1);
    config.restore_id = "r2";
    SetRequest(2, "r1");
  }
  void SetRequest(uint64_t id, const char* request) {
    details(id).settings["restore-id"] = request;
  }
  std::string Decide() const {
    if (ServesAfterRestore(survey, config.restore_id)) return "has run";
    if (AnyMemberServes(survey)) return "others serve";
    std::string text = "asks";
    for (const InitialMember& each : MembersThatMustAgree(config, survey)) text += " " + each.name;
    return text + ".";
  }
  Config config = ConfigOfMember(1, 3);
};

TEST(PodRestore, NeedsEveryMemberStoppedOrRestored) {
  ExpectDecisions<RestoringPod>({
      {"the previous cluster", [](auto&) {}, "others serve"},
      {"one member is left", [](auto& c) { c.Stop(2); }, "others serve"},
      {"the pod has missed the restore", [](auto& c) { c.SetRequest(3, "r2"); }, "has run"},
      {"all have stopped",
       [](auto& c) {
         c.Stop(2);
         c.Stop(3);
       },
       "asks m2 m3."},
      {"no member responds", [](auto& c) { c.survey = {}; }, "asks m2 m3."},
      {"m2 is restored",
       [](auto& c) {
         c.Stop(3);
         c.AwaitRestore(2);
         c.SetRequest(2, "r2");
       },
       "asks m3."},
      {"m2 is restored for an earlier request",
       [](auto& c) {
         c.Stop(3);
         c.AwaitRestore(2);
       },
       "asks m2 m3."},
  });
}

TEST(PodRestore, NeedsTheSameStateRequestAndConsent) {
  using Code = absl::StatusCode;
  const std::string own = RestoreProposal("revision 5", "r2", false);
  const std::pair<std::optional<std::string>, Code> rows[] = {
      {own, Code::kOk},
      {std::nullopt, Code::kUnavailable},
      {RestoreProposal("revision 6", "r2", false), Code::kAborted},
      {RestoreProposal("revision 5", "r1", false), Code::kAborted},
      {RestoreProposal("revision 5", "r2", true), Code::kAborted}};
  for (const auto& [theirs, code] : rows)
    EXPECT_EQ(CheckProposalsAgree(own, "m2", theirs).code(), code) << theirs.value_or("none");
}

}  // namespace
}  // namespace pintle::server::cli
