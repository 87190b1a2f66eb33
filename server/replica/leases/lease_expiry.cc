#include "server/replica/leases/lease_expiry.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kv/apply_cost.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/core/thread_role.h"

namespace pintle::server::replica {
namespace {

// Clients' requests share the log with these. Per background tick, so ten times as many a second.
constexpr size_t kMaxRevocationsPerTick = 100;
constexpr size_t kMaxCheckpointsPerTick = 1000;
// Every member has the memory for such a part (kv/mvcc/request_cost.h).
constexpr size_t kMaxKeysPerPart = 4000;
constexpr size_t kMaxKeyBytesPerPart = size_t{256} << 10;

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
  if (std::exchange(too_large_in_, node.term()) != node.term()) {
    too_large_.clear();
    last_part_ = {};
  }
  for (const kv::LeaseId id : due.expired) {
    if (!too_large_.contains(id) && !Revoke(node, id)) too_large_.insert(id);
  }
  if (!too_large_.empty() && deps_.apply_progress.applied_index() >= last_part_) DeletePart(node);
  if (due.checkpoints.empty()) return;
  const raft::ProposeResult result = node.Propose(deps_.proposer.NewPayload(
      RequestKind::kLeaseCheckpoint, EncodeLeaseCheckpoints(due.checkpoints)));
  if (result.outcome != raft::ProposeOutcome::kAppended)
    deps_.lessor.NotProposed(due.checkpoints, now);
}

bool LeaseExpiry::Revoke(raft::RawNode& node, kv::LeaseId id) {
  if (!deps_.cost_check.Fits(kv::LeaseRevokeRequest{.id = id})) return false;
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(id.value());
  // If this is rejected or lost, the lessor returns the lease again.
  (void)node.Propose(
      deps_.proposer.NewPayload(RequestKind::kLeaseRevoke, request.SerializeAsString()));
  return true;
}

void LeaseExpiry::DeletePart(raft::RawNode& node) {
  const kv::LeaseId id = *too_large_.begin();
  // A client may have revoked it meanwhile, and granted its ID again.
  const LocalMember::LeaseTime time = deps_.lessor.TimeToLive(id, deps_.clock.Now());
  if (time.ttl_seconds == 0) return;  // whole seconds do not show yet whether it has expired
  if (time.granted_ttl_seconds == 0 || time.ttl_seconds > 0 || Revoke(node, id)) {
    too_large_.erase(id);
    return;
  }
  etcdserverpb::TxnRequest part;
  for (const std::string& key :
       kv::FirstKeysOfLease(*deps_.store.view(), id, kMaxKeysPerPart, kMaxKeyBytesPerPart)) {
    // An earlier entry may yet take the key from the lease.
    etcdserverpb::TxnRequest& guarded = *part.add_success()->mutable_request_txn();
    etcdserverpb::Compare& compare = *guarded.add_compare();
    compare.set_key(key);
    compare.set_target(etcdserverpb::Compare::LEASE);
    compare.set_lease(id.value());
    guarded.add_success()->mutable_request_delete_range()->set_key(key);
  }
  (void)node.Propose(deps_.proposer.NewPayload(RequestKind::kTxn, part.SerializeAsString()));
  last_part_ = node.last_entry().index;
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
