// The two sides of a fork, as tests of the timelines vary them.
#pragma once

#include "server/replica/timelines/timeline_status.h"

namespace pintle::server::replica {

inline constexpr absl::Time kToday = absl::FromUnixSeconds(1'800'000'000);

// Member 2 of three, whose cluster has served for an hour.
inline TimelineStatus Original() {
  return {.cluster_id = 7,
          .member = {.id = 2, .name = "m2", .peer_urls = {"http://m2:2380"}},
          .timeline = FirstTimeline(7),
          .is_complete = true,
          .revision = 150,
          .voters = {1, 2, 3},
          .in_step = true,
          .is_settled = true,
          .run = ServingRun{.length = absl::Hours(1)}};
}

// Member 1, recovered a minute ago at revision 100.
inline TimelineStatus RecoveredAlone() {
  return {.cluster_id = 7,
          .member = {.id = 1, .name = "m1"},
          .timeline = {.id = 9,
                       .kind = Timeline::Kind::kRecovered,
                       .began = kToday - absl::Minutes(1),
                       .first_revision = 5000,
                       .ancestors = {{.id = 7, .last_revision = 100}}},
          .is_complete = true,
          .revision = 5003,
          .voters = {1},
          .is_alone = true,
          .in_step = true,
          .is_settled = true,
          .run = ServingRun{.length = absl::Seconds(59)},
          .age = absl::Minutes(1)};
}

}  // namespace pintle::server::replica
