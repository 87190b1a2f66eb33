// PeerDirectory: tells the transport whom to connect to, and keeps that list in a file outside the
// store, so that it survives a repair. It stops the member if the list says that it must.
//
// Thread: apply; exceptions are marked.
#pragma once

#include <atomic>
#include <memory>

#include "absl/status/status.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/thread_role.h"
#include "server/storage/peer_notes.h"

namespace pintle::server::replica {

class PeerDirectory final : public Cluster::Observer {
 public:
  struct Dependencies {
    const MemberOptions& options;
    MemberHost& host;
    PeerTransport& transport;
    storage::PeerNotes& notes;
    const kv::Store& store;
    Cluster& cluster;
    ApplyMailbox& apply_mailbox;
  };
  // Registers itself as the observer of `cluster`.
  PeerDirectory(const Dependencies& dependencies, bool founds_cluster);

  // Before the transport starts. Fails if the member was removed, or its version is too old.
  absl::Status Start(bool knows_voters);
  void MembersChanged() override;
  // The store is about to be emptied, and a peer must still be able to say "you were removed".
  void KeepListWithoutStore();

  // A member publishes its name through the log. A store that has the name therefore has everything
  // that was committed before the member joined.
  bool HasJoined() const;
  RestoreOrigin Origin() const;

  // Any thread.
  bool is_learner() const { return is_learner_; }
  // Any thread. Saves the list if that has not succeeded yet.
  void ScheduleSave();

 private:
  PeerSet Peers() const;
  void Save();
  void NoteOwnRole(const MemberList& list);

  const Dependencies deps_;
  const bool founds_cluster_;
  bool restored_from_backup_ ABSL_GUARDED_BY(kApplyThread) = false;
  // Stands in while the store has no member list.
  std::shared_ptr<const MemberList> fallback_ ABSL_GUARDED_BY(kApplyThread);
  std::atomic<bool> unsaved_ = true;
  std::atomic<bool> is_learner_ = false;
};

}  // namespace pintle::server::replica
