// The part of the diagnosis that compares the members: releases, settings and keys. Pure.
#pragma once

#include <vector>

#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::health {

void DiagnoseAgreement(const Survey& survey, std::vector<Finding>& found);

}  // namespace pintle::server::health
