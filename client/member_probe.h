// MemberProbe: decides whether to leave the current member.
//
// A slow or failed request proves nothing: a webhook or an aggregated API may be at fault. So the
// member's /readyz is read. If that fails or is late, the other members are asked, and the first
// one in a better state becomes the current one. A user who may not read /readyz probes with
// one of its own reads instead.
// Thread: the Loop's. Bound: one request per member.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/loop.h"
#include "client/transport.h"

namespace pintle::client {

class MemberProbe {
 public:
  static constexpr absl::Duration kLate = absl::Seconds(2);

  MemberProbe(Loop& loop, Transport& transport, EndpointSet& endpoints, std::string user_agent);

  // Call it again for as long as the trouble lasts.
  void Check(absl::Duration late = kLate);
  // For watches, to which a hung member looks like one without news.
  void CheckPeriodically();
  // Offers a substitute for /readyz. The first one that has worked is kept.
  void NoteRead(const std::string& path, bool has_worked);

 private:
  enum class Health { kSilent, kUnready, kReady };
  struct Request {
    bool is_pending = false;
    std::unique_ptr<Transport::Handle> handle;
  };

  void Ask(size_t member);
  void Read(size_t member, const std::string& target);
  void AskOthers();
  void OnHealth(size_t member, Health health);

  Loop& loop_;
  Transport& transport_;
  EndpointSet& endpoints_;
  const std::string user_agent_;
  std::vector<Request> requests_;  // by member
  std::string substitute_;
  bool substitute_has_worked_ = false;
  size_t suspect_ = 0;
  Health health_ = Health::kReady;  // of the suspect
  bool is_late_ = false;
  absl::Time checked_at_ = absl::InfinitePast();
  Loop::Timer late_timer_;
  Loop::Timer period_timer_;
};

}  // namespace pintle::client
