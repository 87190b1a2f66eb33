// Keeps a member from starting empty where its data directory is probably a mistake: beside data
// that an earlier start or another image has left, or in a container outside its volumes.
// Only reads; the initial thread.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/process/config/config.h"

namespace pintle::server {

// Directories are absolute, and end in a slash.
struct Surroundings {
  std::string root = "/";  // the directories of the package and the images are below it
  std::string working_directory;
  std::vector<std::string> image_volumes{};  // the writable ones, if this is Pintle's image

  static Surroundings OfThisProcess();
};

// OK for a member that has data. FAILED_PRECONDITION, with advice.
absl::Status CheckNoDataIsMissed(const Config& config, const Surroundings& surroundings);

}  // namespace pintle::server
