// The diagnosis behind `pintle status`, the web UI and the metric pintle_health_findings. Pure.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::health {

// Of the findings that need no trial. Trials add "client" and "untried".
inline constexpr std::array kTopics = {
    "quorum",   "member", "space",   "corruption", "timeline", "settings", "release", "encryption",
    "rotation", "backup", "archive", "offsite",    "link",     "disk",     "clone"};

// Problems come first.
std::vector<Finding> Diagnose(const Survey& survey);
// A write has just committed, and no finding concerns the cluster itself.
bool IsHealthy(const Survey& survey, const std::vector<Finding>& findings);

// A warning, unless there is enough free space on `disk`.
void DiagnoseFreeSpace(const std::string& disk, uint64_t free_bytes, const Subject& subject,
                       std::vector<Finding>& found);

void SortProblemsFirst(std::vector<Finding>& findings);
// "40 minutes", "3 days"
std::string AgeText(absl::Duration age);

}  // namespace pintle::server::health
