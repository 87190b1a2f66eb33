#include "tests/e2e/watch_load/writer.h"

#include <algorithm>

#include "base/check.h"

namespace pintle::tests {

template <typename Response>
void Writer::Call(const std::string& method, const google::protobuf::MessageLite& request,
                  std::function<void(const Response&)> then) {
  busy_ = true;
  channel_->Unary("/etcdserverpb." + method, request.SerializeAsString(), absl::Seconds(5),
                  [this, method, then = std::move(then)](const absl::StatusOr<std::string>& bytes) {
                    busy_ = false;
                    reconnect_ = !bytes.ok();
                    if (!bytes.ok()) return;
                    Response response;
                    PINTLE_CHECK(response.ParseFromString(*bytes), method);
                    ++run_.counts[method];
                    run_.acknowledged = std::max(run_.acknowledged, response.header().revision());
                    if (then) then(response);
                  });
}

void Writer::Tick() {
  if (busy_ || finished_) return;
  if (reconnect_ || run_.OneIn(200)) channel_ = run_.ConnectToAnyOf(run_.ports);
  if (run_.stopping) return Put(HotKey(), 0, [this] { finished_ = true; });
  if (run_.history.revision() > run_.compacted + 600) return Compact();
  if (run_.OneIn(40)) return LargeTxn();
  if (run_.OneIn(30)) return Put(kLargeKey, 0);
  if (run_.OneIn(2000)) return Delete("k/bulk/", "k/bulk0");  // thousands of events in a revision
  if (run_.OneIn(20)) return LeasedPut();
  if (run_.OneIn(10)) return Delete(HotKey(), "");
  Put(HotKey(), 0);
}

// An acknowledged put is checked like an event, which ties the reference watch to the writes.
void Writer::Put(const std::string& key, int64_t lease, const std::function<void()>& then) {
  etcdserverpb::PutRequest request;
  request.set_key(key);
  request.set_value(std::to_string(run_.random()));
  if (key == kLargeKey && run_.OneIn(4)) request.mutable_value()->resize(kLargeValueBytes, 'x');
  request.set_lease(lease);
  request.set_prev_kv(true);
  const uint64_t hash = std::hash<std::string>()(request.value());
  Call<etcdserverpb::PutResponse>("KV/Put", request, [=, this](const auto& response) {
    const int64_t revision = response.header().revision();
    const history::WatchEvent event{revision, key, response.prev_kv().version() + 1, hash,
                                    response.prev_kv().mod_revision()};
    run_.Check(run_.history.Observe({{key, ""}, revision - 1, revision, {event}}));
    if (then) then();
  });
}

void Writer::Delete(const std::string& key, const std::string& range_end) {
  etcdserverpb::DeleteRangeRequest request;
  request.set_key(key);
  request.set_range_end(range_end);
  Call<etcdserverpb::DeleteRangeResponse>("KV/DeleteRange", request);
}

void Writer::LargeTxn() {
  etcdserverpb::TxnRequest request;
  const std::string prefix = run_.OneIn(4) ? "k/1/" : "k/bulk/" + std::to_string(run_.Below(99));
  for (int i = 0; i < 128; ++i) {
    etcdserverpb::PutRequest& put = *request.add_success()->mutable_request_put();
    put.set_key(i == 0 ? HotKey() : prefix + "/" + std::to_string(i));
    put.set_value(std::to_string(run_.random()));
  }
  Call<etcdserverpb::TxnResponse>("KV/Txn", request);
}

// Half of the leases are revoked; the others expire.
void Writer::LeasedPut() {
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(2);
  Call<etcdserverpb::LeaseGrantResponse>("Lease/LeaseGrant", grant, [this](const auto& lease) {
    Put("k/1/lease" + std::to_string(run_.Below(1000)), lease.id(), [this, id = lease.id()] {
      etcdserverpb::LeaseRevokeRequest revoke;
      revoke.set_id(id);
      if (run_.OneIn(2)) Call<etcdserverpb::LeaseRevokeResponse>("Lease/LeaseRevoke", revoke);
    });
  });
}

// Never past the reference watch.
void Writer::Compact() {
  run_.compacted = run_.history.revision() - run_.Below(300);
  etcdserverpb::CompactionRequest request;
  request.set_revision(run_.compacted);
  Call<etcdserverpb::CompactionResponse>("KV/Compact", request);
}

}  // namespace pintle::tests
