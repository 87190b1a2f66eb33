#include "server/tools/client/survey.h"

#include <algorithm>
#include <future>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/replica/peers/peer_join.h"
#include "server/tools/host/data_files.h"
#include "server/tools/plan.h"

namespace pintle::server::tools {
namespace {

// One attempt lasts a second, which a busy member can miss.
constexpr int kPeerAttempts = 3;

using PeerResponses = std::map<std::string, absl::StatusOr<replica::JoinFacts>>;

absl::StatusOr<replica::JoinFacts> AskPeer(const Connector& connector, const std::string& url,
                                           uint64_t cluster_id) {
  replica::PeerAddress address;
  if (!replica::ParsePeerUrl(url, address)) return absl::InvalidArgumentError("invalid peer URL");
  absl::StatusOr<replica::JoinFacts> facts;
  for (int attempt = 0; attempt < kPeerAttempts && !facts.ok(); ++attempt)
    facts = replica::AskMember(address, connector.peer_tls().get(),
                               [](absl::Duration) { return true; });
  if (absl::IsFailedPrecondition(facts.status()))
    return absl::UnavailableError("etcd listens there");
  if (facts.ok() && cluster_id != 0 && facts->cluster_id != cluster_id)
    return absl::UnavailableError("a member of another cluster listens there");
  return facts;
}

void AskPeers(const Connector& connector, const std::vector<std::string>& urls, uint64_t cluster_id,
              PeerResponses& responses) {
  std::map<std::string, std::future<absl::StatusOr<replica::JoinFacts>>> asked;
  for (const std::string& url : urls) {
    if (responses.contains(url) || asked.contains(url)) continue;
    asked[url] = std::async(std::launch::async, AskPeer, std::cref(connector), url, cluster_id);
  }
  for (auto& [url, response] : asked) responses[url] = response.get();
}

const replica::JoinFacts* NewestFacts(const PeerResponses& responses, uint64_t cluster_id) {
  const replica::JoinFacts* newest = nullptr;
  for (const auto& [url, facts] : responses) {
    if (!facts.ok() || (cluster_id != 0 && facts->cluster_id != cluster_id)) continue;
    if (newest == nullptr || facts->applied > newest->applied) newest = &*facts;
  }
  return newest;
}

absl::Status NoResponse(const PeerResponses& responses) {
  std::string text = "no member responds";
  for (const auto& [url, facts] : responses)
    absl::StrAppend(&text, "\n  ", url, ": ", facts.status().message());
  return base::WithAdvice(absl::UnavailableError(text),
                          "Start the members. If they run, check the addresses, and that this "
                          "machine has their keyring or certificates.");
}

absl::StatusOr<MemberMetrics> FetchMetrics(const Connector& connector, const std::string& url) {
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> client, connector.Connect(url));
  PINTLE_ASSIGN_OR_RETURN(const net::HttpClientResponse response,
                          client->Send({.target = "/metrics"}));
  if (response.status != 200)
    return absl::UnavailableError(absl::StrCat("HTTP status ", response.status));
  return ParseMetrics(response.body);
}

MemberReport ReportOn(const Connector& connector, const replica::ClusterMember& member,
                      uint64_t cluster_id, const PeerResponses& responses) {
  MemberReport report{.member = member};
  for (const std::string& url : member.peer_urls) {
    const absl::StatusOr<replica::JoinFacts>& facts = responses.at(url);
    if (facts.ok() && facts->cluster_id == cluster_id) {
      report.responds = true;
      report.applied = facts->applied.value();
    } else {
      report.error =
          absl::StrCat(url, ": ", facts.ok() ? "another cluster" : facts.status().message());
    }
  }
  if (!report.responds) return report;
  report.error = "it has not published a client URL yet";
  for (const std::string& url : member.client_urls) {
    absl::StatusOr<MemberMetrics> metrics = FetchMetrics(connector, url);
    if (metrics.ok()) {
      report.metrics = *std::move(metrics);
      report.error.clear();
      break;
    }
    report.error = absl::StrCat(url, "/metrics: ", metrics.status().message());
  }
  return report;
}

std::string LabelValue(const std::string& line, const std::string& label) {
  const size_t start = line.find(label + "=\"");
  if (start == std::string::npos) return "";
  const size_t from = start + label.size() + 2;
  return line.substr(from, line.find('"', from) - from);
}

}  // namespace

MemberMetrics ParseMetrics(const std::string& text) {
  MemberMetrics metrics;
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (const std::string& line : lines) {
    double value = 0;
    if (!absl::SimpleAtod(line.substr(line.rfind(' ') + 1), &value) || !(value > 0 && value < 1e19))
      continue;
    const std::string name = line.substr(0, line.find_first_of(" {"));
    const auto count = static_cast<uint64_t>(value);
    if (name == "pintle_build_info") metrics.release = LabelValue(line, "release");
    if (name == "etcd_server_has_leader") metrics.has_leader = true;
    if (name == "etcd_server_is_leader") metrics.is_leader = true;
    if (name == "pintle_disk_full") metrics.disk_full = true;
    if (name == "etcd_mvcc_db_total_size_in_use_in_bytes") metrics.used_bytes = count;
    if (name == "etcd_server_quota_backend_bytes") metrics.quota_bytes = count;
    if (name == "etcd_debugging_server_alarms")
      metrics.alarms.insert(LabelValue(line, "alarm_type"));
  }
  return metrics;
}

