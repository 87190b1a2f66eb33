#include "server/kube/storage/store_txn.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "proto/etcd/rpc.pb.h"
#include "proto/pintle/state.pb.h"
#include "server/replica/author_field.h"

namespace pintle::server::kube {

void StoreTxn::Add(StoreTxn other) {
  std::move(other.guards.begin(), other.guards.end(), std::back_inserter(guards));
  std::move(other.puts.begin(), other.puts.end(), std::back_inserter(puts));
  std::move(other.deletes.begin(), other.deletes.end(), std::back_inserter(deletes));
}

std::string EncodeTxn(const StoreTxn& txn, std::string_view author) {
  etcdserverpb::TxnRequest request;
  for (const StoreTxn::Guard& guard : txn.guards) {
    etcdserverpb::Compare& compare = *request.add_compare();
    compare.set_target(etcdserverpb::Compare::MOD);
    compare.set_key(guard.key);
    compare.set_mod_revision(guard.mod_revision);
  }
  for (const StoreTxn::Put& put : txn.puts) {
    etcdserverpb::PutRequest& op = *request.add_success()->mutable_request_put();
    op.set_key(put.key);
    op.set_value(put.value);
    op.set_lease(put.lease.value());
  }
  for (const std::string& key : txn.deletes)
    request.add_success()->mutable_request_delete_range()->set_key(key);
  // The author comes first, where apply finds it without parsing the rest.
  pintlepb::RequestNotes notes;
  notes.set_author(std::string(author.substr(0, replica::kMaxAuthorBytes)));
  std::string out = notes.SerializeAsString();
  request.AppendToString(&out);
  return out;
}

std::string EncodeLeaseGrant(kv::LeaseId id, int64_t ttl_seconds) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_ttl(ttl_seconds);
  request.set_id(id.value());
  return request.SerializeAsString();
}

std::string EncodeCompaction(int64_t revision) {
  etcdserverpb::CompactionRequest request;
  request.set_revision(revision);
  return request.SerializeAsString();
}

}  // namespace pintle::server::kube
