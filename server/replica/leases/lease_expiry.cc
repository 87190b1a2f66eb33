#include "server/replica/leases/lease_expiry.h"

#include <algorithm>
#include <vector>

#include "proto/etcd/rpc.pb.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/core/thread_role.h"

namespace pintle::server::replica {
namespace {

// Clients' requests share the log with these. Per background tick, so ten times as many a second.
constexpr size_t kMaxRevocationsPerTick = 100;
constexpr size_t kMaxCheckpointsPerTick = 1000;

}  // namespace

std::string EncodeLeaseCheckpoints(std::span<const kv::LeaseCheckpointRequest::Item> items) {
  etcdserverpb::LeaseCheckpointRequest request;
  for (const auto& item : items) {
    etcdserverpb::LeaseCheckpoint& out = *request.add_checkpoints();
    out.set_id(item.id.value());
    out.set_remaining_ttl(item.remaining_ttl_seconds);
    out.set_ttl(item.ttl_seconds);
  }
  return request.SerializeAsString();
}

void LeaseExpiry::Tick(Replica& replica) {
  kLoopThread.Check();
  raft::RawNode& node = replica.node();
  // Once this term's no-op is applied, so is everything that earlier leaders promised.
  if (node.soft_state().role != raft::Role::kLeader ||
      deps_.apply_progress.no_op_term() < node.term())
    return;
  const absl::Time now = deps_.clock.Now();
  const Lessor::Due due = deps_.lessor.TakeDue(now, kMaxRevocationsPerTick, kMaxCheckpointsPerTick);
  for (const kv::LeaseId id : due.expired) {
    deps_.counters.leases_expired.Add();
    etcdserverpb::LeaseRevokeRequest request;
    request.set_id(id.value());
    // If this is rejected or lost, the lessor returns the lease again.
    (void)node.Propose(
        deps_.proposer.NewPayload(RequestKind::kLeaseRevoke, request.SerializeAsString()));
  }
  if (due.checkpoints.empty()) return;
  const raft::ProposeResult result = node.Propose(deps_.proposer.NewPayload(
      RequestKind::kLeaseCheckpoint, EncodeLeaseCheckpoints(due.checkpoints)));
  if (result.outcome != raft::ProposeOutcome::kAppended)
    deps_.lessor.NotProposed(due.checkpoints, now);
}

bool LeaseExpiry::CheckpointAll(Replica& replica) {
  kLoopThread.Check();
  raft::RawNode& node = replica.node();
  if (deps_.apply_progress.no_op_term() < node.term()) return false;
  if (all_checkpointed_in_ == node.term()) return true;
  const auto all = deps_.lessor.TakeAllCheckpoints(deps_.clock.Now());
  for (std::span rest(all); !rest.empty();) {
    const auto batch = rest.first(std::min(rest.size(), kMaxCheckpointsPerTick));
    const raft::ProposeResult result = node.Propose(
        deps_.proposer.NewPayload(RequestKind::kLeaseCheckpoint, EncodeLeaseCheckpoints(batch)));
    if (result.outcome != raft::ProposeOutcome::kAppended) return false;
    rest = rest.subspan(batch.size());
  }
  all_checkpointed_in_ = node.term();
  return true;
}

void LeaseExpiry::Appended(std::span<const raft::Entry> entries) {
  kLoopThread.Check();
  for (const raft::Entry& entry : entries) {
    if (!IsProposalOf(RequestKind::kLeaseRevoke, entry.bytes())) continue;
    DecodedProposal proposal;
    if (entry.kind != raft::EntryKind::kNormal || !DecodeProposal(entry.bytes(), proposal))
      continue;
    etcdserverpb::LeaseRevokeRequest request;
    if (request.ParseFromArray(proposal.body.data(), static_cast<int>(proposal.body.size())))
      deps_.lessor.RevocationOnItsWay(kv::LeaseId(request.id()));
  }
}

}  // namespace pintle::server::replica
