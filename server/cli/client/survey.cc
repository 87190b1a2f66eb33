#include "server/cli/client/survey.h"

#include <google/protobuf/empty.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <future>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/bounded_json.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/host/data_files.h"
#include "server/etcd/etcd_face.h"
#include "server/health/gathering.h"
#include "server/health/trial_rules.h"
#include "server/replica/peers/peer_join.h"

namespace pintle::server::cli {
namespace {

// One attempt lasts a second, which a busy member can miss.
constexpr int kPeerAttempts = 3;

using health::PeerResponse;
using health::PeerResponses;

absl::StatusOr<std::shared_ptr<Client>> ConnectToPeer(const Connector& connector,
                                                      const std::string& url) {
  replica::PeerAddress address;
  if (connector.peer_tls() == nullptr || !replica::ParsePeerUrl(url, address))
    return absl::InvalidArgumentError("invalid peer URL");
  return std::make_shared<Client>(net::EndpointOf(address, connector.peer_tls()));
}

PeerResponse AskPeer(const Connector& connector, const std::string& url) {
  replica::PeerAddress address;
  if (!replica::ParsePeerUrl(url, address)) return {absl::InvalidArgumentError("invalid peer URL")};
  PeerResponse response;
  for (int attempt = 0; attempt < kPeerAttempts; ++attempt) {
    response.listing = replica::AskMember(address, connector.peer_tls().get(),
                                          [](absl::Duration) { return true; });
    // A member has no list while it joins, or rebuilds its store.
    if (!response.listing.ok() && !absl::IsNotFound(response.listing.status())) continue;
    absl::StatusOr<health::MemberFacts> facts = FetchFacts(connector, url);
    response.facts_error = std::string(facts.status().message());
    if (facts.ok()) response.facts = *std::move(facts);
    break;
  }
  if (absl::IsFailedPrecondition(response.listing.status()))
    return {absl::UnavailableError("etcd listens there")};
  return response;
}

PeerResponse AskClientPort(const Connector& connector, const std::string& url) {
  return health::ResponseOfClientPort(FetchFacts(connector, url));
}

absl::StatusOr<std::string> FetchFactsText(Client& client, bool is_peer_port) {
  constexpr absl::Duration kTimeout = absl::Seconds(3);
  if (is_peer_port) {
    PINTLE_ASSIGN_OR_RETURN(const net::HttpClientResponse response,
                            client.Send({.target = std::string(health::kFactsPath)}, kTimeout));
    return response.status == 200 ? response.body : "";
  }
  const auto text = client.Call<google::protobuf::StringValue>(etcd::kFactsMethod,
                                                               google::protobuf::Empty(), kTimeout);
  if (absl::IsUnimplemented(text.status()))
    return absl::UnimplementedError("it is etcd, or an older release of Pintle");
  return text.ok() ? absl::StatusOr<std::string>(text->value()) : text.status();
}

void AskPeers(const Connector& connector, const std::vector<std::string>& urls,
              PeerResponses& responses) {
  std::map<std::string, std::future<PeerResponse>> asked;
  for (const std::string& url : urls) {
    if (responses.contains(url) || asked.contains(url)) continue;
    asked[url] = std::async(std::launch::async, connector.peer_tls() ? AskPeer : AskClientPort,
                            std::cref(connector), url);
  }
  for (auto& [url, response] : asked) responses[url] = response.get();
}

}  // namespace

absl::StatusOr<health::MemberFacts> FetchFacts(const Connector& connector,
                                               const std::string& peer_url) {
  const bool is_peer_port = connector.peer_tls() != nullptr;
  PINTLE_ASSIGN_OR_RETURN(const auto client, is_peer_port ? ConnectToPeer(connector, peer_url)
                                                          : connector.Connect(peer_url));
  // The first request makes the member measure what needs its disk.
  constexpr int kMaxRequests = 20;
  for (int request = 1;; ++request) {
    PINTLE_ASSIGN_OR_RETURN(const std::string text, FetchFactsText(*client, is_peer_port));
    std::optional<health::MemberFacts> facts = health::ParseFacts(text);
    if (!facts) return absl::UnavailableError("unexpected response");
    if (!facts->details || facts->details->is_measured || request == kMaxRequests)
      return *std::move(facts);
    absl::SleepFor(absl::Milliseconds(5 * request));
  }
}

const MemberReport* FindByName(const Survey& survey, const std::string& name,
                               const Config& config) {
  for (const MemberReport& report : survey.members) {
    if (report.member.name == name || absl::StrCat(absl::Hex(report.member.id)) == name)
      return &report;
  }
  const auto listed = std::ranges::find(config.initial_cluster, name, &InitialMember::name);
  if (listed == config.initial_cluster.end()) return nullptr;
  const MemberReport* found = survey.FindByUrls(listed->peer_urls);
  return found != nullptr && found->member.name.empty() ? found : nullptr;
}

absl::StatusOr<Survey> TakeSurvey(const Connector& connector,
                                  const std::vector<std::string>& peer_urls, uint64_t cluster_id) {
  return health::GatherSurvey(std::bind_front(AskPeers, std::cref(connector)), peer_urls,
                              cluster_id);
}

absl::StatusOr<Survey> SurveyOwnCluster(const Installation& installation,
                                        const Connector& connector) {
  const Config& config = installation.config;
  std::vector<std::string> urls = NotedPeerUrls(config);
  urls.insert(urls.end(), config.join_peer_urls.begin(), config.join_peer_urls.end());
  for (const InitialMember& member : config.initial_cluster)
    urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
  const std::optional<storage::DataDirIdentity> identity = IdentityOf(config);
  const std::vector<std::string>& own = config.initial_advertise_peer_urls;  // it may have moved
  if (identity) urls.insert(urls.end(), own.begin(), own.end());
  return TakeSurvey(connector, urls, identity ? identity->cluster_id : 0);
}

absl::StatusOr<Survey> SurveyAsClient(const Connector& connector,
                                      const std::vector<std::string>& endpoints) {
  absl::StatusOr<Survey> survey =
      health::GatherSurveyAsClient(std::bind_front(AskPeers, std::cref(connector)), endpoints);
  if (!survey.ok()) {
    return base::WithAdvice(
        survey.status(),
        "Check the endpoints, and --cacert, --cert and --key. With etcd authentication, the user "
        "needs the role root, and a password needs a quorum.");
  }
  return survey;
}

absl::Status RetryTrial(absl::FunctionRef<absl::Status(absl::Duration)> attempt) {
  const absl::Time deadline = base::MonotonicNow() + health::kTrialTimeout;
  while (true) {
    absl::Status status = attempt(deadline - base::MonotonicNow());
    if (!health::ShouldRetry(status, deadline - base::MonotonicNow())) return status;
    absl::SleepFor(health::kTrialPause);
  }
}

absl::Status SendTrialWrite(Client& client, absl::Duration timeout) {
  const auto request = health::OfEmptyRange<etcdserverpb::DeleteRangeRequest>();
  return client.Call<etcdserverpb::DeleteRangeResponse>("KV/DeleteRange", request, timeout)
      .status();
}

absl::Status AskForTrialWrite(const Connector& connector, const std::string& peer_url) {
  PINTLE_ASSIGN_OR_RETURN(const auto client, ConnectToPeer(connector, peer_url));
  std::optional<uint64_t> earlier;  // a write that began before the question proves nothing
  const absl::Time deadline = base::MonotonicNow() + health::kTrialTimeout;
  for (; base::MonotonicNow() < deadline; absl::SleepFor(health::kTrialPause)) {
    PINTLE_ASSIGN_OR_RETURN(
        const net::HttpClientResponse response,
        client->Send({.target = std::string(health::kTrialWritePath)}, health::kTrialTimeout));
    nlohmann::json state = base::ParseJson(response.body);
    if (!state.is_object() || !state["begun"].is_number_integer() ||
        !state["committed"].is_number_integer())
      return absl::UnimplementedError("the member's release cannot try a write");
    if (!earlier) earlier = state["begun"].get<uint64_t>();
    if (state["committed"].get<uint64_t>() > *earlier) return absl::OkStatus();
  }
  return absl::DeadlineExceededError("timed out");
}

}  // namespace pintle::server::cli
