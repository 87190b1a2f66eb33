// MemberReports: the newest activity report of each other member. They are asked over the peer
// links, only while somebody wants to know, and at most every kPause.
//
// Owner: Overview. Threads: any. The transport has stopped before this is destroyed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/replica/local_member.h"

namespace pintle::server::webui {

class MemberReports {
 public:
  static constexpr absl::Duration kPause = absl::Seconds(1);
  static constexpr absl::Duration kPatience = absl::Milliseconds(1400);

  using AskDone = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  using Ask = std::function<void(uint64_t member, absl::Duration timeout, AskDone done)>;

  struct Report {
    std::string name{};
    std::shared_ptr<const nlohmann::json> json{};  // the last that has arrived; null: none
    absl::Time time = absl::InfinitePast();        // of that; monotonic
    std::string error{};                           // why it is not current; empty: it is
  };

  MemberReports(const replica::LocalMember& member, Ask ask)
      : member_(member), ask_(std::move(ask)) {}

  // Asks those that are due.
  void Refresh();
  bool is_waiting() const;  // for a member that has responded the last time, or was never asked
  std::map<uint64_t, Report> Read() const;  // by ID, with every other member

 private:
  struct Peer {
    Report report;
    absl::Time asked = absl::InfinitePast();
    bool is_awaited = false;
  };

  void Note(uint64_t id, const absl::StatusOr<std::string>& response);

  const replica::LocalMember& member_;
  const Ask ask_;
  mutable base::Mutex mutex_;
  std::map<uint64_t, Peer> peers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::webui
