#include "server/cli/client/survey.h"

#include <algorithm>
#include <future>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/cli/core/plan.h"
#include "server/cli/host/data_files.h"
#include "server/replica/peers/peer_join.h"

namespace pintle::server::cli {
namespace {

// One attempt lasts a second, which a busy member can miss.
constexpr int kPeerAttempts = 3;

// What listens at one peer URL.
struct PeerResponse {
  absl::StatusOr<replica::JoinFacts> listing;
  std::optional<health::MemberFacts> facts{};

  // Null: it does not say who it is, as release 1.0.0.
  const replica::Standing* standing() const {
    return facts && facts->details ? &facts->details->standing : nullptr;
  }
  // 0: no member listens there.
  uint64_t cluster_id() const {
    if (listing.ok()) return listing->cluster_id;
    return standing() == nullptr ? 0 : standing()->cluster_id;
  }
  std::string WhyNotOf(uint64_t cluster) const {
    if (cluster != 0 && cluster_id() != 0 && cluster_id() != cluster)
      return "a member of another cluster listens there";
    if (listing.ok()) return "another member listens there";
    if (facts && facts->details && facts->details->is_repairing)
      return "it is rebuilding its store";
    return std::string(listing.status().message());
  }
};
using PeerResponses = std::map<std::string, PeerResponse>;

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
    if (facts.ok() && facts->details) response.facts = *std::move(facts);
    break;
  }
  if (absl::IsFailedPrecondition(response.listing.status()))
    return {absl::UnavailableError("etcd listens there")};
  return response;
}

void AskPeers(const Connector& connector, const std::vector<std::string>& urls,
              PeerResponses& responses) {
  std::map<std::string, std::future<PeerResponse>> asked;
  for (const std::string& url : urls) {
    if (responses.contains(url) || asked.contains(url)) continue;
    asked[url] = std::async(std::launch::async, AskPeer, std::cref(connector), url);
  }
  for (auto& [url, response] : asked) responses[url] = response.get();
}

const replica::JoinFacts* NewestFacts(const PeerResponses& responses, uint64_t cluster_id) {
  const replica::JoinFacts* newest = nullptr;
  for (const auto& [url, response] : responses) {
    const absl::StatusOr<replica::JoinFacts>& facts = response.listing;
    if (!facts.ok() || (cluster_id != 0 && facts->cluster_id != cluster_id)) continue;
    if (newest == nullptr || facts->applied > newest->applied) newest = &*facts;
  }
  return newest;
}

absl::Status NoResponse(const PeerResponses& responses, uint64_t cluster_id) {
  std::string text = "no member responds";
  for (const auto& [url, response] : responses)
    absl::StrAppend(&text, "\n  ", url, ": ", response.WhyNotOf(cluster_id));
  return base::WithAdvice(absl::UnavailableError(text),
                          "Start the members. If they run, check the addresses, and that this "
                          "machine has their keyring or certificates.");
}

absl::StatusOr<health::MemberFacts> FetchMetrics(const Connector& connector,
                                                 const std::string& url) {
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> client, connector.Connect(url));
  PINTLE_ASSIGN_OR_RETURN(const net::HttpClientResponse response,
                          client->Send({.target = "/metrics"}));
  if (response.status != 200)
    return absl::UnavailableError(absl::StrCat("HTTP status ", response.status));
  return health::ParseMetrics(response.body);
}

// A member is known by its ID and its data. Only one that does not tell them is known by its URL.
bool IsResponseOf(const MemberReport& report, const PeerResponse& response, bool at_listed_url) {
  const replica::Standing* standing = response.standing();
  if (standing == nullptr) return at_listed_url;
  if (standing->member.id != report.member.id) return false;
  if (standing->member.data_dir == report.member.data_dir) return true;
  // A restore keeps the ID, but makes a new data directory.
  return at_listed_url && (!report.has_started() || response.listing.ok());
}

// Empty: it responds nowhere. A listed URL comes first, so that a copy does not stand in for it.
std::string UrlOfMember(const MemberReport& report, uint64_t cluster_id,
                        const PeerResponses& responses) {
  std::string elsewhere;
  for (const auto& [url, response] : responses) {
    const bool is_listed = std::ranges::count(report.member.peer_urls, url) > 0;
    if (response.cluster_id() != cluster_id || !IsResponseOf(report, response, is_listed)) continue;
    if (is_listed) return url;
    elsewhere = url;
  }
  return elsewhere;
}

