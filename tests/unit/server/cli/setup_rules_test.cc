#include "server/cli/cluster/setup_rules.h"

#include "tests/unit/server/cli/decision_table.h"

namespace pintle::server::cli {
namespace {

// `cluster create` asks two machines that have no data.
struct SearchingMachine {
  void Reject() { responses[1] = {"b", absl::PermissionDeniedError("rejected")}; }
  void Fail() { responses[1] = {"b", absl::UnavailableError("down")}; }
  std::string Decide() {
    SearchRounds rounds(may_create);
    if (!earlier.empty()) rounds.Conclude(earlier, {}, false).IgnoreError();
    const auto reason = rounds.Conclude(responses, waited, is_past_deadline);
    if (!reason.ok()) return DecisionText(reason.status());
    return *reason ? "waits: " + reason->value_or("") : "founds";
  }
  std::vector<MachineResponse> responses = {{.host = "a", .waiting_at = "a"},
                                            {.host = "b", .waiting_at = "b"}};
  std::vector<MachineResponse> earlier;
  bool may_create = true;
  absl::Duration waited = absl::Seconds(11);
  bool is_past_deadline = false;
};

TEST(SearchRounds, FoundsOnlyIfEveryMachineSaysThatItHasNoData) {
  ExpectDecisions<SearchingMachine>({
      {"all say so", [](auto&) {}, "founds"},
      {"there are no others", [](auto& c) { c.responses = {}; }, "founds"},
      {"`cluster join`", [](auto& c) { c.may_create = false; }, "waits: a: it has no cluster"},
      {"one is down", [](auto& c) { c.Fail(); }, "waits: a: it has no cluster; b: down"},
      {"it said so in an earlier round",
       [](auto& c) {
         c.earlier = c.responses;
         c.Fail();
       },
       "waits: "},
      {"two addresses of one machine", [](auto& c) { c.responses[1].waiting_at = "a"; }, "waits: "},
      {"the deadline",
       [](auto& c) {
         c.Fail();
         c.is_past_deadline = true;
       },
       "refused: gave up waiting"},
      {"a rejected token", [](auto& c) { c.Reject(); },
       "refused: a: it has no cluster; b: rejected"},
      {"the token may not be stored yet",
       [](auto& c) {
         c.Reject();
         c.waited = absl::Seconds(9);
       },
       "waits: "},
      {"that member has only just started",
       [](auto& c) {
         c.Fail();
         c.earlier = c.responses;
         c.Reject();
       },
       "waits: "},
  });
}

struct ClusterToJoin : SurveyedCluster {
  std::string Decide() const { return IsChanging(survey, UrlsOfMember(3)) ? "changing" : ""; }
};

TEST(IsChanging, IsTrueOnlyOfWhatPassesByItself) {
  EXPECT_TRUE(IsChanging(absl::UnavailableError("no response"), UrlsOfMember(3)));
  ExpectDecisions<ClusterToJoin>({
      {"a healthy cluster", [](auto&) {}, ""},
      {"a member is down", [](auto& c) { c.Stop(2); }, ""},
      {"an election", [](auto& c) { c.LoseLeader(); }, "changing"},
      {"another machine is added", [](auto& c) { c.Unstart(2); }, "changing"},
      {"it catches up", [](auto& c) { c.report(2).member.promotes_itself = true; }, "changing"},
      {"this machine is added", [](auto& c) { c.Unstart(3); }, ""},
      {"its old connection is still open",
       [](auto& c) {
         c.Stop(3);
         c.details(1).links[3] = "";
       },
       "changing"},
  });
}

struct MachineToFoundOn : FoundingMachine {
  std::string Decide() const { return DecisionText(LossesOfNewCluster(*this)); }
};

TEST(LossesOfNewCluster, NameEveryTraceOfAnEarlierCluster) {
  ExpectDecisions<MachineToFoundOn>({
      {"a new machine", [](auto&) {}, ""},
      {"data", [](auto& c) { c.has_data = true; }, "holds a cluster's data"},
      {"a keyring", [](auto& c) { c.has_keyring = true; },
       "loss: this machine has a cluster's keyring"},
      {"an interrupted run", [](auto& c) { c.has_keyring = c.is_unfinished = true; }, ""},
      {"an interrupted run and data", [](auto& c) { c.has_data = c.is_unfinished = true; },
       "holds a cluster's data"},
  });
}

TEST(FirstLostSetting, IsALineOfTheOperatorsThatTheClusterLacks) {
  const std::pair<const char*, bool> rows[] = {{"log-level: debug", true},
                                               {"  name: nested", true},
                                               {"archive: /mnt", true},
                                               {"log-level: info", false},
                                               {"", false},
                                               {"  # a comment", false},
                                               {"name: m1", false},
                                               {"data-dir: /a", false},
                                               {"wal-dir: /b", false},
                                               {"archive:", false}};
  for (const auto& [line, is_lost] : rows)
    EXPECT_EQ(FirstLostSetting({line}, "keyring: /k\nlog-level: info\n").value_or(""),
              is_lost ? line : "");
}

}  // namespace
}  // namespace pintle::server::cli
