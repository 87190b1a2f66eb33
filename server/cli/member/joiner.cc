#include "server/cli/member/joiner.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/address.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/command/context.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/local_address.h"
#include "server/cli/host/settings_files.h"
#include "server/process/keyring/member_addresses.h"
#include "server/replica/peers/peer_address.h"

namespace pintle::server::cli {
namespace {

bool IsOnThisMachine(const std::vector<std::string>& urls) {
  return std::ranges::any_of(replica::PeerAddressesOf(urls), [](const replica::PeerAddress& each) {
    return each.local || IsLocalAddress(each.host);
  });
}

absl::Status CheckAddressIsLocal(const NewMember& self) {
  if (IsOnThisMachine(self.urls())) return absl::OkStatus();
  return Obstacle(absl::StrCat(self.urls().front(), " is not an address of this machine"),
                  "Run this command on the new member's machine, with its NAME=ADDRESS. Behind "
                  "NAT, add --skip-address-check.");
}

bool IsMachineLocalUrl(const std::string& url) {
  replica::PeerAddress address;
  return replica::ParsePeerUrl(url, address) && (address.local || IsMachineLocal(address.host));
}

absl::Status Become(const Installation& installation, const std::string& name,
                    const std::vector<std::string>& hosts, NewMember& self) {
  if (!installation.keyring) {
    return Obstacle("NAME=ADDRESS needs a keyring, and the configuration names none",
                    "Use `pintle cluster join`. In a cluster without keyrings, configure the "
                    "new member's name, URLs and initial-cluster, and omit NAME=ADDRESS.");
  }
  PINTLE_RETURN_IF_ERROR(keyring::CheckMembers({{name, hosts}}));
  const uint64_t replaces = self.record.replaces;
  self.record =
      RecordOf(installation, name, keyring::WithSharedHosts(hosts, installation.keyring->members));
  self.record.replaces = replaces;
  PINTLE_ASSIGN_OR_RETURN(self.config, ConfigWith(installation, self.record));
  return absl::OkStatus();
}

absl::StatusOr<Survey> SurveyThrough(const Connector& connector,
                                     const std::vector<std::string>& client_urls) {
  absl::Status error = absl::UnavailableError("no endpoint is known");
  for (const std::string& url : client_urls) {
    const absl::StatusOr<std::shared_ptr<Client>> client = connector.Connect(url);
    const auto list = client.ok() ? (*client)->ListMembers() : client.status();
    error = absl::UnavailableError(absl::StrCat(url, ": ", list.status().message()));
    if (!list.ok()) continue;
    std::vector<std::string> urls;
    for (const auto& member : list->members())
      urls.insert(urls.end(), member.peerurls().begin(), member.peerurls().end());
    return TakeSurvey(connector, urls, list->header().cluster_id());
  }
  return error;
}

// What may lead to the cluster once all members that this machine has heard of are gone.
std::vector<std::string> OtherClientUrls(const Installation& installation) {
  std::vector<std::string> urls =
      absl::StrSplit(VariableOrEmpty("ETCDCTL_ENDPOINTS"), ',', absl::SkipEmpty());
  for (const std::string& host :
       keyring::WithSharedHosts(installation.config.tls_san, installation.keyring->members))
    urls.push_back("https://" + base::JoinHostPort(host, 2379));
  return urls;
}

absl::StatusOr<Survey> FindCluster(const Installation& installation, const Connector& connector,
                                   const JoinRequest& request,
                                   const std::vector<std::string>& own) {
  if (!request.client_urls.empty()) return SurveyThrough(connector, request.client_urls);
  if (!request.peer_urls.empty()) return TakeSurvey(connector, request.peer_urls, 0);
  std::vector<std::string> others = OtherPeerUrls(installation.config, own);
  if (installation.keyring) {
    // Only the keyring's CA keeps the peers of unrelated data out.
    for (const std::string& url : NotedPeerUrls(installation.config)) {
      if (url.starts_with("https:") && std::ranges::count(own, url) == 0) others.push_back(url);
    }
  }
  absl::StatusOr<Survey> survey =
      others.empty() ? Obstacle("the configuration lists no other member",
                                "Name one with --endpoint, or list the members in initial-cluster.")
                     : TakeSurvey(connector, others, 0);
  if (survey.ok() || !installation.keyring) return survey;
  absl::StatusOr<Survey> further = SurveyThrough(connector, OtherClientUrls(installation));
  return further.ok() ? further : survey;
}

// The join record is lost with the disk, but the cluster still lists the machine's address.
absl::Status BecomeListedMember(const Installation& installation, NewMember& self) {
  for (const MemberReport& report : self.survey.members) {
    const replica::ClusterMember& member = report.member;
    if (member.name.empty() || !IsOnThisMachine(member.peer_urls)) continue;
    return Become(installation, member.name,
                  {replica::PeerAddressesOf(member.peer_urls).front().host}, self);
  }
  if (!installation.keyring->is_shared()) return absl::OkStatus();
  return Obstacle("the cluster has no member at an address of this machine",
                  "Add this machine's NAME=ADDRESS to the command.");
}

}  // namespace

std::vector<std::string> OtherPeerUrls(const Config& config, const std::vector<std::string>& own) {
  std::vector<std::string> urls = config.join_peer_urls;
  for (const InitialMember& member : config.initial_cluster) {
    const bool is_own = std::ranges::is_permutation(member.peer_urls, own) ||
                        (!config.is_listed && member.name == config.name);
    if (!is_own) urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
  }
  return urls;
}

absl::StatusOr<Config> ConfigWith(const Installation& installation, const JoinRecord& record) {
  Config config = installation.config;
  ApplyJoinRecord(config, record);
  std::vector<std::string> urls = config.initial_advertise_peer_urls;
  urls.insert(urls.end(), config.advertise_client_urls.begin(), config.advertise_client_urls.end());
  const auto fits = [&](const replica::PeerAddress& each) {
    return std::ranges::count(record.hosts, each.host) > 0;
  };
  if (config.name == record.name && std::ranges::all_of(replica::PeerAddressesOf(urls), fits))
    return config;
  return Obstacle(
      absl::StrCat("the configuration sets the name ", config.name, " and the URLs ",
                   absl::StrJoin(urls, ",")),
      "Remove the name and the advertised URLs from it, or change them to this machine's.");
}

absl::StatusOr<NewMember> DescribeNewMember(const Installation& installation,
                                            const Connector& connector,
                                            const JoinRequest& request) {
  const Config& config = installation.config;
  PINTLE_ASSIGN_OR_RETURN(const std::optional<JoinRecord> earlier, ReadJoinRecord(config));
  NewMember self{config, earlier.value_or(JoinRecord())};
  PINTLE_RETURN_IF_ERROR(request.name.empty()
                             ? CheckInitialCluster(config)
                             : Become(installation, request.name, request.hosts, self));
  const bool is_unknown = installation.keyring && config.implied.peers &&
                          self.record.hosts.empty() &&
                          (installation.keyring->is_shared() ||
                           (request.check_address && !IsOnThisMachine(self.urls())));
  if (request.check_address && !is_unknown) PINTLE_RETURN_IF_ERROR(CheckAddressIsLocal(self));
  const std::vector<std::string> own = is_unknown ? std::vector<std::string>() : self.urls();
  PINTLE_ASSIGN_OR_RETURN(self.survey, FindCluster(installation, connector, request, own));
  if (is_unknown) PINTLE_RETURN_IF_ERROR(BecomeListedMember(installation, self));
  if (request.check_address && is_unknown) PINTLE_RETURN_IF_ERROR(CheckAddressIsLocal(self));

  std::vector<std::string>& others = self.record.peer_urls;
  others.clear();
  for (const MemberReport& report : self.survey.members) {
    const std::vector<std::string>& urls = report.member.peer_urls;
    if (std::ranges::is_permutation(urls, self.urls()) || urls.empty()) continue;
    others.push_back(report.url.empty() ? urls.front() : report.url);
  }
  if (!others.empty() && std::ranges::all_of(self.urls(), IsMachineLocalUrl) &&
      std::ranges::none_of(others, IsMachineLocalUrl))
    return Obstacle("the other members cannot reach " + self.urls().front(),
                    "Use this machine's network address.");
  return self;
}

}  // namespace pintle::server::cli
