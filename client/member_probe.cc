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

void MemberProbe::NoteRead(const std::string& path, bool has_worked) {
  if (substitute_has_worked_) return;
  substitute_ = path + "?limit=1";
  substitute_has_worked_ = has_worked;
}

void MemberProbe::Ask(size_t member) {
  if (!std::exchange(requests_[member].is_pending, true)) Read(member, "/readyz");
}

void MemberProbe::Read(size_t member, const std::string& target) {
  net::HttpClientRequest request{.target = target, .timeout = kProbeTimeout};
  request.headers.Add("user-agent", user_agent_);
  auto done = [this, member, target](const absl::StatusOr<net::HttpClientResponse>& response) {
    const int status = response.ok() ? response->status : 0;
    if (status == 403 && target == "/readyz" && !substitute_.empty()) {
      // A handle is let go only after its own callback has returned.
      loop_.executor.Post([handle = std::move(requests_[member].handle)] {});
      return Read(member, substitute_);
    }
    const bool serves = status < 500 && status != 401 && status != 403;
    OnHealth(member, status == 0 ? Health::kSilent : serves ? Health::kReady : Health::kUnready);
    requests_[member].is_pending = false;
  };
  requests_[member].handle = transport_.Send(member, std::move(request), std::move(done));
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
