// Which running clusters `pintle upgrade check` lets pass.
#include "server/cli/upgrade/level_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "base/advice.h"

namespace pintle::server::cli {
namespace {

// The first member runs 1.3.0, and the third does not respond.
health::Survey ClusterAt(uint32_t level, const std::string& second_release) {
  health::Survey survey;
  survey.list.feature_level = level;
  survey.members.resize(3);
  for (const size_t place : {0, 1}) {
    health::MemberFacts& facts = survey.members[place].facts.emplace();
    facts.release = place == 0 ? "1.3.0" : second_release;
    facts.details.emplace();
  }
  return survey;
}

TEST(LevelCheck, AdvisesTheStepThatMustComeFirst) {
  const struct {
    uint32_t level;
    const char* release;
    const char* advice;  // empty: the cluster passes
  } cases[] = {{6, "1.3.0", ""},
               {7, "1.5.0", ""},
               {5, "1.3.0", "Finish the last upgrade first"},
               {5, "1.2.0", "Upgrade the cluster to 1.3.0"},
               {4, "1.1.0", "Upgrade the cluster to 1.3.0"}};
  for (const auto& [level, release, advice] : cases) {
    const absl::Status status = CheckLevelAllowsUpgrade(ClusterAt(level, release));
    EXPECT_EQ(status.ok(), *advice == '\0') << level << " " << release;
    EXPECT_THAT(base::AdviceOf(status), testing::StartsWith(advice));
  }
}

}  // namespace
}  // namespace pintle::server::cli
