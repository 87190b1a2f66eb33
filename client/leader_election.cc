#include "client/leader_election.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "net/io/guarded_executor.h"

namespace pintle::client {
namespace {

constexpr absl::Duration kReleaseTimeout = absl::Seconds(3);
constexpr absl::Duration kMinReconnectGap = absl::Minutes(1);  // spares an overloaded server

Json Released(Json lease, absl::Time at) {
  const std::string now = Rfc3339Micro(at);
  lease["spec"] = {{"holderIdentity", ""},
                   {"leaseDurationSeconds", 1},
                   {"renewTime", now},
                   {"acquireTime", now},
                   {"leaseTransitions", Int(lease, "spec.leaseTransitions")}};
  return lease;
}

}  // namespace

LeaderElection::LeaderElection(Loop& loop, KubeClient& client, LeaderElectionOptions options,
                               Callbacks callbacks)
    : loop_(loop),
      client_(client),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)) {}

void LeaderElection::Start() {
  SetLeading(false);
  Try();
}

void LeaderElection::SetLeading(bool leading) {
  loop_.metrics.Gauge("leader_election_master_status", LoopMetrics::Label("name", options_.name)) =
      leading ? 1 : 0;
  if (std::exchange(leading_, leading) == leading || stopped_) return;
  net::InvokeGuarded("an election callback", leading ? callbacks_.on_acquired : callbacks_.on_lost);
}

void LeaderElection::Try() {
  if (stopped_) return;
  attempt_at_ = loop_.monotonic_now();
  ApiRequest request = GetObject(Leases(), options_.name_space, options_.name);
  request.timeout = options_.renew_deadline / 2;
  std::weak_ptr<bool> alive = alive_;
  client_.Send(std::move(request), [this, alive](ApiReply reply) {
    if (!alive.expired()) OnRead(std::move(reply));
  });
}

// A single address may be a load balancer's. If a read got no response and a later one does, the
// server behind the older connections may be gone, and the leader would act on frozen caches.
void LeaderElection::ReconnectAfterSilence(const ApiReply& read) {
  was_silent_ |= read.code == 0 && read.OutcomeUnknown() && client_.endpoints().count() == 1;
  if (!was_silent_ || !reads_lease_ || loop_.monotonic_now() - reconnected_at_ < kMinReconnectGap)
    return;
  was_silent_ = false;
  reconnected_at_ = loop_.monotonic_now();
  base::LogInfo("the API server responds again; reopening the watches");
  client_.endpoints().MoveTo(0);
}

void LeaderElection::OnRead(ApiReply reply) {
  if (stopped_) return;
  reads_lease_ = reply.ok() || reply.NotFound();
  ReconnectAfterSilence(reply);
  if (reply.NotFound()) {
    Json lease;
    lease["metadata"] = {{"name", options_.name}, {"namespace", options_.name_space}};
    return Write(std::move(lease), /*create=*/true);
  }
  if (!reply.ok()) {
    base::LogWarning("reading the leader lease failed: {}", reply.message);
    return Again();
  }
  Observe(reply.body);
  const std::string_view holder = Str(reply.body, "spec.holderIdentity");
  const absl::Duration duration = absl::Seconds(Int(reply.body, "spec.leaseDurationSeconds"));
  if (!holder.empty() && holder != options_.identity &&
      observed_at_ + duration > loop_.monotonic_now()) {
    SetLeading(false);  // if we led, our clock must have stood still
    return Again();
  }
  Write(std::move(reply.body), /*create=*/false);
}

Json LeaderElection::Record(const Json& previous) const {
  const std::string now = Rfc3339Micro(loop_.now());
  Json spec = At(previous, "spec").is_object() ? At(previous, "spec") : Json::object();
  const bool ours = Str(spec, "holderIdentity") == options_.identity;
  if (!ours) {
    spec["acquireTime"] = now;
    const bool first = !At(previous, "spec").is_object();
    spec["leaseTransitions"] = first ? 0 : Int(spec, "leaseTransitions") + 1;
  }
  spec["holderIdentity"] = options_.identity;
  spec["leaseDurationSeconds"] = absl::ToInt64Seconds(options_.lease_duration);
  spec["renewTime"] = now;
  return spec;
}

