// `pintle archive serve`: both APIs for a past state, read-only and on loopback.
//
// The permissions of the past admit nobody. Both ports require one certificate, from a CA that
// exists for this run alone.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "server/cli/past/past_source.h"
#include "server/undo/history/object_keys.h"

namespace pintle::server::cli {

struct ServeOptions {
  uint16_t etcd_port = 0;  // 0: any free one
  uint16_t api_port = 0;
  std::string encryption_file;
  undo::ObjectKeys keys;  // of the objects that the Kubernetes API serves
};

// Prints how to connect, and returns after a signal.
absl::Status ServePast(const Past& past, const archive::Moment& moment,
                       const ServeOptions& options);

}  // namespace pintle::server::cli
