#include "client/member_probe.h"

#include <utility>

namespace pintle::client {
namespace {

constexpr absl::Duration kProbeTimeout = absl::Seconds(5);
constexpr absl::Duration kProbePeriod = absl::Seconds(5);
constexpr absl::Duration kMinProbeGap = absl::Milliseconds(200);

}  // namespace

MemberProbe::MemberProbe(Loop& loop, Transport& transport, EndpointSet& endpoints,
                         std::string user_agent)
    : loop_(loop),
      transport_(transport),
      endpoints_(endpoints),
      user_agent_(std::move(user_agent)),
      requests_(endpoints.count()) {}

void MemberProbe::Check(absl::Duration late) {
  if (endpoints_.count() < 2) return;
  if (std::exchange(suspect_, endpoints_.current()) != endpoints_.current()) {
    health_ = Health::kReady;
  } else if (loop_.monotonic_now() - checked_at_ < kMinProbeGap) {
    return;
  } else if (requests_[suspect_].is_pending) {
    if (is_late_) AskOthers();
    return;
  }
  checked_at_ = loop_.monotonic_now();
  is_late_ = false;
  late_timer_ = loop_.After(late, [this] {
    is_late_ = true;
    health_ = Health::kUnready;
    AskOthers();
  });
  Ask(suspect_);
}

void MemberProbe::CheckPeriodically() {
  if (period_timer_ != nullptr) return;
  period_timer_ = loop_.After(kProbePeriod, [this] {
    period_timer_.reset();
    Check();
    CheckPeriodically();
  });
}

void MemberProbe::Ask(size_t member) {
  if (std::exchange(requests_[member].is_pending, true)) return;
  net::HttpClientRequest request{.target = "/readyz", .timeout = kProbeTimeout};
  request.headers.Add("user-agent", user_agent_);
  requests_[member].handle =
      transport_.Send(member, std::move(request),
                      [this, member](const absl::StatusOr<net::HttpClientResponse>& response) {
                        // A member that does not let this user read the page has responded at
                        // least.
                        OnHealth(member, !response.ok()            ? Health::kSilent
                                         : response->status >= 500 ? Health::kUnready
                                                                   : Health::kReady);
                        requests_[member].is_pending = false;
                      });
}

void MemberProbe::AskOthers() {
  for (size_t i = 1; i < requests_.size(); ++i) Ask((suspect_ + i) % requests_.size());
}

void MemberProbe::OnHealth(size_t member, Health health) {
  if (member == suspect_) {
    late_timer_.reset();
    health_ = health;
    if (health != Health::kReady) AskOthers();
  } else if (health > health_ && suspect_ == endpoints_.current()) {
    endpoints_.MoveTo(member);
  }
}

}  // namespace pintle::client
