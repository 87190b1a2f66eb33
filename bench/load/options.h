// What one run of pintle-bench is told (main.cc fills it from the command line).
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "net/client/endpoint.h"

namespace pintle::bench {

struct Options {
  std::string workload;  // put, range, txn, watch, keepalive
  std::vector<net::Endpoint> endpoints;
  int clients = 64;     // calls in flight, one per client (watch: writers)
  int connections = 8;  // dealt to the endpoints in turn; clients are dealt to them in turn
  absl::Duration duration = absl::Seconds(10);
  int64_t total = 0;  // above 0: so many calls are made and measured, however long that takes
  bool wait = false;  // for a line on standard input, before the first call of the workload
  absl::Duration warmup = absl::Seconds(1);
  // Calls a second that are due, of all clients together; 0: the next when the last is answered.
  double rate = 0;
  int64_t keys = 10000;  // size of the key space
  int64_t fill = 0;      // puts made before the run, over the keys in turn
  size_t value_bytes = 256;
  std::string value_template;    // not empty: values are made from it (scripts.h)
  bool serializable = false;     // range
  int64_t range_limit = 1;       // range: keys per answer (1: a point read)
  bool closed_range = false;     // range: it ends after those keys, so nothing more is counted
  int watchers = 1000;           // watch
  int watch_connections = 1;     // watch: streams, one per connection
  bool prev_kv_watch = false;    // on all keys, as kube-apiserver's watch cache has
  absl::Duration compact_every;  // to the revision of the previous time, as kube-apiserver does
  // Granted before the run, each with a key attached if wanted; keepalive renews them.
  int64_t leases = 0;
  int64_t lease_ttl_seconds = 3600;
  bool lease_keys = false;
  std::string trouble;  // what the puts are measured beside, once they were alone (trouble.h)
  absl::Duration trouble_duration;  // at most
  uint64_t seed = 1;
  std::vector<pid_t> server_pids;
  bool json = false;
};

}  // namespace pintle::bench
