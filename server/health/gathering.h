// Makes a survey from the responses at peer URLs: whom to ask, and which member each response is
// from. The caller does the I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "server/health/survey.h"

namespace pintle::server::health {

// What listens at one peer URL.
struct PeerResponse {
  absl::StatusOr<replica::JoinFacts> listing;
  std::optional<MemberFacts> facts{};
  std::string facts_error{};  // why there are none

  // Null: it does not say who it is.
  const replica::TimelineStatus* timeline_status() const {
    return facts && facts->details ? &facts->details->timeline_status : nullptr;
  }
  // 0: no member listens there.
  uint64_t cluster_id() const {
    if (listing.ok()) return listing->cluster_id;
    return timeline_status() == nullptr ? 0 : timeline_status()->cluster_id;
  }
  std::string WhyNotOf(uint64_t cluster) const {
    if (cluster != 0 && cluster_id() != 0 && cluster_id() != cluster)
      return "a member of another cluster listens there";
    if (listing.ok()) return "another member listens there";
    if (facts && facts->details && facts->details->is_repairing)
      return "it is rebuilding its store";
    return std::string(listing.status().message());
  }
};
using PeerResponses = std::map<std::string, PeerResponse>;

// Adds a response for each of the URLs that has none yet.
using AskUrls = absl::FunctionRef<void(const std::vector<std::string>&, PeerResponses&)>;

// Starts with `peer_urls`, and goes on to the members that those know. If `cluster_id` is not 0,
// other clusters are ignored. UNAVAILABLE: no member responds.
absl::StatusOr<Survey> GatherSurvey(AskUrls ask, const std::vector<std::string>& peer_urls,
                                    uint64_t cluster_id);

// The same through client ports, for which `ask` adds the results of ResponseOfClientPort. Each
// report's `url` is then a client URL.
absl::StatusOr<Survey> GatherSurveyAsClient(AskUrls ask, const std::vector<std::string>& endpoints);
PeerResponse ResponseOfClientPort(absl::StatusOr<MemberFacts> facts);

Finding SurveyFailure(const absl::Status& error);

}  // namespace pintle::server::health
