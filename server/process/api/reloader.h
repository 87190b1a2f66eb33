// Reloader: applies configuration files again when their content changes.
//
// A file that cannot be used is named in the log, once, and the previous one stays in force. TLS
// listeners and clients reread their own files (net/tls/tls_policy.h). Thread: one at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/io/executor.h"
#include "server/metrics/page.h"

namespace pintle::server {

class Reloader {
 public:
  // Before the start reads the file or directory, so that no change is missed. An empty path is
  // ignored. `what` is for the log: "the encryption configuration".
  // `metric`: as in apiserver_<metric>_config_controller_automatic_reloads_total; empty: none.
  void Add(std::string what, const std::string& path, std::function<absl::Status()> reload,
           std::string metric = "");
  // kube-apiserver's series, on which tools wait after they have changed a file. Any thread.
  void AddMetrics(const std::string& member_name, metrics::Page& page) const;
  // Once. The executor stops before this is destroyed.
  void Start(net::Executor& executor);

 private:
  struct File {
    std::string what, path, metric;
    std::function<absl::Status()> reload;
    std::string text;      // that was seen last
    int64_t failures = 0;  // in a row, with this text
    absl::Time retry_at{};
  };

  struct Outcomes {
    int64_t count = 0;
    absl::Time last{};
  };
  struct Reloads {
    std::string applied_hash;
    Outcomes successes, failures;
  };

  void Look(net::Executor& executor);
  void Count(const File& file, bool succeeded);

  std::vector<File> files_;
  mutable base::Mutex mutex_;
  std::map<std::string, Reloads> reloads_ ABSL_GUARDED_BY(mutex_);  // by metric
  std::unique_ptr<net::Executor::Timer> timer_;
};

}  // namespace pintle::server
