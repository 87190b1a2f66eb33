// Settings that an etcd release ignores and Pintle obeys, or the other way round. Any thread.
#pragma once

#include <string>
#include <vector>

#include "server/convert/takeover/etcd_rules.h"
#include "server/health/finding.h"

namespace pintle::server::cli {

// `config_text`: of --config-file; empty: there is none, and `environment` counts. Those that can
// lock somebody out or risk data are problems.
std::vector<health::Finding> SettingsReadDifferently(takeover::EtcdVersion version,
                                                     const std::string& config_text,
                                                     const std::vector<std::string>& environment);

}  // namespace pintle::server::cli