std::string MemberReport::label() const {
  return member.name.empty() ? absl::StrCat(absl::Hex(member.id)) : member.name;
}

bool Survey::HasQuorum() const {
  VoterCount voters = CountVoters();
  for (const MemberReport& report : members) {
    if (!report.metrics) continue;
    // A leader steps down without a quorum, even if this machine cannot reach the others.
    if (report.metrics->has_leader) return true;
    if (report.votes() && report.responds) --voters.responding;
  }
  return voters.majority_responds();
}

VoterCount Survey::CountVoters(const MemberReport* except) const {
  VoterCount voters;
  for (const MemberReport& report : members) {
    if (&report == except || !report.votes()) continue;
    ++voters.total;
    if (report.responds) ++voters.responding;
  }
  return voters;
}

const MemberReport* Survey::Newest() const {
  const MemberReport* newest = nullptr;
  for (const MemberReport& report : members) {
    if (report.responds && (newest == nullptr || report.applied > newest->applied))
      newest = &report;
  }
  return newest;
}

uint64_t Survey::LagOf(const MemberReport& report) const {
  return report.responds ? Newest()->applied - report.applied : 0;
}

const MemberReport* Survey::Find(uint64_t id) const {
  const auto found =
      std::ranges::find(members, id, [](const MemberReport& each) { return each.member.id; });
  return found == members.end() ? nullptr : &*found;
}

const MemberReport* Survey::FindByUrls(const std::vector<std::string>& peer_urls) const {
  const replica::ClusterMember* found = replica::FindByPeerUrls(list, peer_urls);
  return found == nullptr ? nullptr : Find(found->id);
}

const MemberReport* Survey::FindByData(const storage::DataDirIdentity& identity) const {
  const MemberReport* found =
      identity.cluster_id == cluster_id ? Find(identity.member_id) : nullptr;
  if (found == nullptr || !found->has_started()) return found;
  return found->member.data_dir == identity.id ? found : nullptr;
}

const MemberReport* Survey::FindByName(const std::string& name, const Config& config) const {
  for (const MemberReport& report : members) {
    if (report.member.name == name || absl::StrCat(absl::Hex(report.member.id)) == name)
      return &report;
  }
  const auto listed = std::ranges::find(config.initial_cluster, name, &InitialMember::name);
  if (listed == config.initial_cluster.end()) return nullptr;
  const MemberReport* found = FindByUrls(listed->peer_urls);
  return found != nullptr && found->member.name.empty() ? found : nullptr;
}

absl::StatusOr<Survey> TakeSurvey(const Connector& connector,
                                  const std::vector<std::string>& peer_urls, uint64_t cluster_id) {
  PeerResponses responses;
  AskPeers(connector, peer_urls, cluster_id, responses);
  // Each round can reveal a newer list, with members that have not been asked.
  constexpr int kMaxRounds = 4;
  Survey survey{.cluster_id = cluster_id};
  for (int round = 0; round < kMaxRounds; ++round) {
    const replica::JoinFacts* newest = NewestFacts(responses, survey.cluster_id);
    if (newest == nullptr) return NoResponse(responses);
    survey.cluster_id = newest->cluster_id;
    survey.list = newest->list;
    std::vector<std::string> urls;
    for (const replica::ClusterMember& member : survey.list.members)
      urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
    AskPeers(connector, urls, survey.cluster_id, responses);
  }
  std::vector<std::future<MemberReport>> reports;
  reports.reserve(survey.list.members.size());
  for (const replica::ClusterMember& member : survey.list.members) {
    reports.push_back(std::async(std::launch::async, ReportOn, std::cref(connector), member,
                                 survey.cluster_id, std::cref(responses)));
  }
  for (std::future<MemberReport>& report : reports) survey.members.push_back(report.get());
  std::ranges::sort(survey.members, {}, &MemberReport::label);
  return survey;
}

absl::StatusOr<Survey> SurveyOwnCluster(const Installation& installation,
                                        const Connector& connector) {
  const Config& config = installation.config;
  std::vector<std::string> urls = NotedPeerUrls(config);
  for (const InitialMember& member : config.initial_cluster)
    urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
  const std::optional<storage::DataDirIdentity> identity = IdentityOf(config);
  return TakeSurvey(connector, urls, identity ? identity->cluster_id : 0);
}

absl::Status CheckQuorum(const Survey& survey) {
  if (survey.HasQuorum()) return absl::OkStatus();
  return Obstacle("the cluster has no quorum, so its members cannot be changed",
                  "Start the members that are down. If they are lost, run `pintle member recover` "
                  "on the survivor that `pintle status` names.");
}

}  // namespace pintle::server::tools
