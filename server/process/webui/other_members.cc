#include "server/process/webui/other_members.h"

#include <algorithm>
#include <utility>

#include "base/monotonic_clock.h"
#include "server/replica/peers/peer_address.h"

namespace pintle::server::webui {
namespace {

constexpr size_t kMostAnswerBytes = size_t{256} << 10;

}  // namespace

std::map<uint64_t, OtherMembers::Facts> OtherMembers::Read(absl::Duration max_age) {
  const std::lock_guard lock(mutex_);
  const absl::Time now = base::MonotonicNow();
  if (now - asked_ >= kPause) {
    asked_ = now;
    executor_.Post([this] { AskAll(); });
  }
  std::map<uint64_t, Facts> recent = known_;
  std::erase_if(recent, [&](const auto& entry) { return now - entry.second.time > max_age; });
  return recent;
}

void OtherMembers::AskAll() {
  questions_.clear();
  const uint64_t self = member_.identity().member_id;
  const std::vector<replica::ClusterMember> members = member_.members();
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(known_, [&](const auto& entry) {
      return std::ranges::count(members, entry.first, &replica::ClusterMember::id) == 0;
    });
  }
  for (const replica::ClusterMember& each : members) {
    if (each.id == self) continue;
    const std::vector<replica::PeerAddress> addresses = replica::PeerAddressesOf(each.peer_urls);
    const auto address = std::ranges::find(addresses, false, &replica::PeerAddress::local);
    if (address == addresses.end()) continue;
    Question& question = questions_.emplace_back();
    question.client = std::make_unique<net::HttpClient>(
        executor_, address->host, address->port,
        net::HttpClientOptions{.connect_timeout = kPatience,
                               .max_body_bytes = kMostAnswerBytes,
                               .max_connections = 1,
                               .tls = address->tls ? tls_ : nullptr});
    question.request = question.client->Send(
        {.target = std::string(health::kFactsPath), .timeout = kPatience},
        [this, id = each.id](const absl::StatusOr<net::HttpClientResponse>& answer) {
          Note(id, answer);
        });
  }
}

void OtherMembers::Note(uint64_t id, const absl::StatusOr<net::HttpClientResponse>& answer) {
  Facts facts{.time = base::MonotonicNow(), .answers = answer.ok()};
  if (answer.ok() && answer->status == 200) facts.status = health::ParseFacts(answer->body);
  if (facts.status) {
    const uint64_t committed = member_.status().committed_index;
    facts.behind = committed - std::min(committed, facts.status->applied);
  }
  const std::lock_guard lock(mutex_);
  known_[id] = std::move(facts);
}

}  // namespace pintle::server::webui
