#include "server/cli/client/live_keys.h"

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"

namespace pintle::server::cli {

kv::KeyRange PrefixRange(const std::string& prefix) {
  const std::string unbounded(1, '\0');
  std::string end = prefix;
  while (end.ends_with('\xff')) end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return {prefix.empty() ? unbounded : prefix, end.empty() ? unbounded : end};
}

absl::StatusOr<LiveState> ForEachLiveKey(Client& client, const kv::KeyRange& range,
                                         absl::FunctionRef<void(const kv::KeyValueView&)> visit) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(range.key.view()));
  request.set_range_end(std::string(range.end.view()));
  request.set_limit(1000);
  while (true) {
    const auto page =
        client.Call<etcdserverpb::RangeResponse>("KV/Range", request, absl::Minutes(1));
    if (absl::IsResourceExhausted(page.status()) && request.limit() > 1) {  // large values
      request.set_limit(request.limit() / 10);
      continue;
    }
    PINTLE_RETURN_IF_ERROR(page.status());
    if (request.revision() == 0) request.set_revision(page->header().revision());
    for (const auto& pair : page->kvs()) {
      visit({pair.key(), pair.value(), pair.create_revision(), pair.mod_revision(), pair.version(),
             kv::LeaseId(pair.lease())});
    }
    if (!page->more() || page->kvs().empty())
      return LiveState{page->header().cluster_id(), request.revision()};
    request.set_key(kv::KeyAfter(page->kvs().rbegin()->key()));
  }
}

}  // namespace pintle::server::cli
