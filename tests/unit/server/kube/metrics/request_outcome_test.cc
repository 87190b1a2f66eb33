#include "server/kube/metrics/request_outcome.h"

#include <gtest/gtest.h>

#include <utility>

namespace pintle::server::kube {
namespace {

TEST(OutcomeAsUpstream, BlamesTheServerOnlyForItsOwnDelays) {
  const std::pair<RequestEnd, RequestOutcome> rows[] = {
      {{.status = 200, .is_executing = true}, {200, false, false}},
      {{.status = 0}, {504, true, false}},
      {{.status = 0, .is_long_running = true}, {0, false, false}},
      {{.status = 0, .is_long_running = true, .is_throttled = true}, {429, true, true}},
      {{.status = 504, .is_terminated = true, .is_throttled = true}, {504, true, false}},
      {{.status = 504, .is_terminated = true, .is_throttled = true, .has_queued_long = true},
       {429, true, true}},
      {{.status = 504, .is_throttled = true, .has_queued_long = true}, {504, false, false}},
      {{.status = 429}, {429, false, true}},
      {{.status = 429, .is_executing = true}, {429, false, false}}};
  for (const auto& row : rows) {
    SCOPED_TRACE(&row - rows);
    const RequestOutcome outcome = OutcomeAsUpstream(row.first);
    EXPECT_EQ(outcome.status, row.second.status);
    EXPECT_EQ(outcome.is_terminated, row.second.is_terminated);
    EXPECT_EQ(outcome.is_rejected, row.second.is_rejected);
  }
}

}  // namespace
}  // namespace pintle::server::kube
