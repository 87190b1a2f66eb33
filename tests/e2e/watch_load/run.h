// Run: the state that the clients of the watch load share. Everything is on one thread.
#pragma once

#include <cstdint>
#include <cstdio>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "net/client/grpc_client.h"
#include "proto/etcd/rpc.pb.h"
#include "tests/lib/checker/watch_history.h"

namespace pintle::tests {

// Some of its values are so large that a dozen copies exceed what a watch stream keeps unsent.
inline constexpr char kLargeKey[] = "large";
inline constexpr size_t kLargeValueBytes = 150'000;

struct Run {
  int64_t Below(uint64_t bound) { return static_cast<int64_t>(random() % bound); }
  bool OneIn(uint64_t count) { return Below(count) == 0; }

  std::unique_ptr<net::GrpcChannel> ConnectToAnyOf(const std::vector<uint16_t>& among) {
    return std::make_unique<net::GrpcChannel>(executor, "127.0.0.1", among[Below(among.size())]);
  }

  void Violation(const std::string& text) {
    constexpr int kMaxPrintedOfAKind = 3;
    ++counts["violations"];
    if (++counts[text.substr(0, text.find(':'))] > kMaxPrintedOfAKind) return;
    std::fprintf(stderr, "VIOLATION %s\n", text.c_str());
  }
  void Check(const absl::Status& status) {
    if (!status.ok()) Violation(std::string(status.message()));
  }

  net::Executor& executor;
  const std::vector<uint16_t> ports;
  const std::vector<uint16_t> pausing_ports;  // proxies that stop reading now and then
  std::mt19937_64 random;
  history::WatchHistory history;
  std::map<std::string, int64_t> counts;
  int64_t acknowledged = 1;  // the newest revision that a write returned
  int64_t compacted = 0;     // the newest revision whose compaction was requested
  bool stopping = false;
};

// A bidirectional stream that moves to a random member when it breaks.
class StreamClient {
 public:
  StreamClient(Run& run, std::string path, bool pauses = false)
      : run_(run), path_(std::move(path)), ports_(pauses ? run.pausing_ports : run.ports) {}
  virtual ~StreamClient() = default;

  // Every few milliseconds.
  void Tick() {
    if (std::exchange(connected_, true)) return Act();
    stream_.reset();
    channel_ = run_.ConnectToAnyOf(ports_);
    stream_ =
        channel_->Open(path_, {.on_message = [this](const std::string& bytes) { Receive(bytes); },
                               .on_end = [this](const absl::Status&) { Reconnect(); }});
    Opened();
  }
  // It has received all that it must.
  virtual bool caught_up() const { return true; }

 protected:
  virtual void Opened() = 0;
  virtual void Act() {}
  virtual void Receive(const std::string& bytes) = 0;

  void Send(const google::protobuf::MessageLite& request) {
    stream_->Send(request.SerializeAsString());
  }
  void Reconnect() { connected_ = false; }

  Run& run_;

 private:
  const std::string path_;
  const std::vector<uint16_t>& ports_;
  bool connected_ = false;
  std::unique_ptr<net::GrpcChannel> channel_;
  std::unique_ptr<net::GrpcChannel::Stream> stream_;
};

}  // namespace pintle::tests
