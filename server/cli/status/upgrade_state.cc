#include "server/cli/status/upgrade_state.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/health/diagnosis.h"
#include "server/replica/feature_level.h"

namespace pintle::server::cli {

std::optional<UpgradeState> UpgradeState::Of(const health::Survey& survey) {
  const health::MemberReport* decider = survey.Newest();
  UpgradeState state{.level = survey.list.feature_level, .newest_level = replica::kFeatureLevel};
  for (const health::MemberReport& report : survey.members) {
    if (report.details() == nullptr) continue;
    state.newest_level = std::max(state.newest_level, report.details()->supported_level);
    if (report.facts->is_leader) decider = &report;
  }
  if (state.level == 0 || decider == nullptr || decider->details() == nullptr) return std::nullopt;
  const health::Details& own = *decider->details();
  state.is_held = !own.downgrade_target.empty();
  if (state.is_finished()) return state;
  state.wait = own.upgrade_wait;
  for (const health::MemberReport& report : survey.members) {
    const auto link = own.links.find(report.member.id);
    if (!report.responds) {
      state.obstacles[report.label()] = "unreachable";
    } else if (report.details() == nullptr ||
               report.details()->supported_level < state.newest_level) {
      state.obstacles[report.label()] = "earlier release";
    } else if (link != own.links.end() && !link->second.empty()) {
      state.obstacles[report.label()] = "not connected to " + decider->label();
    }
  }
  return state;
}

std::string UpgradeState::ObstaclesText() const {
  return absl::StrJoin(obstacles, ", ", [](std::string* out, const auto& each) {
    absl::StrAppend(out, each.first, " (", each.second, ")");
  });
}

std::string UpgradeState::Text() const {
  const std::string start = absl::StrCat("Feature level: ", level, ", ");
  if (is_finished()) return start + "the newest. The upgrade is finished.";
  if (is_held) return start + "held until `pintle upgrade finish`. A rollback is possible.";
  if (!obstacles.empty())
    return absl::StrCat(start, "waiting for ", ObstaclesText(), ". A rollback is possible.");
  return absl::StrCat(start, "rises to ", newest_level, " in ", health::AgeText(wait),
                      ". Until then, a rollback is possible.");
}

nlohmann::json UpgradeState::Json() const {
  const char* state = obstacles.empty() ? "rising" : "waiting";
  if (is_held) state = "held";
  if (is_finished()) state = "finished";
  nlohmann::json object = {{"state", state},
                           {"featureLevel", level},
                           {"newestFeatureLevel", newest_level},
                           {"waitingFor", obstacles},
                           {"risesInSeconds", nullptr}};
  if (object["state"] == "rising") object["risesInSeconds"] = absl::ToInt64Seconds(wait);
  return object;
}

}  // namespace pintle::server::cli
