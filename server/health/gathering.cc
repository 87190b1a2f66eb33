#include "server/health/gathering.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/check.h"
#include "net/io/connect_failure.h"
#include "proto/pintle/state.pb.h"
#include "server/replica/membership/member_codec.h"

namespace pintle::server::health {
namespace {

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
  return base::WithAdvice(
      absl::UnavailableError(text),
      "Start the members. If they run, check the network and the addresses, and that this "
      "machine has their keyring or certificates. A member with an empty data directory may be "
      "waiting; its log says for what.");
}

// A member is known by its ID and its data. Only one that does not tell them is known by its URL.
bool IsResponseOf(const MemberReport& report, const PeerResponse& response, bool at_listed_url) {
  const replica::TimelineStatus* timeline_status = response.timeline_status();
  if (timeline_status == nullptr) return at_listed_url;
  if (timeline_status->member.id != report.member.id) return false;
  if (timeline_status->member.data_dir == report.member.data_dir) return true;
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

MemberReport ReportOn(const replica::ClusterMember& member, uint64_t cluster_id,
                      const PeerResponses& responses) {
  MemberReport report{.member = member};
  report.url = UrlOfMember(report, cluster_id, responses);
  if (report.url.empty()) {
    for (const std::string& url : member.peer_urls) {
      PINTLE_CHECK(responses.contains(url), "every listed URL has been asked");
      const PeerResponse& other = responses.at(url);
      report.error = absl::StrCat(url, ": ", other.WhyNotOf(cluster_id));
      report.has_tls_error =
          net::ConnectFailureOf(other.listing.status()) == net::ConnectFailure::kTls;
      if (other.cluster_id() != 0 && other.cluster_id() != cluster_id) report.is_displaced = true;
    }
    return report;
  }
  const PeerResponse& response = responses.at(report.url);
  report.responds = true;
  report.applied = response.listing.ok() ? response.listing->applied.value() : 0;
  report.facts = response.facts;
  report.error = response.facts_error;
  return report;
}

// A recovered member is not in the list of the others, nor they in its own.
void AddUnlisted(const PeerResponses& responses, Survey& survey) {
  for (const auto& [url, response] : responses) {
    if (response.cluster_id() == survey.cluster_id && response.timeline_status() != nullptr &&
        std::ranges::count(survey.members, url, &MemberReport::url) == 0)
      survey.unlisted.push_back(*response.timeline_status());
  }
}

}  // namespace

absl::StatusOr<Survey> GatherSurvey(AskUrls ask, const std::vector<std::string>& peer_urls,
                                    uint64_t cluster_id) {
  PeerResponses responses;
  ask(peer_urls, responses);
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
    ask(urls, responses);
  }
  for (const replica::ClusterMember& member : survey.list.members)
    survey.members.push_back(ReportOn(member, survey.cluster_id, responses));
  std::ranges::sort(survey.members, {}, &MemberReport::label);
  AddUnlisted(responses, survey);
  return survey;
}

// GatherSurvey follows peer URLs. So each member's two kinds of URLs change places in the
// responses, and change back in the survey.
PeerResponse ResponseOfClientPort(absl::StatusOr<MemberFacts> facts) {
  if (!facts.ok()) return {facts.status()};
  PeerResponse response{absl::NotFoundError("it has no member list yet"), *std::move(facts)};
  replica::JoinFacts listing{response.cluster_id(), raft::Index(response.facts->applied), {}};
  pintlepb::MemberList list;
  std::string bytes;
  if (!absl::Base64Unescape(response.facts->member_list.value_or(""), &bytes) ||
      !list.ParseFromString(bytes) || !replica::FromProto(list, listing.list) ||
      listing.list.members.empty())
    return response;
  for (replica::ClusterMember& each : listing.list.members) each.peer_urls.swap(each.client_urls);
  response.listing = std::move(listing);
  return response;
}

absl::StatusOr<Survey> GatherSurveyAsClient(AskUrls ask,
                                            const std::vector<std::string>& endpoints) {
  absl::StatusOr<Survey> survey = GatherSurvey(ask, endpoints, /*cluster_id=*/0);
  if (!survey.ok()) return survey;
  for (replica::ClusterMember& each : survey->list.members) each.peer_urls.swap(each.client_urls);
  for (MemberReport& each : survey->members) each.member.peer_urls.swap(each.member.client_urls);
  return survey;
}

Finding SurveyFailure(const absl::Status& error) {
  return Problem(kinds::kNoResponse, std::string(error.message()), base::AdviceOf(error));
}

}  // namespace pintle::server::health
