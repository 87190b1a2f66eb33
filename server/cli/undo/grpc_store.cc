#include "server/cli/undo/grpc_store.h"

#include <string>

#include "base/status_macros.h"
#include "object/text.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/client/live_keys.h"

namespace pintle::server::cli {
namespace {

void AddConditionalWrite(const undo::ConditionalWrite& write, etcdserverpb::TxnRequest& txn) {
  etcdserverpb::Compare& unchanged = *txn.add_compare();
  unchanged.set_key(std::string(write.key));
  unchanged.set_target(etcdserverpb::Compare::MOD);
  unchanged.set_mod_revision(write.mod_revision);
  if (!write.value)
    return txn.add_success()->mutable_request_delete_range()->set_key(unchanged.key());
  etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(unchanged.key());
  put.set_value(std::string(*write.value));
  put.set_lease(write.lease.value());
}

// Each write is a transaction of its own inside it, so one whose key has changed fails alone.
etcdserverpb::TxnRequest BatchOfWrites(std::span<const undo::ConditionalWrite> writes,
                                       size_t max_writes) {
  constexpr size_t kMaxBatchBytes = size_t{256} << 10;
  etcdserverpb::TxnRequest batch;
  size_t bytes = 0;
  for (size_t i = 0; i < writes.size() && i < max_writes; ++i) {
    bytes += 2 * writes[i].key.size() + writes[i].value.value_or("").size();
    if (i > 0 && bytes > kMaxBatchBytes) break;
    AddConditionalWrite(writes[i], *batch.add_success()->mutable_request_txn());
  }
  return batch;
}

}  // namespace

absl::StatusOr<undo::LiveStore::Header> GrpcStore::ReadHeader() {
  // It reads no key, because the user may be allowed only a few.
  PINTLE_ASSIGN_OR_RETURN(const auto now, client_.Call<etcdserverpb::TxnResponse>(
                                              "KV/Txn", etcdserverpb::TxnRequest()));
  return Header{now.header().cluster_id(), now.header().revision()};
}

absl::Status GrpcStore::ForEachKey(std::string_view first, std::string_view last,
                                   absl::FunctionRef<void(const kv::KeyValueView&)> visit) {
  const kv::KeyRange range{std::string(first), first == last ? "" : kv::KeyAfter(last)};
  return ForEachLiveKey(client_, range, visit).status();
}

absl::StatusOr<bool> GrpcStore::IsLeaseAlive(kv::LeaseId lease) {
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(lease.value());
  PINTLE_ASSIGN_OR_RETURN(const auto response, client_.Call<etcdserverpb::LeaseTimeToLiveResponse>(
                                                   "Lease/LeaseTimeToLive", request));
  return response.ttl() > 0;
}

absl::StatusOr<std::vector<bool>> GrpcStore::Write(std::span<const undo::ConditionalWrite> writes) {
  while (true) {
    const etcdserverpb::TxnRequest batch = BatchOfWrites(writes, max_writes_);
    const auto response =
        client_.Call<etcdserverpb::TxnResponse>("KV/Txn", batch, absl::Seconds(30));
    if (max_writes_ > 1 &&
        Contains(std::string(response.status().message()), "too many operations")) {
      max_writes_ /= 2;
      continue;
    }
    PINTLE_RETURN_IF_ERROR(response.status());
    if (response->responses_size() != batch.success_size())
      return absl::DataLossError("invalid response to KV/Txn");
    std::vector<bool> happened;
    for (const etcdserverpb::ResponseOp& each : response->responses()) {
      happened.push_back(each.response_txn().succeeded());
      has_written_ |= happened.back();
    }
    return happened;
  }
}

}  // namespace pintle::server::cli
