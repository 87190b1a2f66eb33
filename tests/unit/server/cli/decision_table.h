// Support for the tables that test the commands' decisions. A row changes the facts of an ordinary
// situation, and names a part of the text that the decision must then have.
#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/core/plan.h"
#include "server/health/survey.h"
#include "server/process/config/config.h"

namespace pintle::server::cli {

template <typename Facts>
struct DecisionRow {
  const char* situation;
  void (*change)(Facts&);
  const char* expected;  // empty: the decision has no text, as when a check passes
};

inline void ExpectDecision(const char* situation, const std::string& actual,
                           const std::string& expected) {
  EXPECT_TRUE(expected.empty() ? actual.empty() : actual.find(expected) != std::string::npos)
      << situation << "\n  expected: " << expected << "\n  actual: " << actual;
}

// Each row starts from a default-constructed Facts, whose Decide() returns the text.
template <typename Facts>
void ExpectDecisions(std::initializer_list<DecisionRow<Facts>> rows) {
  for (const DecisionRow<Facts>& row : rows) {
    Facts facts;
    row.change(facts);
    ExpectDecision(row.situation, facts.Decide(), row.expected);
  }
}

inline std::string DecisionText(const absl::Status& status) {
  return status.ok() ? "" : "refused: " + std::string(status.message());
}

inline std::string DecisionText(const std::vector<Loss>& losses) {
  std::string text;
  for (const Loss& loss : losses) text += "loss: " + loss.text + "\n";
  return text;
}

// Without the last `usual_warnings`, which every such plan has.
inline std::string DecisionText(const absl::StatusOr<Plan>& plan, size_t usual_warnings = 0) {
  if (!plan.ok()) return DecisionText(plan.status());
  EXPECT_TRUE(plan->is_dangerous);
  std::string text = DecisionText(plan->losses);
  for (size_t i = 0; i + usual_warnings < plan->warnings.size(); ++i)
    text += "warning: " + plan->warnings[i] + "\n";
  return text;
}

// Member N is called mN, and has the data directory {N, N}.
inline std::vector<std::string> UrlsOfMember(uint64_t id) {
  return {"https://m" + std::to_string(id) + ":2380"};
}
inline storage::DataDirIdentity DataOfMember(uint64_t id) { return {1, id, {id, id}}; }

inline Config ConfigOfMember(uint64_t id, uint64_t size) {
  Config config;
  config.name = "m" + std::to_string(id);
  config.data_dir = "/data";
  config.initial_advertise_peer_urls = UrlsOfMember(id);
  for (uint64_t each = 1; each <= size; ++each)
    config.initial_cluster.push_back({"m" + std::to_string(each), UrlsOfMember(each)});
  return config;
}

// Epochs with these IDs, of ten writes each. The first write has revision 2.
inline replica::EpochChain ChainOfEpochs(std::initializer_list<uint64_t> ids) {
  replica::EpochChain chain;
  for (const uint64_t id : ids) {
    chain.Begin({.id = id, .start = {chain.end.index + 1, chain.end.revision}});
    chain.end = {chain.end.index + 10, chain.end.revision + 10};
  }
  return chain;
}

// A survey of the healthy cluster 1, which m1 leads, and the ways to change it.
struct SurveyedCluster {
  explicit SurveyedCluster(uint64_t size = 3) { Resize(size); }

  void Resize(uint64_t size) {
    survey = {.cluster_id = 1};
    for (uint64_t id = 1; id <= size; ++id) {
      const replica::ClusterMember listed{.id = id,
                                          .name = "m" + std::to_string(id),
                                          .peer_urls = UrlsOfMember(id),
                                          .data_dir = {id, id}};
      survey.list.members.push_back(listed);
      survey.members.push_back(
          {.member = listed, .responds = true, .applied = 100, .url = listed.peer_urls[0]});
      facts(id) = {.release = "1.3.0", .has_leader = true, .is_leader = id == 1};
      details(id).timeline_status = {
          .cluster_id = 1, .member = listed, .timeline = {.id = 1}, .is_complete = true};
      log(id) = {.last = {2, 100}, .committed = {2, 100}};
    }
  }

  health::MemberReport& report(uint64_t id) { return survey.members[id - 1]; }
  health::MemberFacts& facts(uint64_t id) { return Present(report(id).facts); }
  health::Details& details(uint64_t id) { return Present(facts(id).details); }
  replica::WriteProgress& log(uint64_t id) { return Present(details(id).progress); }
  replica::Timeline& timeline(uint64_t id) { return details(id).timeline_status.timeline; }

  void Stop(uint64_t id) {
    report(id).responds = false;
    report(id).facts.reset();
  }
  void LoseLeader() {
    for (health::MemberReport& each : survey.members) {
      if (each.facts) each.facts->has_leader = each.facts->is_leader = false;
    }
  }
  // The member is listed, but has never run.
  void Unstart(uint64_t id) {
    Stop(id);
    report(id).member.data_dir = {};
  }
  void AwaitRestore(uint64_t id) { timeline(id) = {.kind = replica::Timeline::Kind::kRestored}; }

  template <typename Value>
  static Value& Present(std::optional<Value>& value) {
    return value ? *value : value.emplace();
  }

  health::Survey survey;
};

}  // namespace pintle::server::cli
