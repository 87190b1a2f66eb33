#include "server/cli/member/membership_rules.h"

#include "server/cli/member/pod_rules.h"
#include "tests/unit/server/cli/decision_table.h"

namespace pintle::server::cli {
namespace {

// An empty machine is to become m4.
struct JoiningMachine : SurveyedCluster {
  void Be(uint64_t id) {
    self.name = "m" + std::to_string(id);
    self.urls = UrlsOfMember(id);
  }
  void Replace(uint64_t id) {
    self.replaced = "m" + std::to_string(id);
    self.named = survey.Find(id);
  }
  std::string Decide() const {
    const absl::StatusOr<health::JoinSteps> steps = DecideJoin(survey, self);
    if (!steps.ok()) return DecisionText(steps.status());
    return (steps->old == nullptr ? "removes nobody" : "removes " + steps->old->label()) +
           (steps->adds() ? ", adds" : ", is listed") +
           (JoinsAsLearner(*steps) ? " a learner" : "") +
           (steps->keeps_data ? ", keeps its data" : ", gets new data");
  }
  health::Joiner self{.name = "m4", .urls = UrlsOfMember(4)};
};

TEST(DecideJoin, AddsOnlyWhatTheClusterCanTake) {
  ExpectDecisions<JoiningMachine>({
      {"a healthy cluster", [](auto&) {}, "removes nobody, adds, gets new data"},
      {"a single member", [](auto& c) { c.Resize(1); }, "removes nobody, adds,"},
      {"no quorum", [](auto& c) { c.LoseLeader(); }, "refused: the cluster has no quorum"},
      {"stalled writes", [](auto& c) { c.log(1).commit_wait = absl::Minutes(1); },
       "refused: writes do not commit"},
      {"two timelines", [](auto& c) { c.timeline(2).id = 2; },
       "refused: the members are on different timelines"},
      {"two of four would be no quorum", [](auto& c) { c.Stop(3); },
       "refused: only 2 of 3 members respond"},
      {"the leader is out of reach",
       [](auto& c) {
         c.Resize(5);
         c.Be(6);
         c.Stop(1);
         c.details(2).links[1] = "";
       },
       "refused: m1 may be the leader"},
      {"the name is taken", [](auto& c) { c.self.name = "m2"; },
       "refused: the cluster already has the member m2"},
      {"the address is taken", [](auto& c) { c.Be(2); },
       "refused: the cluster already has the member m2"},
      {"another member's data", [](auto& c) { c.self.data.identity = DataOfMember(2); },
       "refused: this machine holds the data of member m2"},
      {"it is a member",
       [](auto& c) {
         c.Be(2);
         c.self.data.identity = DataOfMember(2);
       },
       "removes nobody, is listed, keeps its data"},
      {"its data is older than the restore",
       [](auto& c) {
         c.Be(2);
         c.self.data.identity = DataOfMember(2);
         c.self.precedes_restore = true;
       },
       "is listed, gets new data"},
      {"it has yielded",
       [](auto& c) {
         c.Be(2);
         c.Stop(2);
         c.self.data = {DataOfMember(2), replica::Fork()};
       },
       "removes m2, adds, gets new data"},
  });
}

TEST(DecideJoin, ReplacesOnlyAMemberThatIsLost) {
  ExpectDecisions<JoiningMachine>({
      {"it is down",
       [](auto& c) {
         c.Stop(3);
         c.Replace(3);
       },
       "removes m3, adds, gets new data"},
      {"a learner",
       [](auto& c) {
         c.Stop(3);
         c.report(3).member.is_learner = true;
         c.Replace(3);
       },
       "removes m3, adds a learner"},
      {"it runs", [](auto& c) { c.Replace(3); }, "refused: m3 is still running"},
      {"a mistyped name", [](auto& c) { c.Replace(9); },
       "refused: the cluster has no member named m9"},
      {"an earlier run has removed it",
       [](auto& c) {
         c.Replace(9);
         c.self.replaced_is_configured = true;
       },
       "removes nobody, adds,"},
      {"an earlier run has added this one",
       [](auto& c) {
         c.Be(3);
         c.Unstart(3);
         c.Replace(3);
       },
       "removes nobody, is listed, gets new data"},
      {"on another member's machine",
       [](auto& c) {
         c.Stop(3);
         c.Replace(3);
         c.Be(2);
         c.self.data.identity = DataOfMember(2);
       },
       "refused: this machine is already the member m2"},
  });
}

struct RemovalOfThird : SurveyedCluster {
  std::string Decide() const {
    return DecisionText(DecideRemoval(survey, "it", survey.Find(removed)));
  }
  uint64_t removed = 3;
};

TEST(DecideRemoval, KeepsTheQuorumAndTheLastCopyOfARecord) {
  ExpectDecisions<RemovalOfThird>({
      {"a healthy cluster", [](auto&) {}, ""},
      {"it is down", [](auto& c) { c.Stop(3); }, ""},
      {"another is down", [](auto& c) { c.Stop(2); },
       "refused: without m3, the cluster would have no quorum"},
      {"the last member",
       [](auto& c) {
         c.Resize(1);
         c.removed = 1;
       },
       "refused: without m1"},
      {"no quorum", [](auto& c) { c.LoseLeader(); }, "refused: the cluster has no quorum"},
      {"an unknown name", [](auto& c) { c.removed = 9; },
       "refused: the cluster has no member named it"},
      {"another is damaged", [](auto& c) { c.details(2).damage.unreadable_records = 1; },
       "loss: the store of m2 is damaged"},
      {"it has no copy to offer",
       [](auto& c) {
         c.details(2).damage.unreadable_records = 1;
         c.Unstart(3);
       },
       ""},
      {"it is damaged itself", [](auto& c) { c.details(3).damage.unreadable_records = 1; }, ""},
  });
}

struct EmptyStartOfThird : SurveyedCluster {
  EmptyStartOfThird() { Unstart(3); }
  std::string Decide() const {
    absl::Status status = CheckMayStartEmpty(config, is_empty);
    status.Update(CheckNoMemberHasData(survey, config.initial_advertise_peer_urls));
    return DecisionText(status);
  }
  Config config = ConfigOfMember(3, 3);
  bool is_empty = true;
};

TEST(StartEmpty, IsOnlyForAnInitialMemberThatHasNeverRun) {
  ExpectDecisions<EmptyStartOfThird>({
      {"the others wait for it", [](auto&) {}, ""},
      {"no list has it", [](auto& c) { c.config.is_listed = false; },
       "refused: no list of initial members"},
      {"it has joined", [](auto& c) { c.config.join_peer_urls = UrlsOfMember(1); },
       "refused: this machine has joined"},
      {"it is set to join", [](auto& c) { c.config.initial_cluster_state = "existing"; },
       "refused: with initial-cluster-state=existing"},
      {"it has data", [](auto& c) { c.is_empty = false; }, "refused: /data is not empty"},
      {"the others have seen it run", [](auto& c) { c.Resize(3); },
       "refused: a member that responds has"},
      {"the others have removed it", [](auto& c) { c.Resize(2); },
       "refused: a member that responds has"},
  });
}

// m1 and m2 were restored as timeline 2, and m3 still has its data of timeline 1.
struct LeftOutOfRestore : SurveyedCluster {
  LeftOutOfRestore() {
    Unstart(3);
    timeline(1) = timeline(2) = {.id = 2, .kind = replica::Timeline::Kind::kRestored};
  }
  std::string Decide() {
    const auto read = [this] { return own; };
    return std::string(PrecedesRestore(survey, UrlsOfMember(3), read) ? "command replaces"
                                                                      : "command keeps") +
           (HasMissedRestore(survey, UrlsOfMember(3), read) ? ", pod replaces" : ", pod keeps");
  }
  std::optional<replica::Timeline> own = replica::Timeline{.id = 1};
};

TEST(MissedRestore, TakesMoreEvidenceWithoutAnOperator) {
  using Kind = replica::Timeline::Kind;
  ExpectDecisions<LeftOutOfRestore>({
      {"older data", [](auto&) {}, "command replaces, pod replaces"},
      {"no quorum", [](auto& c) { c.LoseLeader(); }, "command replaces, pod keeps"},
      {"two timelines", [](auto& c) { c.timeline(2).id = 3; }, "command replaces, pod keeps"},
      {"it has run since",
       [](auto& c) {
         c.report(3).member.data_dir = {3, 3};
       },
       "command replaces, pod keeps"},
      {"no readable data", [](auto& c) { c.own.reset(); }, "command keeps, pod replaces"},
      {"it was not admitted after a restore of its own",
       [](auto& c) { c.own = replica::Timeline{.kind = Kind::kRestored}; },
       "command replaces, pod keeps"},
      {"it was admitted",
       [](auto& c) {
         c.own = replica::Timeline{.kind = Kind::kRestored};
         c.report(3).member.data_dir = {3, 3};
       },
       "command keeps, pod keeps"},
      {"the same timeline", [](auto& c) { c.own = c.timeline(1); }, "command keeps, pod keeps"},
      {"a recovery", [](auto& c) { c.timeline(1).kind = c.timeline(2).kind = Kind::kRecovered; },
       "command keeps, pod keeps"},
  });
}

struct UnattendedThird : SurveyedCluster {
  std::string Decide() const {
    const char* names[] = {"", "already added", "data is lost", "not listed"};
    return names[static_cast<int>(
        DecideRejoin(survey, UrlsOfMember(3), identity, has_missed_restore))];
  }
  std::optional<storage::DataDirIdentity> identity = DataOfMember(3);
  bool has_missed_restore = false;
};

TEST(DecideRejoin, GivesUpDataOnlyOnItsOwnClustersWord) {
  ExpectDecisions<UnattendedThird>({
      {"a restart", [](auto&) {}, ""},
      {"an empty volume", [](auto& c) { c.identity.reset(); }, "data is lost"},
      {"an earlier volume",
       [](auto& c) {
         c.report(3).member.data_dir = {9, 9};
       },
       "data is lost"},
      {"a first start",
       [](auto& c) {
         c.identity.reset();
         c.Unstart(3);
       },
       ""},
      {"an interrupted join",
       [](auto& c) {
         c.identity.reset();
         c.Unstart(3);
         c.report(3).member.promotes_itself = true;
       },
       "already added"},
      {"a new pod",
       [](auto& c) {
         c.identity.reset();
         c.Resize(2);
       },
       "not listed"},
      {"it was removed",
       [](auto& c) {
         c.Resize(2);
         c.survey.list.removed = {3};
       },
       "not listed"},
      {"the list is older than its join", [](auto& c) { c.Resize(2); }, ""},
      {"another cluster",
       [](auto& c) {
         c.survey.cluster_id = 2;
         c.survey.list.removed = {3};
       },
       ""},
      {"a restore with another ID",
       [](auto& c) {
         c.survey.cluster_id = 2;
         c.Unstart(3);
         c.has_missed_restore = true;
       },
       "not listed"},
  });
}

// Five pods shrink to three. This is the pod etcd-3, of the member m4.
struct ShrinkingSet : SurveyedCluster {
  ShrinkingSet() : SurveyedCluster(5) {
    for (uint64_t id = 1; id <= 5; ++id) survey.list.members[id - 1].peer_urls = {UrlOfPod(id - 1)};
    Be(3);
  }
  static std::string UrlOfPod(uint64_t ordinal) {
    return "https://etcd-" + std::to_string(ordinal) + ".etcd-peers:2380";
  }
  void Be(uint64_t ordinal) {
    config.name = "etcd-" + std::to_string(ordinal);
    config.initial_advertise_peer_urls = {UrlOfPod(ordinal)};
  }
  std::string Decide() const {
    const ScaleDown next = DecideScaleDown(survey, config, replicas, is_stopping, waited);
    if (next.removed != nullptr) return "remove " + next.removed->label();
    return next.is_done ? "done" : "wait";
  }
  Config config;
  size_t replicas = 3;
  bool is_stopping = true;
  absl::Duration waited;
};

TEST(DecideScaleDown, LetsTheHighestMemberStopUnlessTheQuorumNeedsIt) {
  ExpectDecisions<ShrinkingSet>({
      {"the highest still runs", [](auto&) {}, "wait"},
      {"it has stopped", [](auto& c) { c.Stop(5); }, "remove m5"},
      {"it takes too long", [](auto& c) { c.waited = absl::Seconds(21); }, "remove m5"},
      {"this is the highest", [](auto& c) { c.Be(4); }, "done"},
      {"the quorum needs it",
       [](auto& c) {
         c.Be(4);
         c.Stop(2);
         c.Stop(3);
       },
       "remove m5"},
      {"no surplus",
       [](auto& c) {
         c.replicas = 5;
         c.Stop(5);
       },
       "done"},
      {"a starting pod leaves a running member alone", [](auto& c) { c.is_stopping = false; },
       "done"},
      {"a starting pod removes one that is gone",
       [](auto& c) {
         c.is_stopping = false;
         c.Stop(5);
       },
       "remove m5"},
      {"its URL is no pod's",
       [](auto& c) {
         c.config.name = "other";
         c.Stop(5);
       },
       "done"},
  });
}

struct PodVolume {
  std::string Decide() const {
    return DecisionText(CheckVolumeKeys(config, keys, noted, has_data));
  }
  Config config;
  VolumeKeys keys{"a", true};
  VolumeKeys noted = keys;
  bool has_data = true;
};

TEST(CheckVolumeKeys, RefusesASecretThatLacksTheVolumesKeys) {
  ExpectDecisions<PodVolume>({
      {"the same", [](auto&) {}, ""},
      {"a volume without a note", [](auto& c) { c.noted = {}; }, ""},
      {"another keyring", [](auto& c) { c.keys.keyring = "b"; },
       "refused: this volume's data was created with another keyring"},
      {"another keyring without data",
       [](auto& c) {
         c.keys.keyring = "b";
         c.has_data = false;
       },
       ""},
      {"an accepted loss",
       [](auto& c) {
         c.keys.keyring = "b";
         c.config.accept_data_loss = true;
       },
       ""},
      {"lost archive keys", [](auto& c) { c.keys.has_archive_keys = false; },
       "has lost its archive keys"},
      {"it never had any",
       [](auto& c) { c.keys.has_archive_keys = c.noted.has_archive_keys = false; }, ""},
  });
}

}  // namespace
}  // namespace pintle::server::cli
