// Survey: what the members say about themselves, as a command or another member has gathered it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/health/member_facts.h"
#include "server/health/trial.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::health {

struct MemberReport {
  replica::ClusterMember member;
  bool responds = false;
  bool is_awaited = false;  // it has only just been asked, and counts as responding
  uint64_t applied = 0;
  std::optional<MemberFacts> facts{};
  std::string error{};  // why it does not respond, or why its facts are missing
  // Only a command knows these.
  std::string url{};           // the peer URL at which it responds
  bool is_displaced = false;   // a member of another cluster listens at its peer URL
  std::vector<Trial> reads{};  // through its client URLs
  bool has_tls_error = false;  // which is why it does not respond

  bool votes() const { return !member.is_learner && !member.promotes_itself; }
  bool has_started() const { return member.data_dir != storage::DataDirId{}; }
  // Its name or, until it has started, its ID.
  std::string label() const;
  Subject subject() const { return {label(), member.id}; }
  const Details* details() const { return facts && facts->details ? &*facts->details : nullptr; }
  const replica::WriteProgress* progress() const;
  bool is_repairing() const { return details() != nullptr && details()->is_repairing; }
  // It was restored from a backup, and has not yet met a majority that was too.
  bool awaits_restore() const {
    return details() != nullptr && details()->timeline_status.timeline.is_pending();
  }
  // It responds, but at none of its listed peer URLs.
  bool has_moved() const;
};

struct VoterCount {
  size_t total = 0;
  size_t responding = 0;

  bool majority_responds() const { return 2 * responding > total; }
};

struct Survey {
  uint64_t cluster_id = 0;
  replica::MemberList list{};  // the newest
  std::vector<MemberReport> members{};
  std::string observer{};  // the member that has gathered it; empty: a command
  // Members of the same cluster that respond, but are not in the list.
  std::vector<replica::TimelineStatus> unlisted{};
  std::optional<Trial> write{};  // only `pintle status` tries one

  // There is a leader, so a recovery is out of the question.
  bool HasQuorum() const;
  // It has a quorum, and neither the trial nor the leader says that writes are stuck.
  bool Commits() const;
  VoterCount CountVoters(const MemberReport* except = nullptr) const;
  // The responding member that has applied the most; null: none responds.
  const MemberReport* Newest() const;
  // The responding member whose recovery loses the least; of equals, `preferred`. Null: none
  // responds.
  const MemberReport* BestSurvivor(const MemberReport* preferred = nullptr) const;
  uint64_t LagOf(const MemberReport& report) const;
  // For each timeline, the member that is furthest. Normally there is one.
  std::vector<replica::TimelineStatus> Timelines() const;
  // nullopt: no member has sent one.
  std::optional<absl::Duration> LastBackupAge() const;
  // Of the member that knows the newest restorable state. Null: none has an archive.
  const Details* BestArchive() const;
  // These return null if there is no such member.
  const MemberReport* Find(uint64_t id) const;
  const MemberReport* FindByUrls(const std::vector<std::string>& peer_urls) const;
  const MemberReport* FindByData(const storage::DataDirIdentity& identity) const;
};

}  // namespace pintle::server::health
