// The part of the diagnosis that concerns a damaged store. Pure.
//
// The peer port and the web UI are open to clients that may not list keys, so a member publishes
// only counts. It writes the keys into a note in its data directory, for `pintle status` there.
#pragma once

#include <optional>
#include <string>

#include "server/health/finding.h"
#include "server/health/survey.h"
#include "server/replica/damage_report.h"

namespace pintle::server::health {

// Lines of printable ASCII. Empty: there is no damage.
std::string DamageNote(const replica::DamageReport& report);

// `note` is empty unless the caller could read that member's.
std::optional<Finding> DiagnoseDamage(const Survey& survey, const MemberReport& report,
                                      const std::string& note);

}  // namespace pintle::server::health
