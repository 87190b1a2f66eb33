// ClientTable: what each client of this member has used lately.
//
// Counts cover the current and the previous period; the owner calls Rotate between two. They are
// exact up to the limit of clients. Beyond it, the lighter half of those without a connection or
// request is dropped, and their counts go to a row for all others. The heaviest clients of
// each period are remembered for kBurstsKept. Threads: any.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "net/io/cpu_meter.h"

namespace pintle::server::activity {

enum class Api : uint8_t { kEtcd, kKubernetes };
inline std::string_view NameOf(Api api) { return api == Api::kEtcd ? "etcd" : "kubernetes"; }

enum Measure : uint8_t { kRequests, kBytes, kCpuNanoseconds, kWatches, kMeasures };
using Usage = std::array<int64_t, kMeasures>;
// In a ranking of clients, this many bytes weigh as much as a request.
inline constexpr int64_t kBytesPerRequest = 4096;

// "10.0.0.1" of "10.0.0.1:50123".
inline std::string_view HostOfPeer(std::string_view peer) {
  return peer.substr(0, peer.rfind(':'));
}

// Of one request. Escaped by Printable.
struct Sample {
  std::string request, address, user_agent;
};

class Client final : public net::CpuMeter {
 public:
  Client(Api api, std::string_view user, std::string_view host)
      : api_(api), user_(user), host_(host) {}

  // True for a few requests, and for all large ones: the caller should SetSample.
  bool Count(uint64_t requests, uint64_t bytes) {
    constexpr uint64_t kLargeBytes = 256 << 10, kSampleEvery = 4096;
    Increase(kBytes, static_cast<int64_t>(bytes));
    if (requests == 0) return false;
    const uint64_t count = Increase(kRequests, static_cast<int64_t>(requests)) + requests;
    return std::has_single_bit(count) || count % kSampleEvery == 0 || bytes >= kLargeBytes;
  }
  void Add(std::chrono::nanoseconds used) override { Increase(kCpuNanoseconds, used.count()); }
  void AddWatches(int64_t change) { Increase(kWatches, change); }
  void SetSample(Sample sample);

  const std::string& user() const { return user_; }

 private:
  friend class ClientTable;

  uint64_t Increase(Measure measure, int64_t amount) {
    return static_cast<uint64_t>(current_[measure].fetch_add(amount, std::memory_order_relaxed));
  }
  Usage Total() const;

  const Api api_;
  const std::string user_, host_;
  std::array<std::atomic<int64_t>, kMeasures> current_{};
  // Under the table's lock.
  Usage previous_{};
  bool may_have_been_dropped_ = false;

  mutable base::Mutex mutex_;
  Sample sample_ ABSL_GUARDED_BY(mutex_);
};
using ClientPtr = std::shared_ptr<Client>;

class ClientTable {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // The web UI's charts show a burst for this long.
  static constexpr std::chrono::minutes kBurstsKept{10};

  explicit ClientTable(size_t limit = 32'768) : limit_(limit) {}

  // `user` and `host` may be empty.
  ClientPtr Find(Api api, std::string_view user, std::string_view host);
  void Rotate(Time now);

  struct Row {
    Api api;
    std::string user, host;  // escaped
    Usage usage;
    Usage missing;  // at most this was dropped from it
    Sample sample;
  };
  struct Busiest {
    std::vector<Row> rows;
    Usage others{};    // the sum of the clients without a row
    Usage unlisted{};  // none of them has more than this
  };
  // The `count` greatest by each measure.
  Busiest Read(size_t count) const;

  struct Burst {
    Row row;  // of one period
    Time ended;
  };
  // The heaviest period of each client that has since become much quieter, the heaviest first.
  std::vector<Burst> Bursts(size_t count) const;

 private:
  // It points into the Client.
  using Key = std::tuple<Api, std::string_view, std::string_view>;

  // Its names are not escaped.
  struct Peak {
    Api api;
    std::string user, host;
    Usage usage;
    Sample sample;
    Time ended;
  };

  void NotePeaks(Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void DropLightClients() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const size_t limit_;
  const ClientPtr overflow_ = std::make_shared<Client>(Api::kEtcd, "", "");
  mutable base::Mutex mutex_;
  absl::flat_hash_map<Key, ClientPtr> clients_ ABSL_GUARDED_BY(mutex_);
  std::deque<Peak> peaks_ ABSL_GUARDED_BY(mutex_);  // the oldest first
  // The most that one client can have lost by being dropped.
  Usage dropped_ ABSL_GUARDED_BY(mutex_){}, dropped_before_ ABSL_GUARDED_BY(mutex_){};
  bool is_full_ ABSL_GUARDED_BY(mutex_) = false;  // of clients that are in use
};

}  // namespace pintle::server::activity
