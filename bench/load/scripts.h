// The workloads, as scripts of single clients.
//
// Keys look like Kubernetes' (/registry/pods/<namespace>/<name>, about 50 bytes); values differ in
// every put.
#pragma once

#include <cstdint>
#include <memory>
#include <random>
#include <span>
#include <string>
#include <vector>

#include "bench/load/options.h"
#include "bench/load/runner.h"

namespace pintle::bench {

std::string KeyName(int64_t i);

// Values that cost about one copy each. Without a template they are slices of one random block, and
// do not compress. A template gets new identifiers (runs of hexadecimal digits) in each value, and
// compresses as before: identifiers that were equal stay equal.
class Values {
 public:
  Values(const Options& options, uint64_t seed);
  std::string Next();

 private:
  struct Identifier {
    size_t offset = 0;
    size_t size = 0;
  };

  size_t bytes_;
  std::mt19937_64 random_;
  std::string_view template_;  // of the options
  std::vector<Identifier> identifiers_;
  std::string block_;
};

std::unique_ptr<ClientScript> MakePutScript(const Options& options, int client);
std::unique_ptr<ClientScript> MakeRangeScript(const Options& options, int client);
// `revisions`: of the keys that exist, by number; without them each key's first update would fail.
std::unique_ptr<ClientScript> MakeTxnScript(const Options& options, int client,
                                            std::span<const int64_t> revisions);
std::unique_ptr<ClientScript> MakeWatchedPutScript(const Options& options, int client);

// The key that all watchers of the watch workload watch. A watched value begins with its send time,
// so that the receiver knows how long the event took.
std::string WatchedKey();
absl::Time SendTimeOf(std::string_view value);

}  // namespace pintle::bench
