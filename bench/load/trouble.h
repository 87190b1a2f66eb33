// Trouble: work that hurts a store, made beside the puts that are measured.
//
//   compacting    all versions but the newest of each key die at once; over when they are deleted
//   catching-up   one watcher after the other begins as many revisions ago as were filled in
//   listing       every key in one answer, again and again
//   other         whatever the caller does, until it ends our standard input
//
// Asks the first endpoint. Thread: its executor's, so that large answers delay no put of ours;
// over(), rounds() and status() are for any.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "bench/load/options.h"
#include "net/io/executor.h"

namespace pintle::bench {

class Trouble {
 public:
  // Names for Options::trouble.
  static const std::vector<std::string>& Kinds();
  static std::unique_ptr<Trouble> Make(const Options& options, net::Executor& executor);

  virtual ~Trouble() = default;
  virtual void Begin() = 0;
  virtual bool over() const { return over_.load(); }
  // How often it was done, with the part of the last time that is done so far.
  double rounds() const { return rounds_.load(); }
  absl::Status status() const;

 protected:
  void End(const absl::Status& status);

  std::atomic<double> rounds_{0};

 private:
  std::atomic<bool> over_{false};
  mutable std::mutex mutex_;
  absl::Status status_;
};

}  // namespace pintle::bench
