// How many files this process may have open, and who may have how many of them.
//
// A store that cannot open its next table ends the member, so its share is set aside before clients
// get theirs. Called once, at the start.
#pragma once

#include <cstdint>

namespace pintle::server {

struct FileLimits {
  uint64_t all = 0;
  int store = 0;        // tables that a store keeps open
  int connections = 0;  // of clients, on all ports
};

// Of so many files: something for each, also where they are too few.
FileLimits DivideFiles(uint64_t all);

// Raises the soft limit to the hard one, as etcd does (Go's runtime, that is).
FileLimits RaiseFileLimit();

}  // namespace pintle::server
