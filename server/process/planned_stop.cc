#include "server/process/planned_stop.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <numeric>
#include <utility>

#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "server/process/logging/logging.h"

namespace pintle::server {
namespace {

// API requests in flight get their whole timeout, but not beyond this time from the end of the
// shutdown delay. That leaves the rest of a stop 15 s of the 90 s that the unit, the chart and the
// static pod allow.
constexpr absl::Duration kRequestsFinishBy = absl::Seconds(75);
// For uploads and downloads that no handler knows of. A stream of logs may never end.
constexpr absl::Duration kTransfersFinishWithin = absl::Seconds(4);
constexpr absl::Duration kTransfersMayPause = absl::Milliseconds(250);
// A read can be repeated elsewhere, so a client that no longer takes its list must not hold a stop.
constexpr absl::Duration kReadsMayPause = absl::Seconds(4);
constexpr absl::Duration kLeavesServiceWithin = absl::Milliseconds(500);

void WaitWhile(const std::function<bool()>& holds, absl::Duration limit) {
  const absl::Time deadline = base::MonotonicNow() + limit;
  while (holds() && base::MonotonicNow() < deadline) absl::SleepFor(absl::Milliseconds(2));
}

// Clients gain nothing from waiting at a member without a quorum. An election is shorter.
std::function<bool()> CutOffWatch(const replica::Member& member, absl::Duration election) {
  return [&member, election, led_at = absl::InfinitePast()]() mutable {
    const absl::Time now = base::MonotonicNow();
    if (member.status().leader_id != 0) led_at = now;
    return now - led_at > 2 * election;
  };
}

// Lock and Campaign wait for other clients, for any length of time.
bool HasCallsInFlight(const net::GrpcRouter& router) {
  return std::ranges::any_of(router.unary(), [](const auto& method) {
    if (method.first.ends_with("/Lock") || method.first.ends_with("/Campaign")) return false;
    const net::GrpcMethodStats::Numbers calls = method.second.stats->Read();
    return calls.started > std::accumulate(calls.handled.begin(), calls.handled.end(), uint64_t{0});
  });
}

// Tells a slow upload or download from a client that hangs.
class TransferWatch {
 public:
  explicit TransferWatch(const net::Server& server) : server_(server) {}

  // For how long no byte has moved.
  absl::Duration Pause() {
    const net::Server::Counters counters = server_.counters();
    const uint64_t bytes = counters.bytes_received + counters.bytes_sent;
    if (std::exchange(bytes_, bytes) != bytes) moved_at_ = base::MonotonicNow();
    return base::MonotonicNow() - moved_at_;
  }

 private:
  const net::Server& server_;
  uint64_t bytes_ = 0;
  absl::Time moved_at_ = base::MonotonicNow();
};

// Or pods would be sent here until the announcement's lease expires. The write is repeated,
// because it conflicts with that of another member that stops.
void LeaveService(KubernetesApi& api) {
  constexpr int kTries = 10;
  for (int i = 0; i < kTries && api.IsInService(); ++i) {
    if (i > 0) api.BeginStop();
    WaitWhile([&] { return api.IsInService(); }, kLeavesServiceWithin / kTries);
  }
}

}  // namespace

void DrainMember(const Config& config, replica::ReplicaNode& node, KubernetesApi* api) {
  const replica::Member& member = node.member();
  const absl::Duration election = absl::Milliseconds(config.election_timeout_ms);
  const std::function<bool()> is_cut_off = CutOffWatch(member, election);
  const absl::Duration delay = config.api.shutdown_delay_duration;
  if (api == nullptr && delay == absl::ZeroDuration()) return;
  const bool has_many =
      api != nullptr && api->listener()->counters().connections_open > net::Server::kFewConnections;
  // The signal may have met an election.
  if (has_many || (api != nullptr && api->HasRequestsInFlight()))
    WaitWhile(is_cut_off, 2 * election);
  const bool has_peers = !is_cut_off() && member.members().size() > 1;
  if (has_peers) node.HandOver(kHandedOverBy);
  const bool is_gradual = has_peers && has_many;
  // A leader that found no successor has probably lost its quorum, and cannot write.
  const bool may_write = has_peers && !member.status().is_leader;
  if (api != nullptr && (may_write || is_gradual || delay > absl::ZeroDuration())) api->BeginStop();
  absl::SleepFor(delay);
  if (api == nullptr) return;
  const absl::Time finish_by = base::MonotonicNow() + kRequestsFinishBy;
  if (is_gradual) {
    Log(spdlog::level::info, "closing the API's connections gradually",
        {{"connections", static_cast<int64_t>(api->listener()->counters().connections_open)}});
    api->listener()->Disperse(config.api.shutdown_watch_termination_grace_period, is_cut_off);
  }
  if (may_write) LeaveService(*api);
  api->listener()->Drain();
  const absl::Time drained = base::MonotonicNow();
  absl::Duration limit = finish_by - drained;
  if (config.api.request_timeout > absl::ZeroDuration())
    limit = std::min(limit, config.api.request_timeout);
  TransferWatch transfers(*api->listener());
  WaitWhile(
      [&] {
        if (is_cut_off() || api->listener()->counters().connections_open == 0) return false;
        const absl::Duration pause = transfers.Pause();
        if (api->HasWritesInFlight() || (api->HasRequestsInFlight() && pause < kReadsMayPause))
          return true;
        // After a dispersal, the last clients to arrive may still be in their handshake.
        return (is_gradual || pause < kTransfersMayPause) &&
               base::MonotonicNow() - drained < kTransfersFinishWithin;
      },
      std::max(limit, kTransfersFinishWithin));
}

void FinishEtcdCalls(const net::GrpcRouter& router, const replica::Member& member,
                     absl::Duration election_timeout) {
  const std::function<bool()> is_cut_off = CutOffWatch(member, election_timeout);
  WaitWhile([&] { return !is_cut_off() && HasCallsInFlight(router); }, member.request_timeout());
}

}  // namespace pintle::server
