// GrpcMethodStats: what has happened to the calls of one method; GrpcCallStats: one call's part in
// it.
//
// Counted are calls that reached their method or were kept from it by overload; as in etcd, not
// those whose head or message is malformed or too large. Any thread; costs two readings of the
// clock per call and a few relaxed additions on the thread's own cache line. Owner: the GrpcRouter.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "base/counters.h"
#include "net/grpc/grpc_trace.h"

namespace pintle::net {

inline constexpr size_t kGrpcCodes = 17;  // OK to UNAUTHENTICATED

class GrpcMethodStats {
 public:
  // Upper edges, in seconds, of the durations that are told apart: those of etcd's histograms and
  // those of Prometheus' clients by default.
  static constexpr std::array kEdges = {
      0.001, 0.002, 0.004, 0.005, 0.008, 0.01,  0.016, 0.025, 0.032, 0.05, 0.064, 0.1, 0.128,
      0.25,  0.256, 0.5,   0.512, 1.0,   1.024, 2.048, 2.5,   4.096, 5.0,  8.192, 10.0};

  struct Numbers {
    uint64_t started = 0;
    uint64_t received = 0;  // messages
    uint64_t sent = 0;
    uint64_t received_bytes = 0;  // of the messages, without their prefixes
    uint64_t sent_bytes = 0;
    std::array<uint64_t, kGrpcCodes> handled{};  // by code
    // Of those that ended with OK, and of the others: the last above all edges.
    std::array<uint64_t, kEdges.size() + 1> took_ok{};
    std::array<uint64_t, kEdges.size() + 1> took_failed{};
    double seconds_ok = 0;
    double seconds_failed = 0;
  };
  Numbers Read() const;
  // Before the server starts.
  void SetObserver(std::unique_ptr<GrpcObserver> observer) { observer_ = std::move(observer); }

 private:
  friend class GrpcCallStats;
  enum Index : size_t {
    kStarted,
    kReceived,
    kSent,
    kReceivedBytes,
    kSentBytes,
    kNanosecondsOk,
    kNanosecondsFailed,
    kHandled
  };
  static constexpr size_t kTookOk = kHandled + kGrpcCodes;
  static constexpr size_t kTookFailed = kTookOk + kEdges.size() + 1;
  static constexpr size_t kCount = kTookFailed + kEdges.size() + 1;

  base::Shards<kCount> counts_;
  std::unique_ptr<GrpcObserver> observer_;  // may be null
};

class GrpcCallStats {
 public:
  // `call` has `trace`, and owns this.
  GrpcCallStats(GrpcCall& call, GrpcTrace& trace) : call_(call), trace_(trace) {}

  void Begin(GrpcMethodStats& method);
  void Received(size_t bytes) {
    if (method_ == nullptr) return;
    method_->counts_.Add(GrpcMethodStats::kReceived);
    method_->counts_.Add(GrpcMethodStats::kReceivedBytes, bytes);
    ++trace_.requests;
    trace_.received_bytes += bytes;
  }
  void Sent(size_t bytes, uint64_t messages = 1) {
    if (method_ == nullptr) return;
    method_->counts_.Add(GrpcMethodStats::kSent, messages);
    method_->counts_.Add(GrpcMethodStats::kSentBytes, bytes);
    trace_.sent_bytes += bytes;
    GrpcObserver* const observer = method_->observer_.get();
    if (observer != nullptr && observer->is_endless()) observer->OnSent(call_);
  }
  // The first one counts.
  void End(absl::StatusCode code);

 private:
  GrpcCall& call_;
  GrpcTrace& trace_;
  GrpcMethodStats* method_ = nullptr;  // null: not begun, or ended
  std::chrono::steady_clock::time_point begun_;
  std::chrono::nanoseconds waited_before_{};
};

}  // namespace pintle::net
