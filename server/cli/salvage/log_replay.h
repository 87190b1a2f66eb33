// LogReplay: applies WAL entries to a store that lacks records, and notes each write whose outcome
// may differ from the one that the member had. A member would wait for the records instead.
//
// A transaction that compares a lost value is skipped. Every other entry is applied to what is
// known. Changes of the membership are left out, since a restore replaces it. One thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "kv/store.h"
#include "raft/entry.h"
#include "server/cli/salvage/losses.h"
#include "server/replica/cluster/cluster.h"

namespace pintle::server::cli {

class LogReplay final : private replica::Cluster::Observer {
 public:
  // `placeholder` stands for every lost value. Versions below `outdated_before` may have been
  // replaced in `losses.spans`.
  LogReplay(kv::Store& store, uint64_t cluster_id, std::string_view placeholder,
            int64_t outdated_before, Losses& losses);

  absl::Status Apply(const raft::Entry& entry);
  // The member's revision may have been higher than the store's by this much.
  int64_t doubtful_entries() const { return doubtful_entries_; }
  // Later writes may have other revisions than they had on the member.
  int64_t exact_through() const { return exact_through_; }

 private:
  // Ascending.
  enum class Doubt : uint8_t { kNone, kUncertainKey, kLostValue };

  void MembersChanged() override {}
  void ApplyCommand(const kv::auth::Caller& caller, const kv::Command& command);
  Doubt DoubtAbout(const kv::Compare& compare) const;
  Doubt DoubtAbout(const kv::PutRequest& put) const;
  Doubt DoubtAbout(const kv::TxnRequest& txn) const;
  void NoteWrites(const kv::TxnRequest& txn);
  void NoteWrite(std::string_view key);
  std::vector<kv::EncodedKeyValue> Read(const kv::KeyRange& range) const;
  bool KnowsAllKeys() const { return losses_.spans.empty() && losses_.undecided.empty(); }

  kv::Store& store_;
  replica::Cluster cluster_;
  const std::string placeholder_;
  const int64_t outdated_before_;
  const int64_t stored_revision_;
  Losses& losses_;
  uint64_t index_ = 0;
  int64_t doubtful_entries_ = 0;
  int64_t exact_through_ = INT64_MAX;
  mutable absl::Status failure_;  // of a read
};

}  // namespace pintle::server::cli
