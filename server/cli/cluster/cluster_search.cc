#include "server/cli/cluster/cluster_search.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "net/io/listen.h"
#include "net/tls/memory_file.h"
#include "server/cli/client/survey.h"
#include "server/cli/cluster/machine_files.h"
#include "server/cli/cluster/setup_rules.h"
#include "server/cli/host/data_files.h"
#include "server/process/config/keyring_config.h"
#include "server/process/logging/logging.h"
#include "server/replica/peers/founder_port.h"
#include "server/replica/peers/peer_join.h"
#include "server/replica/peers/token_gate.h"

namespace pintle::server::cli {
namespace {

replica::PeerAddress PeerAddressAt(const std::string& host) {
  return replica::PeerAddressesOf({PeerUrlOf(host)}).front();
}

// Tells whoever has the token that this machine has no data.
class WaitingPort {
 public:
  absl::Status Listen(const SetupRequest& request, const net::PreSharedKey& token) {
    QuietenLog();
    // The port needs a certificate. Nobody trusts this one, and it trusts nobody else.
    PINTLE_ASSIGN_OR_RETURN(const keyring::Secrets unused, keyring::MakeSecrets("", absl::Now()));
    pem_ = net::MemoryFile::Of(unused.etcd_authority.certificate + unused.etcd_authority.key);
    if (pem_ == nullptr) return absl::ResourceExhaustedError("cannot create a file in memory");
    replica::PeerOptions options{.tokens = std::make_shared<Gate>(token, request.hosts[0])};
    const std::string path = pem_->path();
    PINTLE_ASSIGN_OR_RETURN(
        options.tls,
        net::TlsPolicy::Create({.cert_file = path, .key_file = path, .trusted_ca_file = path},
                               [](auto, auto) {}));
    // The package's single member may still have the port on loopback.
    const bool is_own = request.check_address && net::IsAddressToListenOn(request.hosts[0]);
    options.listen = {PeerAddressAt(is_own ? request.hosts[0] : "0.0.0.0")};
    return port_.emplace(std::move(options)).Listen();
  }

 private:
  struct Gate final : replica::TokenGate {
    Gate(net::PreSharedKey key, std::string own) : token(std::move(key)), host(std::move(own)) {}
    std::optional<std::string> SecretOf(std::string_view id) override {
      return id == token.id ? std::optional(token.secret) : std::nullopt;
    }
    void Respond(const std::string& /*id*/, std::function<void(std::string)> send) override {
      send(keyring::ToText(keyring::JoinOffer{.waiting_at = host}));
    }
    const net::PreSharedKey token;
    const std::string host;
  };

  std::shared_ptr<net::MemoryFile> pem_;
  std::optional<replica::FounderPort> port_;
};

absl::StatusOr<keyring::JoinOffer> AskForOffer(const std::string& host, const std::string& token) {
  if (token.empty()) return absl::UnavailableError("no member responds to this machine's keyring");
  PINTLE_ASSIGN_OR_RETURN(const net::PreSharedKey key, keyring::ParseJoinToken(token));
  PINTLE_ASSIGN_OR_RETURN(const std::string text, replica::AskWithToken(PeerAddressAt(host), key));
  return keyring::ParseJoinOffer(text);
}

}  // namespace

std::vector<std::string> PeerUrlsOf(const std::vector<std::string>& hosts) {
  std::vector<std::string> urls;
  urls.reserve(hosts.size());
  for (const std::string& host : hosts) urls.push_back(PeerUrlOf(host));
  return urls;
}

absl::StatusOr<FoundCluster> SearchCluster(const Installation& machine, const SetupRequest& request,
                                           bool is_member) {
  PINTLE_ASSIGN_OR_RETURN(const Connector connector,
                          machine.keyring ? Connector::ForMember(machine, {}) : Connector());
  const std::vector<std::string> noted = NotedPeerUrls(machine.config);
  const bool is_own_cluster =
      is_member && (request.may_create ||
                    std::ranges::find_first_of(noted, PeerUrlsOf(request.others)) != noted.end());
  const bool has_data = is_member || HasDataOfCluster(machine.config);
  std::optional<WaitingPort> port;
  WaitingReason waiting;
  SearchRounds rounds(request.may_create);
  for (const absl::Time began = base::MonotonicNow();; absl::SleepFor(absl::Milliseconds(300))) {
    if (machine.keyring && TakeSurvey(connector, PeerUrlsOf(request.others), 0).ok())
      return FoundCluster{.exists = true};
    std::vector<MachineResponse> responses;
    for (const std::string& host : request.others) {
      absl::StatusOr<keyring::JoinOffer> offer = AskForOffer(host, request.token);
      if (offer.ok() && offer->waiting_at.empty()) return FoundCluster{true, *std::move(offer)};
      responses.push_back({host, offer.status(), offer.ok() ? offer->waiting_at : ""});
    }
    if (is_own_cluster) return FoundCluster();
    const absl::Time now = base::MonotonicNow();
    PINTLE_ASSIGN_OR_RETURN(const std::optional<std::string> reason,
                            rounds.Conclude(responses, now - began, now > request.deadline));
    if (!reason) return FoundCluster();
    waiting.Show(*reason);
    if (port || has_data || request.may_create || request.token.empty()) continue;
    PINTLE_ASSIGN_OR_RETURN(const net::PreSharedKey key, keyring::ParseJoinToken(request.token));
    if (const absl::Status listens = port.emplace().Listen(request, key); !listens.ok())
      PrintWarning(absl::StrCat("cannot tell the others that this machine has no data: ",
                                listens.message()));
  }
}

}  // namespace pintle::server::cli
