#include "server/kube/storage/store_txn.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/byte_codec.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/author.h"

namespace pintle::server::kube {
namespace {

// One of TxnRequest.success. A message object would copy the value once more.
void AppendPutOperation(const StoreTxn::Put& put, std::string& out) {
  using Fields = base::WireFields;
  using Put = etcdserverpb::PutRequest;
  Fields key, value, lease, operation, success;
  key.Length(Put::kKeyFieldNumber, put.key.size());
  value.Length(Put::kValueFieldNumber, put.value.size());
  lease.Integer(Put::kLeaseFieldNumber, static_cast<uint64_t>(put.lease.value()));
  const size_t size = key.bytes().size() + put.key.size() + value.bytes().size() +
                      put.value.size() + lease.bytes().size();
  operation.Message(etcdserverpb::RequestOp::kRequestPutFieldNumber, size);
  success.Message(etcdserverpb::TxnRequest::kSuccessFieldNumber, operation.bytes().size() + size);
  out.reserve(out.size() + success.bytes().size() + operation.bytes().size() + size);
  out.append(success.bytes()).append(operation.bytes()).append(key.bytes()).append(put.key);
  out.append(value.bytes()).append(put.value).append(lease.bytes());
}

}  // namespace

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
  // The author comes first, where apply finds it without parsing the rest.
  std::string out = author.empty() ? "" : replica::WithAuthorNote(author, {});
  request.AppendToString(&out);
  for (const StoreTxn::Put& put : txn.puts) AppendPutOperation(put, out);
  etcdserverpb::TxnRequest deletions;
  for (const std::string& key : txn.deletes)
    deletions.add_success()->mutable_request_delete_range()->set_key(key);
  deletions.AppendToString(&out);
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
