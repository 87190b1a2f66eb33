#include "server/cli/member/recovery_rules.h"

#include "tests/unit/server/cli/decision_table.h"

namespace pintle::server::cli {
namespace {

// Of five members, m1 and m2 are left, and the command runs on m1.
struct LostQuorum : SurveyedCluster {
  LostQuorum() : SurveyedCluster(5) {
    for (uint64_t id = 3; id <= 5; ++id) Stop(id);
    LoseLeader();
  }
  void Lead(ArchiveLead::Kind kind) { lead = {kind, {.text = "the archive's lead"}}; }
  std::string Decide() {
    if (is_surveyed) machine.survey = survey;
    if (IsServingAlone(machine)) return "nothing to do";
    return DecisionText(DecideRecovery(config, machine, [this] { return lead; }), 1);
  }

  Config config = ConfigOfMember(1, 5);
  RecoveryFacts machine{.self = 1};
  bool is_surveyed = true;
  std::optional<ArchiveLead> lead;
};

TEST(DecideRecovery, ChoosesTheSurvivorThatLosesTheLeast) {
  ExpectDecisions<LostQuorum>({
      {"equal logs", [](auto&) {}, ""},
      {"its log is longer", [](auto& c) { c.log(1).last.index = 101; }, ""},
      {"the other log is longer", [](auto& c) { c.log(2).last.index = 101; },
       "refused: m2 is ahead"},
      {"a later term beats a longer log",
       [](auto& c) {
         c.log(1).last = {2, 200};
         c.log(2).last = {3, 101};
       },
       "refused: m2 is ahead"},
      {"a restarted member has applied less of the same log",
       [](auto& c) { c.report(1).applied = 50; }, ""},
      {"without the other's facts, what is applied counts",
       [](auto& c) {
         c.report(2).facts.reset();
         c.report(2).applied = 101;
       },
       "refused: m2 is ahead"},
      {"the other's log is unknown", [](auto& c) { c.report(2).facts.reset(); },
       "warning: the log of m2 may hold later writes"},
      {"the longer log is being repaired",
       [](auto& c) {
         c.log(2).last.index = 101;
         c.details(2).is_repairing = true;
       },
       "warning: the log of m2 may hold later writes"},
      {"of equals, the other is not corrupt",
       [](auto& c) { c.details(1).damage.is_corrupt = true; }, "refused: m2 is ahead"},
      {"its disk hangs", [](auto& c) { c.log(1).sync_wait = absl::Minutes(1); },
       "refused: the disk of m1 hangs"},
  });
}

TEST(DecideRecovery, RefusesUnlessTheQuorumIsKnownToBeLost) {
  ExpectDecisions<LostQuorum>({
      {"it serves alone", [](auto& c) { c.Resize(1); }, "nothing to do"},
      {"the other member sees a leader", [](auto& c) { c.facts(2).has_leader = true; },
       "refused: the cluster has a quorum"},
      {"an election",
       [](auto& c) {
         c.Resize(3);
         c.LoseLeader();
       },
       "refused: a majority of the members is running"},
      {"it is not listed", [](auto& c) { c.machine.self = 9; }, "refused: this member was removed"},
      {"it is stopped", [](auto& c) { c.Stop(1); }, "refused: this member is not running"},
      {"no member responds", [](auto& c) { c.is_surveyed = false; },
       "refused: this member is not running"},
      {"an interrupted run has stopped it",
       [](auto& c) {
         c.is_surveyed = false;
         c.machine.has_fresh_request = true;
       },
       ""},
      {"the others run without its restore",
       [](auto& c) {
         c.AwaitRestore(1);
         c.report(3).is_displaced = true;
       },
       "refused: this member was restored from a backup"},
      {"a stopped copy of a running member",
       [](auto& c) {
         c.config.initial_advertise_peer_urls = UrlsOfMember(9);
         c.machine.is_stopped = true;
       },
       "refused: this data directory is a copy"},
      {"a running copy",
       [](auto& c) {
         c.config.initial_advertise_peer_urls = UrlsOfMember(9);
         c.survey.unlisted = {{.member = {.id = 1, .peer_urls = UrlsOfMember(9)}}};
       },
       "refused: this data directory is a copy"},
      {"its URL was changed after its start",
       [](auto& c) { c.config.initial_advertise_peer_urls = UrlsOfMember(9); }, ""},
  });
}

TEST(DecideRecovery, NamesWhatItWouldLose) {
  using Kind = ArchiveLead::Kind;
  ExpectDecisions<LostQuorum>({
      {"the archive is ahead", [](auto& c) { c.Lead(Kind::kAhead); }, "loss: the archive's lead"},
      {"the archive is unread", [](auto& c) { c.Lead(Kind::kUnread); }, "loss: the archive's lead"},
      {"the archive has a fork", [](auto& c) { c.Lead(Kind::kForked); }, "warning: "},
      {"unreadable records", [](auto& c) { c.details(1).damage.unreadable_records = 1; },
       "loss: this member's store is damaged"},
      {"the last member is corrupt",
       [](auto& c) {
         c.Stop(2);
         c.details(1).damage.is_corrupt = true;
       },
       "refused: this member's store is too damaged"},
      {"the last member is being repaired",
       [](auto& c) {
         c.Stop(2);
         c.details(1).is_repairing = true;
       },
       "refused: this member's store is too damaged"},
      {"it has moved", [](auto& c) { c.report(1).url = "https://new:2380"; },
       "warning: this member has moved"},
  });
}

struct RequestedRecovery : LostQuorum {
  std::string Decide() {
    return WhyRequestIsOutdated(survey, 1, accepts_loss, [this] { return lead; });
  }
  bool accepts_loss = false;
};

TEST(WhyRequestIsOutdated, NoticesWhatHasChangedSinceTheCommand) {
  using Kind = ArchiveLead::Kind;
  ExpectDecisions<RequestedRecovery>({
      {"nothing", [](auto& c) { c.Stop(1); }, ""},
      {"no member responds", [](auto& c) { c.survey = {}; }, ""},
      {"a leader", [](auto& c) { c.facts(2).has_leader = true; }, "a majority"},
      {"with this member, a majority runs",
       [](auto& c) {
         c.Resize(3);
         c.Stop(1);
         c.Stop(3);
         c.LoseLeader();
         c.accepts_loss = true;
       },
       "a majority"},
      {"the archive has gone on", [](auto& c) { c.Lead(Kind::kAhead); }, "the archive's lead"},
      {"that loss is accepted",
       [](auto& c) {
         c.Lead(Kind::kAhead);
         c.accepts_loss = true;
       },
       ""},
      {"the archive cannot be read now", [](auto& c) { c.Lead(Kind::kUnread); }, ""},
  });
}

TEST(IsRequestFresh, HoldsForTenMinutesOfOneBoot) {
  const absl::Time made = absl::FromUnixSeconds(5000);
  const std::string stamp = RequestStamp("boot", made);
  const struct {
    std::string stamp, boot;
    int64_t seconds_later;
    bool is_fresh;
  } rows[] = {{stamp, "boot", 0, true},     {stamp, "boot", 599, true}, {stamp, "boot", 600, false},
              {stamp, "boot", -600, false}, {stamp, "boo", 0, false},   {"", "boot", 0, false},
              {"boot x", "boot", 0, false}};
  for (const auto& row : rows) {
    EXPECT_EQ(IsRequestFresh(row.stamp, row.boot, made + absl::Seconds(row.seconds_later)),
              row.is_fresh)
        << row.stamp << ", " << row.boot << ", " << row.seconds_later;
  }
}

struct ForcedEmptyStart {
  ForcedEmptyStart() { config.force_new_cluster = true; }
  std::string Decide() const {
    return IsUncheckedForcedStart(config)
               ? DecisionText(LossesOfForcedEmptyStart(config, has_etcd_files))
               : "";
  }
  Config config = ConfigOfMember(1, 3);
  bool has_etcd_files = false;
};

TEST(ForcedStart, DoesNotReplaceAClusterWithAnEmptyOne) {
  ExpectDecisions<ForcedEmptyStart>({
      {"one of three", [](auto&) {}, "loss: --force-new-cluster would replace"},
      {"the only member", [](auto& c) { c.config.initial_cluster.resize(1); }, ""},
      {"etcd's data", [](auto& c) { c.has_etcd_files = true; }, ""},
      {"the loss is accepted", [](auto& c) { c.config.accept_data_loss = true; }, ""},
      {"the command has checked", [](auto& c) { c.config.is_recovering = true; }, ""},
      {"no flag", [](auto& c) { c.config.force_new_cluster = false; }, ""},
  });
}

struct ArchiveOfSurvivor {
  std::string Decide() const {
    const auto found = DescribeArchiveLead(lead, "m1", has_supervisor);
    if (!found) return "";
    const char* kinds[] = {"ahead", "unread", "forked"};
    return kinds[static_cast<int>(found->kind)] +
           std::string(found->finding.is_problem() ? ", problem: " : ", warning: ") +
           found->finding.text + " " + found->finding.advice;
  }
  absl::StatusOr<archive::Lead> lead =
      archive::Lead{.series = "s1", .end = {.revision = 30}, .survivors_revision = 20};
  bool has_supervisor = true;
};

TEST(DescribeArchiveLead, IsAProblemOnlyIfWritesCanBeRestored) {
  ExpectDecisions<ArchiveOfSurvivor>({
      {"no later write", [](auto&) {}, ""},
      {"unreadable", [](auto& c) { c.lead = absl::UnavailableError("hangs"); },
       "unread, warning: the archive was not checked (hangs)"},
      {"later writes", [](auto& c) { c.lead->count.writes = 10; },
       "ahead, problem: the archive is ahead of m1 by 10 writes"},
      {"the advice", [](auto& c) { c.lead->count.writes = 10; },
       "--series s1 --at 30` on this machine. Then"},
      {"the advice without a supervisor",
       [](auto& c) {
         c.lead->count.writes = 10;
         c.has_supervisor = false;
       },
       "followed by -- and the member's flags"},
      {"only users", [](auto& c) { c.lead->has_later_users = true; },
       "ahead, problem: the archive is ahead of m1 by changes of etcd's users"},
      {"writes behind a missing file", [](auto& c) { c.lead->unrestorable_revision = 40; },
       "ahead, warning: the archive is ahead of m1, which has revision 20, but a file"},
      {"writes before and behind it",
       [](auto& c) {
         c.lead->count.writes = 10;
         c.lead->unrestorable_revision = 40;
       },
       "The writes up to revision 40"},
      {"a fork", [](auto& c) { c.lead->forks = {"s2"}; }, "forked, warning: "},
      {"a fork does not hide a lead",
       [](auto& c) {
         c.lead->forks = {"s2"};
         c.lead->count.writes = 1;
       },
       "ahead, problem: "},
  });
}

// m1 of three has yielded to the timeline that m3 has recovered.
struct YieldedMember {
  YieldedMember() {
    fork.own = {.cluster_id = 1, .member = {.id = 1}, .timeline = {.id = 1}, .voters = {1, 2, 3}};
    fork.other = {.cluster_id = 1,
                  .member = {.id = 3},
                  .timeline = {.id = 2,
                               .kind = replica::Timeline::Kind::kRecovered,
                               .ancestors = {{.id = 1}}},
                  .voters = {3}};
  }
  std::string Decide() const {
    return DecisionText(DecideResume(is_recorded ? std::optional(fork) : std::nullopt, "/data"));
  }
  replica::Fork fork;
  bool is_recorded = true;
};

TEST(DecideResume, NeedsAStoppedTimelineThatCanHaveAQuorum) {
  using Outcome = replica::Fork::Outcome;
  ExpectDecisions<YieldedMember>({
      {"two of three are left", [](auto&) {}, "warning: once this member's timeline has a quorum"},
      {"a repeated command", [](auto& c) { c.fork.outcome = Outcome::kResumed; }, "warning: once"},
      {"it has met no other timeline", [](auto& c) { c.is_recorded = false; },
       "refused: the member in /data has not yielded"},
      {"it has kept serving", [](auto& c) { c.fork.outcome = Outcome::kKeptServing; },
       "refused: the member in /data has not yielded"},
      {"m2 has joined the other timeline",
       [](auto& c) {
         c.fork.other.voters = {2, 3};
       },
       "refused: the other timeline has taken so many members"},
      {"two histories of one timeline",
       [](auto& c) { c.fork.other.timeline = c.fork.own.timeline; },
       "refused: the other history has the quorum"},
  });
}

}  // namespace
}  // namespace pintle::server::cli
