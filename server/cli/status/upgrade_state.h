// UpgradeState: where the cluster's feature level stands, according to a survey. The members decide
// for themselves (server/replica/workers/level_keeper.h); this only reports. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "server/health/survey.h"

namespace pintle::server::cli {

struct UpgradeState {
  // nullopt: no member that responds has the member list.
  static std::optional<UpgradeState> Of(const health::Survey& survey);

  bool is_finished() const { return level >= newest_level; }
  // As in "m2 (unreachable), m3 (earlier release)".
  std::string ObstaclesText() const;
  // One sentence.
  std::string Text() const;
  nlohmann::json Json() const;

  uint32_t level = 0;
  uint32_t newest_level = 0;  // that this binary or any member supports
  bool is_held = false;
  std::map<std::string, std::string> obstacles{};  // by member: why the level waits for it
  absl::Duration wait{};                           // until it rises, if nothing holds it
};

}  // namespace pintle::server::cli