MemberReport ReportOn(const Connector& connector, const replica::ClusterMember& member,
                      uint64_t cluster_id, const PeerResponses& responses) {
  MemberReport report{.member = member};
  report.url = UrlOfMember(report, cluster_id, responses);
  if (report.url.empty()) {
    for (const std::string& url : member.peer_urls) {
      const PeerResponse& other = responses.at(url);
      report.error = absl::StrCat(url, ": ", other.WhyNotOf(cluster_id));
      if (other.cluster_id() != 0 && other.cluster_id() != cluster_id) report.is_displaced = true;
    }
    return report;
  }
  const PeerResponse& response = responses.at(report.url);
  report.responds = true;
  report.applied = response.listing.ok() ? response.listing->applied.value() : 0;
  report.facts = response.facts;
  if (report.facts) return report;
  report.error = "it has not published a client URL yet";
  for (const std::string& url : member.client_urls) {
    absl::StatusOr<health::MemberFacts> metrics = FetchMetrics(connector, url);
    if (metrics.ok()) {
      report.facts = *std::move(metrics);
      report.error.clear();
      break;
    }
    report.error = absl::StrCat(url, "/metrics: ", metrics.status().message());
  }
  return report;
}

// A recovered member is not in the list of the others, nor they in its own.
void AddUnlisted(const PeerResponses& responses, Survey& survey) {
  for (const auto& [url, response] : responses) {
    if (response.cluster_id() == survey.cluster_id && response.standing() != nullptr &&
        std::ranges::count(survey.members, url, &MemberReport::url) == 0)
      survey.unlisted.push_back(*response.standing());
  }
}

}  // namespace

absl::StatusOr<health::MemberFacts> FetchFacts(const Connector& connector,
                                               const std::string& peer_url) {
  replica::PeerAddress address;
  if (!replica::ParsePeerUrl(peer_url, address) || address.local)
    return absl::InvalidArgumentError("not a TCP address");
  Client client({.host = address.host,
                 .port = address.port,
                 .tls = address.tls ? connector.peer_tls() : nullptr});
  // The first request makes the member measure what needs its disk.
  constexpr int kMaxRequests = 20;
  for (int request = 1;; ++request) {
    PINTLE_ASSIGN_OR_RETURN(
        const net::HttpClientResponse response,
        client.Send({.target = std::string(health::kFactsPath)}, absl::Seconds(3)));
    std::optional<health::MemberFacts> facts = health::ParseFacts(response.body);
    if (response.status != 200 || !facts) return absl::UnavailableError("unexpected response");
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
  PeerResponses responses;
  AskPeers(connector, peer_urls, responses);
  // Each round can reveal a newer list, with members that have not been asked.
  constexpr int kMaxRounds = 4;
  Survey survey{.cluster_id = cluster_id};
  for (int round = 0; round < kMaxRounds; ++round) {
    const replica::JoinFacts* newest = NewestFacts(responses, survey.cluster_id);
    if (newest == nullptr) return NoResponse(responses, cluster_id);
    survey.cluster_id = newest->cluster_id;
    survey.list = newest->list;
    std::vector<std::string> urls;
    for (const replica::ClusterMember& member : survey.list.members)
      urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
    AskPeers(connector, urls, responses);
  }
  std::vector<std::future<MemberReport>> reports;
  reports.reserve(survey.list.members.size());
  for (const replica::ClusterMember& member : survey.list.members) {
    reports.push_back(std::async(std::launch::async, ReportOn, std::cref(connector), member,
                                 survey.cluster_id, std::cref(responses)));
  }
  for (std::future<MemberReport>& report : reports) survey.members.push_back(report.get());
  std::ranges::sort(survey.members, {}, &MemberReport::label);
  AddUnlisted(responses, survey);
  return survey;
}

absl::StatusOr<Survey> SurveyOwnCluster(const Installation& installation,
                                        const Connector& connector) {
  const Config& config = installation.config;
  std::vector<std::string> urls = NotedPeerUrls(config);
  for (const InitialMember& member : config.initial_cluster)
    urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
  const std::optional<storage::DataDirIdentity> identity = IdentityOf(config);
  const std::vector<std::string>& own = config.initial_advertise_peer_urls;  // it may have moved
  if (identity) urls.insert(urls.end(), own.begin(), own.end());
  return TakeSurvey(connector, urls, identity ? identity->cluster_id : 0);
}

absl::Status CheckQuorum(const Survey& survey) {
  if (survey.Timelines().size() > 1) {
    return Obstacle("the members are on different timelines",
                    "`pintle status` shows them. Let them reach each other, or stop one side.");
  }
  if (survey.Commits()) return absl::OkStatus();
  if (survey.HasQuorum()) {
    return Obstacle("writes do not commit, so the members cannot be changed",
                    "`pintle status` shows why.");
  }
  return Obstacle("the cluster has no quorum, so its members cannot be changed",
                  "Start the members that are down. If they are lost, run `pintle member recover` "
                  "on the survivor that `pintle status` names.");
}

}  // namespace pintle::server::cli
