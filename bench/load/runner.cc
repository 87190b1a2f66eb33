#include "bench/load/runner.h"

#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "bench/load/messages.h"
#include "bench/load/process_stats.h"
#include "bench/load/scripts.h"

namespace pintle::bench {
namespace {

constexpr absl::Duration kCallTimeout = absl::Seconds(30);
constexpr absl::Duration kSetUpTimeout = absl::Minutes(5);
constexpr absl::Duration kRetryDelay = absl::Milliseconds(10);
constexpr int kSetUpInFlight = 1000;
constexpr absl::Duration kTroubleLook = absl::Milliseconds(10);
constexpr int kTroubleThread = 1;

}  // namespace

struct Runner::Client {
  net::GrpcChannel* channel = nullptr;
  std::unique_ptr<ClientScript> script;
  std::unique_ptr<net::Executor::Timer> wait;
  absl::Time due;  // the call under way, or the next
};

// One stream of keep-alives; a share of the leases, renewed in turn, one at a time.
struct Runner::KeepAlives {
  std::unique_ptr<net::GrpcChannel::Stream> stream;
  int64_t next = 0;
  absl::Time sent;
};

Runner::Runner(Options options)
    : options_(std::move(options)), threads_(options_.trouble.empty() ? 1 : 2) {
  for (int i = 0; i < options_.connections; ++i) {
    channels_.push_back(Dial(i));
  }
}

std::unique_ptr<net::GrpcChannel> Runner::Dial(int connection) {
  const net::Endpoint& endpoint =
      options_.endpoints[static_cast<size_t>(connection) % options_.endpoints.size()];
  return std::make_unique<net::GrpcChannel>(threads_.executor(0), endpoint.host, endpoint.port,
                                            endpoint.tls, endpoint.socket_path);
}

Runner::~Runner() {
  if (trouble_ != nullptr) BlockOn(kTroubleThread, [this] { trouble_.reset(); });
  BlockOnThread([this] {
    stopping_ = true;
    compaction_timer_.reset();
    keep_alives_.clear();
    watch_streams_.clear();
    watch_channels_.clear();
    channels_.clear();
    clients_.clear();
  });
  threads_.Stop();
}

void Runner::BlockOn(int thread, absl::AnyInvocable<void()> work) {
  std::mutex mutex;
  std::condition_variable done;
  bool finished = false;
  threads_.executor(thread).Post([&, work = std::move(work)]() mutable {
    work();
    const std::lock_guard lock(mutex);
    finished = true;
    done.notify_one();
  });
  std::unique_lock lock(mutex);
  done.wait(lock, [&] { return finished; });
}

absl::Status Runner::Start() {
  if (options_.fill > 0) PINTLE_RETURN_IF_ERROR(Fill());
  if (options_.workload == "watch" || options_.prev_kv_watch) PINTLE_RETURN_IF_ERROR(OpenWatches());
  if (options_.leases > 0) PINTLE_RETURN_IF_ERROR(GrantLeases());
  if (options_.wait) {
    std::puts("ready");
    std::fflush(stdout);
    std::getchar();
  }
  if (options_.total > 0) return absl::OkStatus();
  BlockOnThread([this] { options_.workload == "keepalive" ? StartKeepAlives() : StartClients(); });
  absl::SleepFor(options_.warmup);
  return absl::OkStatus();
}

void Runner::BeginTrouble() {
  BlockOn(kTroubleThread, [this] {
    trouble_ = Trouble::Make(options_, threads_.executor(kTroubleThread));
    trouble_->Begin();
  });
}

absl::StatusOr<Result> Runner::Measure() {
  const ProcessStats before = ReadProcessStats(options_.server_pids);
  const double own_before = OwnCpuSeconds();
  const absl::Time start = absl::Now();
  BlockOnThread([this] { measuring_ = true; });
  if (options_.total > 0) {
    RunTotal();
  } else if (trouble_ == nullptr) {
    absl::SleepFor(options_.duration);
  }
  while (trouble_ != nullptr && !trouble_->over() &&
         absl::Now() < start + options_.trouble_duration) {
    absl::SleepFor(kTroubleLook);
  }
  Result result;
  BlockOnThread([this, &result] {
    RecordOverdue();
    measuring_ = false;
    result = std::exchange(result_, {});
  });
  result.seconds = absl::ToDoubleSeconds(absl::Now() - start);
  const double own_cpu = OwnCpuSeconds() - own_before;
  const ProcessStats after = ReadProcessStats(options_.server_pids);
  result.server_cpu_seconds = after.cpu_seconds - before.cpu_seconds;
  for (const auto& [pid, now] : after.threads) {
    if (!before.threads.contains(pid)) continue;
    const ThreadSeconds& then = before.threads.at(pid);
    if (now.loop - then.loop > result.leader.loop)
      result.leader = {now.loop - then.loop, now.apply - then.apply};
  }
  result.server_switches = after.switches - before.switches;
  result.server_written_bytes = after.written_bytes - before.written_bytes;
  result.own_cpu_seconds = own_cpu;
  result.server_rss_bytes = after.rss_bytes;
  if (trouble_ == nullptr) return result;
  PINTLE_RETURN_IF_ERROR(trouble_->status());
  result.trouble_rounds = trouble_->rounds();
  return result;
}

void Runner::RunTotal() {
  const int64_t operations =
      options_.total * (options_.workload == "watch" ? options_.watchers : 1);
  BlockOnThread([this] { StartClients(); });
  for (bool finished = false; !finished;) {
    absl::SleepFor(kTroubleLook);
    BlockOnThread([&] { finished = result_.operations >= operations || result_.errors > 0; });
  }
}

absl::Status Runner::Fill() {
  Values values(options_, options_.seed);
  filled_revisions_.resize(static_cast<size_t>(std::min(options_.fill, options_.keys)));
  return CallAll(
      "keys", options_.fill, "/etcdserverpb.KV/Put",
      [&](int64_t i) { return PutMessage(KeyName(i % options_.keys), values.Next()); },
      [&](int64_t i, std::string_view reply) {
        int64_t& revision = filled_revisions_[static_cast<size_t>(i % options_.keys)];
        revision = std::max(revision, HeaderRevision(reply));
      });
}

// Ids count up from 1: a run begins with a fresh cluster, or one whose leases are gone.
absl::Status Runner::GrantLeases() {
  PINTLE_RETURN_IF_ERROR(
      CallAll("leases", options_.leases, "/etcdserverpb.Lease/LeaseGrant",
              [&](int64_t i) { return LeaseGrantMessage(i + 1, options_.lease_ttl_seconds); }));
  if (!options_.lease_keys) return absl::OkStatus();
  Values values(options_, options_.seed);
  return CallAll("leased keys", options_.leases, "/etcdserverpb.KV/Put", [&](int64_t i) {
    return LeasePutMessage(absl::StrCat("/leased/", i), values.Next(), i + 1);
  });
}

absl::Status Runner::CallAll(const char* what, int64_t count, const std::string& path,
                             const std::function<std::string(int64_t)>& request,
                             const std::function<void(int64_t, std::string_view)>& on_reply) {
  const bool show_progress = isatty(STDERR_FILENO) == 1;
  int64_t next = 0;
  int64_t done = 0;
  absl::Status failure;
  std::function<void(size_t)> call = [&](size_t channel) {
    if (next >= count || !failure.ok()) return;
    const int64_t number = next++;
    channels_[channel]->Unary(path, request(number), kCallTimeout,
                              [&, channel, number](const absl::StatusOr<std::string>& reply) {
                                if (!reply.ok()) failure = reply.status();
                                if (reply.ok() && on_reply) on_reply(number, *reply);
                                ++done;
                                call(channel);
                              });
  };
  BlockOnThread([&] {
    for (size_t i = 0; i < kSetUpInFlight; ++i) call(i % channels_.size());
  });
  for (bool finished = false; !finished;) {  // each call has a deadline
    absl::SleepFor(absl::Milliseconds(200));
    BlockOnThread([&] { finished = done >= next && (next >= count || !failure.ok()); });
    if (show_progress) {
      std::fprintf(stderr, "\r%s: %ld of %ld", what, static_cast<long>(done),
                   static_cast<long>(count));
    }
  }
  if (show_progress) std::fprintf(stderr, "\n");
  return failure;
}

void Runner::StartKeepAlives() {
  for (int i = 0; i < options_.clients; ++i) {
    keep_alives_.push_back(std::make_unique<KeepAlives>());
    KeepAlives& client = *keep_alives_.back();
    client.next = i;
    client.stream = channels_[static_cast<size_t>(i) % channels_.size()]->Open(
        "/etcdserverpb.Lease/LeaseKeepAlive",
        {.on_message = [this,
                        &client](const std::string& message) { OnKeepAlive(client, message); },
         .on_end =
             [this](const absl::Status& status) {
               if (stopping_) return;
               ++result_.errors;
               result_.first_error = status.ToString();
             }});
    KeepAlive(client);
  }
}

void Runner::KeepAlive(KeepAlives& client) {
  client.sent = absl::Now();
  client.stream->Send(KeepAliveMessage(client.next % std::max<int64_t>(options_.leases, 1) + 1));
  client.next += options_.clients;
}

void Runner::OnKeepAlive(KeepAlives& client, std::string_view message) {
  if (stopping_) return;
  if (KeepAliveTtl(message) == 0) {
    ++result_.errors;
    result_.first_error = "a lease has expired or was revoked";
  } else if (measuring_) {
    ++result_.operations;
    RecordSince(client.sent);
  }
  KeepAlive(client);
}

net::GrpcChannel::Stream& Runner::OpenWatchStream(int connection) {
  watch_channels_.push_back(Dial(connection));
  watch_streams_.push_back(watch_channels_.back()->Open(
      "/etcdserverpb.Watch/Watch",
      {.on_message = [this](const std::string& message) { OnWatchMessage(message); },
       .on_end =
           [this](const absl::Status& status) {
             if (stopping_) return;
             ++result_.errors;
             result_.first_error = status.ToString();
           }}));
  return *watch_streams_.back();
}

absl::Status Runner::OpenWatches() {
  BlockOnThread([this] {
    if (options_.prev_kv_watch) {
      return OpenWatchStream(0).Send(WatchCreateMessage("/registry/", "/registry0", 1, 0, true));
    }
    const int streams = std::max(1, options_.watch_connections);
    for (int i = 0; i < streams; ++i) {
      net::GrpcChannel::Stream& stream = OpenWatchStream(i);
      const int watchers = options_.watchers / streams + (i < options_.watchers % streams ? 1 : 0);
      for (int w = 0; w < watchers; ++w) stream.Send(WatchCreateMessage(WatchedKey(), "", w + 1));
    }
  });
  const absl::Time deadline = absl::Now() + kSetUpTimeout;
  for (int created = 0; created < (options_.prev_kv_watch ? 1 : options_.watchers);) {
    absl::SleepFor(absl::Milliseconds(20));
    BlockOnThread([&] { created = watches_created_; });
    if (absl::Now() > deadline)
      return absl::DeadlineExceededError("timed out creating the watches");
  }
  return absl::OkStatus();
}

void Runner::OnWatchMessage(std::string_view message) {
  const WatchSummary summary = ReadWatchResponse(message);
  if (summary.created) ++watches_created_;
  if (!measuring_ || summary.events == 0) return;
  if (options_.prev_kv_watch) {
    result_.watched_events += summary.events;
    return;
  }
  result_.operations += summary.events;
  RecordSince(SendTimeOf(summary.last_value));
}

void Runner::RecordSince(absl::Time sent) {
  result_.latency.Record(absl::ToDoubleMicroseconds(absl::Now() - sent));
}

std::unique_ptr<ClientScript> Runner::MakeScript(int client) const {
  if (options_.workload == "put") return MakePutScript(options_, client);
  if (options_.workload == "range") return MakeRangeScript(options_, client);
  if (options_.workload == "txn") return MakeTxnScript(options_, client, filled_revisions_);
  return MakeWatchedPutScript(options_, client);
}

void Runner::StartClients() {
  for (int i = 0; i < options_.clients; ++i) {
    clients_.push_back(std::make_unique<Client>());
    clients_.back()->channel = channels_[static_cast<size_t>(i) % channels_.size()].get();
    clients_.back()->script = MakeScript(i);
  }
  // Only now: making the scripts can block this thread for longer than a dial's timeout.
  for (int i = 0; i < options_.clients; ++i) {
    Client& client = *clients_[static_cast<size_t>(i)];
    if (options_.rate > 0) client.due = absl::Now() + absl::Seconds(i / options_.rate);
    IssueWhenDue(client);
  }
  if (options_.compact_every > absl::ZeroDuration()) CompactLater();
}

void Runner::CompactLater() {
  compaction_timer_ = threads_.executor(0).After(options_.compact_every, [this, up_to = revision_] {
    CompactLater();
    if (up_to == 0 || up_to == std::exchange(compacted_, up_to)) return;
    channels_.front()->Unary("/etcdserverpb.KV/Compact", CompactMessage(up_to), kSetUpTimeout,
                             [this](const absl::StatusOr<std::string>& reply) {
                               if (stopping_ || reply.ok()) return;
                               ++result_.errors;
                               result_.first_error = reply.status().ToString();
                             });
  });
}

void Runner::IssueWhenDue(Client& client) {
  const absl::Time now = absl::Now();
  if (client.due <= now) return Issue(client);
  client.wait = threads_.executor(0).After(client.due - now, [this, &client] {
    if (!stopping_) Issue(client);
  });
}

// What has no answer yet counts with the time that it has waited: a server that has come to a stop
// would not show otherwise.
void Runner::RecordOverdue() {
  if (options_.rate <= 0) return;
  const absl::Duration interval = absl::Seconds(options_.clients / options_.rate);
  for (const std::unique_ptr<Client>& client : clients_) {
    for (absl::Time due = client->due; due < absl::Now(); due += interval) RecordSince(due);
  }
}

void Runner::Issue(Client& client) {
  if (++issued_ > options_.total && options_.total > 0) return;
  if (options_.rate <= 0) client.due = absl::Now();
  // grpc-go sends the time that remains, so its grpc-timeout header differs from call to call.
  const absl::Duration timeout = kCallTimeout - absl::Microseconds(issued_ % 1000);
  client.channel->Unary(client.script->path(), client.script->NextRequest(), timeout,
                        [this, &client](absl::StatusOr<std::string> reply) {
                          if (stopping_) return;
                          if (!reply.ok()) {
                            ++result_.errors;
                            if (result_.first_error.empty())
                              result_.first_error = reply.status().ToString();
                            // Not at once: a server that refuses must not be hammered.
                            client.wait = threads_.executor(0).After(kRetryDelay, [this, &client] {
                              if (!stopping_) Issue(client);
                            });
                            return;
                          }
                          client.script->OnReply(*reply);
                          if (compaction_timer_ != nullptr) revision_ = HeaderRevision(*reply);
                          if (measuring_ && options_.workload != "watch") {
                            ++result_.operations;
                            RecordSince(client.due);
                          }
                          if (options_.rate > 0)
                            client.due += absl::Seconds(options_.clients / options_.rate);
                          IssueWhenDue(client);
                        });
}

}  // namespace pintle::bench