void LeaderElection::Write(Json lease, bool create) {
  lease["spec"] = Record(lease);
  ApiRequest request =
      create ? CreateObject(Leases(), std::move(lease)) : UpdateObject(Leases(), std::move(lease));
  request.timeout = options_.renew_deadline / 2;
  std::weak_ptr<bool> alive = alive_;
  client_.Send(std::move(request), [this, alive](ApiReply reply) {
    if (!alive.expired()) OnWritten(std::move(reply));
  });
}

void LeaderElection::OnWritten(ApiReply reply) {
  if (stopped_) return;
  if (!reply.ok()) {
    if (reply.code != 409) base::LogWarning("writing the leader lease failed: {}", reply.message);
    return Again();
  }
  Observe(reply.body);
  // Counted from when the attempt began: the server cannot have seen it earlier.
  renewed_at_ = attempt_at_;
  if (!leading_) {
    base::LogInfo("acquired the leader lease as {}", options_.identity);
    SetLeading(true);
  }
  CheckDeadline();
  Again();
}

void LeaderElection::Observe(const Json& lease) {
  const Json& spec = At(lease, "spec");
  if (spec != observed_spec_) {
    observed_spec_ = spec;
    observed_at_ = loop_.monotonic_now();
  }
  const std::string holder(Str(spec, "holderIdentity"));
  if (holder == reported_leader_) return;
  reported_leader_ = holder;
  if (callbacks_.on_new_leader)
    net::InvokeGuarded("an election callback", [&] { callbacks_.on_new_leader(holder); });
}

void LeaderElection::Again() {
  const absl::Duration delay =
      leading_ ? options_.retry_period : loop_.Jitter(options_.retry_period, 0.2);
  timer_ = loop_.After(delay, [this] { Try(); });
}

void LeaderElection::CheckDeadline() {
  if (!leading_ || stopped_) return;
  const absl::Duration left = renewed_at_ + options_.renew_deadline - loop_.monotonic_now();
  if (left <= absl::ZeroDuration()) {
    base::LogError("failed to renew the leader lease for {}; no longer the leader",
                   absl::FormatDuration(options_.renew_deadline));
    return SetLeading(false);
  }
  deadline_timer_ = loop_.After(left, [this] { CheckDeadline(); });
}

void LeaderElection::Release(std::function<void()> done) {
  stopped_ = true;
  timer_.reset();
  deadline_timer_.reset();
  if (!leading_) return done();
  SetLeading(false);
  GiveUp(loop_.monotonic_now() + kReleaseTimeout, std::move(done));
}

// A renewal that was in flight may change the lease before the read or after it, so a conflict
// starts over.
void LeaderElection::GiveUp(absl::Time deadline, std::function<void()> done) {
  const auto finish = [done](const ApiReply& reply) {
    if (!reply.ok()) base::LogWarning("releasing the leader lease failed: {}", reply.message);
    done();
  };
  ApiRequest read = GetObject(Leases(), options_.name_space, options_.name);
  read.timeout = deadline - loop_.monotonic_now();
  std::weak_ptr<bool> alive = alive_;
  client_.Send(std::move(read), [this, alive, deadline, done, finish](ApiReply current) {
    if (alive.expired() || !current.ok() ||
        Str(current.body, "spec.holderIdentity") != options_.identity) {
      return finish(current);
    }
    ApiRequest write = UpdateObject(Leases(), Released(std::move(current.body), loop_.now()));
    write.timeout = std::max(deadline - loop_.monotonic_now(), absl::Milliseconds(1));
    client_.Send(std::move(write), [this, alive, deadline, done, finish](const ApiReply& reply) {
      if (reply.code != 409 || alive.expired() || loop_.monotonic_now() >= deadline)
        return finish(reply);
      GiveUp(deadline, done);
    });
  });
}

}  // namespace pintle::client
