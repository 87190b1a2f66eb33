#include "server/convert/takeover/standby_proofs.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <future>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/hash/kv_hash.h"
#include "net/tls/blocking_handshake.h"
#include "server/replica/peers/peer_join.h"

namespace pintle::server::takeover {
namespace {

absl::Status ReachPeer(const replica::ClusterMember& peer, net::TlsPolicy* tls) {
  constexpr int kAttempts = 3;
  absl::Status status = absl::UnavailableError("it has no valid peer URL");
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    for (const replica::PeerAddress& address : replica::PeerAddressesOf(peer.peer_urls)) {
      status = replica::AskMember(address, tls, [](absl::Duration) { return true; }).status();
      const bool is_etcd = absl::IsFailedPrecondition(status);
      if (status.ok() || is_etcd) return absl::OkStatus();
    }
  }
  return absl::UnavailableError(absl::StrCat("Pintle cannot connect to its peer ", peer.name,
                                             " at ", peer.peer_urls.front(), ": ",
                                             status.message()));
}

// The allowed names may be those of the other members only; their etcd has checked this member's.
absl::Status ShakeHandsWithSelf(net::TlsOptions options, const std::string& host) {
  options.allowed_common_names.clear();
  options.allowed_hostnames.clear();
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<net::TlsPolicy> policy,
                          net::TlsPolicy::Create(std::move(options), [](auto, auto) {}));
  net::TlsPolicy& tls = *policy;
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return absl::ErrnoToStatus(errno, "socketpair");
  const storage::Descriptor server(ends[0]), client(ends[1]);
  auto dialed =
      std::async(std::launch::async, net::BlockingHandshake, tls.NewClient(host), client.get());
  const absl::Status accepted =
      net::BlockingHandshake(tls.NewServer(net::kNoAddress), server.get());
  absl::Status status = dialed.get();
  status.Update(accepted);
  if (status.ok()) return status;
  return absl::UnavailableError(absl::StrCat(
      "Pintle's members would reject this member's peer certificate: ", status.message()));
}

}  // namespace

absl::StatusOr<nlohmann::json> HashAsEtcd(const replica::LocalMember& member, int64_t revision,
                                          const std::vector<int64_t>& empty_records) {
  const std::shared_ptr<const kv::ReadView> view = member.view();
  if (revision > view->revision()) return kv::ErrFutureRevision();
  if (revision < view->compact_revision()) return kv::ErrCompacted();
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::KvHash> hash,
                          view->StartKvHash({view->compact_revision(), revision}));
  hash->AddEmptyRecords(empty_records);
  while (!hash->done()) PINTLE_RETURN_IF_ERROR(hash->Step(size_t{4} << 20));
  return nlohmann::json{{"hash", hash->hash()}, {"compact_revision", view->compact_revision()}};
}

absl::Status ProvePeerConnections(const replica::LocalMember& member, const StandbyTls& tls) {
  for (const replica::ClusterMember& each : member.members()) {
    if (each.id != member.identity().member_id) {
      PINTLE_RETURN_IF_ERROR(ReachPeer(each, tls.peers.get()));
      continue;
    }
    if (member.members().size() == 1) break;
    for (const replica::PeerAddress& own : replica::PeerAddressesOf(each.peer_urls)) {
      if (own.tls) PINTLE_RETURN_IF_ERROR(ShakeHandsWithSelf(tls.peers->options(), own.tls_name()));
    }
  }
  return absl::OkStatus();
}

absl::Status ProveClientConnection(const storage::Descriptor& socket, const StandbyTls& tls) {
  if (tls.clients == nullptr) return absl::UnavailableError("it has no certificate");
  return net::BlockingHandshake(tls.clients->NewServer(net::kNoAddress), socket.get());
}

std::string NetworkOf(const std::string& process) {
  std::error_code ignored;
  return std::filesystem::read_symlink(absl::StrCat("/proc/", process, "/ns/net"), ignored);
}

}  // namespace pintle::server::takeover
