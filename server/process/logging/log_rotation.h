// The server's log as a file that begins anew when it is large, as etcd's --enable-log-rotation has
// it (rotating_file.h). Thread: any (the sink has a lock).
#pragma once

#include <spdlog/sinks/sink.h>

#include <string>

#include "absl/status/statusor.h"
#include "server/process/logging/rotating_file.h"

namespace pintle::server {

// {"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}; empty:
// the defaults. UNIMPLEMENTED: compress.
absl::StatusOr<LogRotation> ParseLogRotation(const std::string& json);

absl::StatusOr<spdlog::sink_ptr> MakeRotatingSink(const std::string& path, LogRotation rotation);

}  // namespace pintle::server
