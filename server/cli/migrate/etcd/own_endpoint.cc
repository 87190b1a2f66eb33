#include "server/cli/migrate/etcd/own_endpoint.h"

#include <algorithm>
#include <limits>

#include "absl/functional/function_ref.h"
#include "absl/random/random.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/convert/takeover/etcd_tail.h"

namespace pintle::server::cli {
namespace {

absl::Status CheckIds(Client& client, uint64_t cluster_id, uint64_t member_id) {
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus());
  const etcdserverpb::ResponseHeader& header = status.header();
  if (header.cluster_id() == cluster_id && header.member_id() == member_id) return absl::OkStatus();
  return absl::NotFoundError(
      absl::StrCat("another member responds: ", absl::Hex(header.member_id()), " of cluster ",
                   absl::Hex(header.cluster_id())));
}

absl::Status CheckWriteShows(Client& client, takeover::EtcdTail& tail) {
  PINTLE_ASSIGN_OR_RETURN(const int64_t lease, WriteThroughQuorum(client));
  bool shows = false;
  // etcd writes its commit index only with the next entry, such as this lease's revocation.
  for (const absl::Time deadline = base::MonotonicNow() + absl::Seconds(5);
       base::MonotonicNow() < deadline; absl::SleepFor(absl::Milliseconds(20))) {
    PINTLE_RETURN_IF_ERROR(tail.Read([&](raft::Index, std::string_view data) {
      shows = shows || takeover::LeaseGrantedIn(data) == lease;
    }));
    if (shows) return absl::OkStatus();
  }
  return absl::NotFoundError("another cluster with the same IDs responds");
}

absl::StatusOr<std::shared_ptr<Client>> FirstThatPasses(
    const Connector& connector, const std::vector<std::string>& urls,
    absl::FunctionRef<absl::Status(Client&)> check) {
  std::string errors;
  absl::StatusCode code = absl::StatusCode::kUnavailable;
  for (const std::string& url : urls) {
    absl::StatusOr<std::shared_ptr<Client>> client = connector.Connect(url);
    const absl::Status status = client.ok() ? check(**client) : client.status();
    if (status.ok()) return client;
    if (errors.empty() || code == absl::StatusCode::kNotFound) code = status.code();
    absl::StrAppend(&errors, errors.empty() ? "" : "; ", url, ": ", status.message());
  }
  return absl::Status(code, errors);
}

}  // namespace

std::vector<std::string> CandidateUrls(const Config& config, const std::string& given) {
  if (!given.empty()) return {given};
  std::vector<std::string> urls = config.advertise_client_urls;
  for (const Url& url : config.listen_client_urls) {
    const std::string text = url.host == "0.0.0.0" || url.host == "::"
                                 ? absl::StrCat(url.scheme, "://127.0.0.1:", url.port)
                                 : url.text;
    if (!url.local() && std::ranges::count(urls, text) == 0) urls.push_back(text);
  }
  return urls;
}

absl::StatusOr<std::shared_ptr<Client>> ConnectToEtcd(const Connector& connector,
                                                      const std::vector<std::string>& urls,
                                                      const takeover::Place& etcd, Proof proof) {
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(takeover::EtcdTail tail, takeover::EtcdTail::Open(*files, etcd));
  tail.SkipTo(tail.wal().hard_state().commit_index);
  return FirstThatPasses(connector, urls, [&](Client& client) {
    PINTLE_RETURN_IF_ERROR(CheckIds(client, tail.wal().cluster_id(), tail.wal().member_id()));
    return proof == Proof::kWrite ? CheckWriteShows(client, tail) : absl::OkStatus();
  });
}

absl::StatusOr<std::shared_ptr<Client>> ConnectToPintle(const Connector& connector,
                                                        const std::vector<std::string>& urls,
                                                        const std::string& data_dir) {
  const auto files = storage::MakePosixFileSystem();
  const auto identity =
      storage::IdentityIn(*files, storage::Locate(*files, {data_dir, ""}).own.data_dir);
  if (!identity.ok()) return absl::UnavailableError("the data directory holds no data of Pintle's");
  return FirstThatPasses(connector, urls, [&](Client& client) {
    PINTLE_RETURN_IF_ERROR(CheckIds(client, identity->cluster_id, identity->member_id));
    return client.IsPintle() ? absl::OkStatus() : absl::NotFoundError("etcd responds");
  });
}

absl::StatusOr<int64_t> WriteThroughQuorum(Client& client) {
  const int64_t id = absl::Uniform(absl::BitGen(), int64_t{1}, std::numeric_limits<int64_t>::max());
  PINTLE_RETURN_IF_ERROR(client.GrantLease(id, /*ttl_seconds=*/5));
  client.RevokeLease(id);
  return id;
}

}  // namespace pintle::server::cli
