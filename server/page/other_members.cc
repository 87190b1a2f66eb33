#include "server/page/other_members.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/time/clock.h"
#include "base/bounded_json.h"
#include "server/admin/build_info.h"
#include "server/etcd/version.h"
#include "server/replica/peers/peer_address.h"

namespace pintle::server::page {
namespace {

constexpr std::string_view kMemberPath = "/page/member";
constexpr size_t kMostAnswerBytes = size_t{16} << 10;

uint64_t Number(const nlohmann::json& facts, const char* name) {
  const auto found = facts.find(name);
  return found != facts.end() && found->is_number_unsigned() ? found->get<uint64_t>() : 0;
}

std::string ReportedText(const nlohmann::json& facts, const char* name) {
  const auto found = facts.find(name);
  return found != facts.end() && found->is_string() ? found->get<std::string>() : "";
}

}  // namespace

std::optional<replica::PeerPage> MemberPageAt(const replica::LocalMember& member,
                                              std::string_view path) {
  if (path != kMemberPath) return std::nullopt;
  const replica::MemberStatus status = member.status();
  const nlohmann::json facts = {
      {"applied", status.applied_index},
      {"dbSize", static_cast<uint64_t>(std::max<int64_t>(status.db_size_bytes, 0))},
      {"version", etcd::ReportedVersion()},
      {"release", admin::Release()},
      {"commit", admin::Commit()}};
  return replica::PeerPage{.body = facts.dump()};
}

std::map<uint64_t, OtherMembers::Facts> OtherMembers::Read() {
  const std::lock_guard lock(mutex_);
  const absl::Time now = absl::Now();
  if (now - asked_ >= kPause || now < asked_) {
    asked_ = now;
    executor_.Post([this] { AskAll(); });
  }
  std::erase_if(known_, [now](const auto& entry) { return now - entry.second.time > kMaxAge; });
  return known_;
}

void OtherMembers::AskAll() {
  questions_.clear();
  const uint64_t self = member_.identity().member_id;
  for (const replica::ClusterMember& each : member_.members()) {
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
        {.target = std::string(kMemberPath), .timeout = kPatience},
        [this, id = each.id](const absl::StatusOr<net::HttpClientResponse>& answer) {
          Note(id, answer);
        });
  }
}

void OtherMembers::Note(uint64_t id, const absl::StatusOr<net::HttpClientResponse>& answer) {
  Facts facts{.time = absl::Now(), .answers = answer.ok()};
  const nlohmann::json said =
      answer.ok() && answer->status == 200 ? base::ParseJson(answer->body) : nullptr;
  if (said.is_object()) {
    const uint64_t committed = member_.status().committed_index;
    facts.status = Status{.behind = committed - std::min(committed, Number(said, "applied")),
                          .db_size_bytes = static_cast<int64_t>(Number(said, "dbSize")),
                          .version = ReportedText(said, "version"),
                          .release = ReportedText(said, "release"),
                          .commit = ReportedText(said, "commit")};
  }
  const std::lock_guard lock(mutex_);
  known_[id] = std::move(facts);
}

}  // namespace pintle::server::page
