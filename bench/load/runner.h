// Runner: clients against a cluster. Each has one call in flight, and makes the next when that ends
// or, with Options::rate, when it is due; a call that is late is timed from when it was due.
//
// Works against any server of etcd's v3 API. Measures after a warm-up: completed operations,
// errors, latencies, and from the kernel the servers' CPU. One I/O thread makes all calls but
// trouble's; everything below happens on it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "bench/load/histogram.h"
#include "bench/load/options.h"
#include "bench/load/process_stats.h"
#include "bench/load/trouble.h"
#include "net/client/grpc_client.h"
#include "net/server.h"

namespace pintle::bench {

struct Result {
  int64_t operations = 0;  // watch: events received
  int64_t errors = 0;
  std::string first_error;
  double seconds = 0;
  Histogram latency;              // µs
  double server_cpu_seconds = 0;  // while measuring, like the next two
  ThreadSeconds leader;           // of the member with the busiest main loop; 0 for etcd
  int64_t server_switches = 0;
  int64_t server_written_bytes = 0;
  double own_cpu_seconds = 0;
  int64_t server_rss_bytes = 0;
  double trouble_rounds = 0;
  int64_t watched_events = 0;  // of Options::prev_kv_watch
};

// One client's endless series of calls.
class ClientScript {
 public:
  virtual ~ClientScript() = default;
  virtual std::string path() const = 0;
  virtual std::string NextRequest() = 0;
  virtual void OnReply(std::string_view reply) = 0;
};

class Runner {
 public:
  explicit Runner(Options options);
  ~Runner();

  // Starts the workload that the options name; blocks until it is warm.
  absl::Status Start();
  // Blocks for the duration, or until trouble is over.
  absl::StatusOr<Result> Measure();
  // Options::trouble begins, and goes on until the end.
  void BeginTrouble();

 private:
  struct Client;
  struct KeepAlives;

  void RunTotal();
  void CompactLater();
  absl::Status Fill();
  absl::Status GrantLeases();
  // Makes `count` calls, a few at a time; `request` is given the number of the call.
  absl::Status CallAll(const char* what, int64_t count, const std::string& path,
                       const std::function<std::string(int64_t)>& request,
                       const std::function<void(int64_t, std::string_view)>& on_reply = nullptr);
  void StartKeepAlives();
  void KeepAlive(KeepAlives& client);
  void OnKeepAlive(KeepAlives& client, std::string_view message);
  absl::Status OpenWatches();
  net::GrpcChannel::Stream& OpenWatchStream(int connection);
  std::unique_ptr<ClientScript> MakeScript(int client) const;
  void StartClients();
  void Issue(Client& client);
  void IssueWhenDue(Client& client);
  void RecordOverdue();
  void OnWatchMessage(std::string_view message);
  void RecordSince(absl::Time sent);
  std::unique_ptr<net::GrpcChannel> Dial(int connection);
  void BlockOnThread(absl::AnyInvocable<void()> work) { BlockOn(0, std::move(work)); }
  void BlockOn(int thread, absl::AnyInvocable<void()> work);

  Options options_;
  net::IoThreads threads_;
  std::vector<std::unique_ptr<net::GrpcChannel>> channels_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::unique_ptr<KeepAlives>> keep_alives_;
  std::vector<std::unique_ptr<net::GrpcChannel>> watch_channels_;
  std::vector<std::unique_ptr<net::GrpcChannel::Stream>> watch_streams_;
  std::unique_ptr<Trouble> trouble_;       // lives on a thread of its own
  std::vector<int64_t> filled_revisions_;  // by key
  std::unique_ptr<net::Executor::Timer> compaction_timer_;
  int64_t revision_ = 0;  // of the last response, if there are compactions
  int64_t compacted_ = 0;
  int64_t issued_ = 0;
  int watches_created_ = 0;
  bool measuring_ = false;
  bool stopping_ = false;
  Result result_;
};

}  // namespace pintle::bench
