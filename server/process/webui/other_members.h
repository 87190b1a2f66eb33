// OtherMembers: how far the others are, as they say themselves on their peer URLs. Asked only while
// somebody wants to know, at most every kPause.
//
// Owner: Overview. Threads: Read from any; the rest on the executor, which has stopped before this
// is destroyed. Limit: one small answer of each member at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "net/client/http_client.h"
#include "server/health/member_facts.h"
#include "server/replica/local_member.h"

namespace pintle::server::webui {

class OtherMembers {
 public:
  static constexpr absl::Duration kPause = absl::Milliseconds(1500);
  static constexpr absl::Duration kPatience = absl::Milliseconds(1400);

  struct Facts {
    absl::Time time;
    bool answers = false;
    uint64_t behind = 0;  // entries that were committed here and not applied there
    std::optional<health::MemberFacts> status{};  // nullopt: no response, or not the expected one
  };

  // `tls`: of the members; may be null.
  OtherMembers(const replica::LocalMember& member, std::shared_ptr<net::TlsPolicy> tls,
               net::Executor& executor)
      : member_(member), tls_(std::move(tls)), executor_(executor) {}

  // The newest that is known, by id; who is not in it has not been asked within `max_age`.
  std::map<uint64_t, Facts> Read(absl::Duration max_age);

 private:
  struct Question {
    std::unique_ptr<net::HttpClient> client;
    std::unique_ptr<net::HttpClient::Handle> request;
  };

  void AskAll();
  void Note(uint64_t id, const absl::StatusOr<net::HttpClientResponse>& answer);

  const replica::LocalMember& member_;
  const std::shared_ptr<net::TlsPolicy> tls_;
  net::Executor& executor_;
  std::mutex mutex_;  // guards the next two
  std::map<uint64_t, Facts> known_;
  absl::Time asked_ = absl::InfinitePast();
  std::vector<Question> questions_;  // the executor's; first to go
};

}  // namespace pintle::server::webui
