// Translates kube-apiserver's command line into a member's flags. Pure.
//
// No flag is dropped silently: it is translated, or produces a warning (tuning, logging, feature
// gates), or is rejected with INVALID_ARGUMENT (anything else).
#pragma once

#include <ostream>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/config/config.h"

namespace pintle::server::envtest {

struct ApiServerFlags {
  bool help = false;  // if set, the rest is empty
  Url etcd_url;
  std::vector<std::string> member_arguments;
  std::vector<std::string> warnings;
};

// `with_controllers`: the embedded controllers will run.
absl::StatusOr<ApiServerFlags> TranslateApiServerFlags(const std::vector<std::string>& arguments,
                                                       bool with_controllers);

void PrintApiServerHelp(std::ostream& out);

}  // namespace pintle::server::envtest
