// RequestIntake: where writes and linearizable reads enter the member. It checks a request,
// registers its callback in Proposals or the ReadGate, and passes it to the Driver.
//
// Threads: any; its only state is the request ID. Every callback is called exactly once.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "raft/entry.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposer.h"

namespace pintle::server::replica {

class Cluster;
class DiskSpace;
class Driver;
class Lifecycle;
class Proposals;
class ReadGate;
class SpaceControl;

class RequestIntake final : public Proposer {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    const Lifecycle& lifecycle;
    const Cluster& cluster;
    DiskSpace& disk_space;
    const SpaceControl& space_control;
    Proposals& proposals;
    ReadGate& reads;
    Driver& driver;
  };
  // `last_id` is random, so that an entry of an earlier run or of another member is never taken for
  // the outcome of a request of this one.
  RequestIntake(const Dependencies& dependencies, uint64_t last_id)
      : deps_(dependencies), request_timeout_(deps_.options.request_timeout()), last_id_(last_id) {}

  using ProposeDone = LocalMember::ProposeDone;
  void Propose(const kv::auth::Caller& caller, RequestKind kind, const std::string& body,
               ProposeDone done);
  void ProposeInternal(RequestKind kind, const std::string& body, ProposeDone done) override;
  // Fails unless this member leads.
  void ProposeMemberChange(MemberChange change, ProposeDone done);
  // For an entry that the leader appends itself, and that nothing waits for.
  raft::Payload NewPayload(RequestKind kind, std::string_view body);

  // Without `wait_for_apply`, it only confirms the leader, and the view may be older.
  void Read(bool wait_for_apply, LocalMember::ReadDone done);

  // Fails everything that waits; the member is stopping.
  void FailAll();

 private:
  void Submit(const kv::auth::Caller& caller, RequestKind kind, const std::string& body,
              ProposeDone done);
  bool Register(uint64_t id, size_t bytes, ProposeDone& done, raft::Payload repeatable);

  const Dependencies deps_;
  const absl::Duration request_timeout_;
  std::atomic<uint64_t> last_id_;
};

}  // namespace pintle::server::replica
