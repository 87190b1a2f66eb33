// Reloader: applies configuration files again when their content changes.
//
// A file that cannot be used is named in the log, once, and the previous one stays in force. TLS
// listeners and clients reread their own files (net/tls/tls_policy.h). Thread: one at a time.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "net/io/executor.h"

namespace pintle::server {

class Reloader {
 public:
  // Before the start reads the file or directory, so that no change is missed. An empty path is
  // ignored. `what` is for the log: "the encryption configuration".
  void Add(std::string what, const std::string& path, std::function<absl::Status()> reload);
  // Once. The executor stops before this is destroyed.
  void Start(net::Executor& executor);

 private:
  struct File {
    std::string what, path;
    std::function<absl::Status()> reload;
    std::string text;      // that was seen last
    int64_t failures = 0;  // in a row, with this text
    absl::Time retry_at{};
  };

  void Look(net::Executor& executor);

  std::vector<File> files_;
  std::unique_ptr<net::Executor::Timer> timer_;
};

}  // namespace pintle::server
