#include "server/cli/status/trials.h"

#include <algorithm>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/health/trial_rules.h"

namespace pintle::server::cli {
namespace {

using health::ClaimsToServe;
using health::kTrialTimeout;
using health::Trial;

// One client URL of one member, and the result of its latest request.
struct TrialRoute {
  MemberReport* report = nullptr;
  Trial trial;
  std::shared_ptr<Client> client{};
};

template <typename Item, typename Work>
void ForEachInParallel(std::vector<Item>& items, const Work& work) {
  std::vector<std::future<void>> running;
  running.reserve(items.size());
  for (Item& item : items)
    running.push_back(std::async(std::launch::async, [&work, &item] { work(item); }));
  for (std::future<void>& each : running) each.get();
}

// Clients may have a CA or a certificate that this command lacks, but none accepts a server
// certificate outside its dates.
bool LacksCredentials(const absl::Status& status) {
  const auto says = [&](const char* text) { return absl::StrContains(status.message(), text); };
  if (!says("authentication handshake failed"))
    return NeedsLogin(status) || says("authentication failed") || says("not supported for learner");
  return (says("certificate") || says("alert") || says("mismatch")) && !says("has expired") &&
         !says("not yet valid");
}

Trial TrialOf(const std::string& url, const absl::Status& status) {
  if (status.ok()) return {.url = url};
  return {LacksCredentials(status) ? Trial::Outcome::kDenied : Trial::Outcome::kFailed, url,
          absl::IsDeadlineExceeded(status) ? "timed out" : std::string(status.message())};
}

// Comes first, so that the write goes to no other cluster.
Trial OpenRoute(const Connector& connector, uint64_t cluster_id, const std::string& token,
                TrialRoute& route) {
  const std::string& url = route.trial.url;
  absl::StatusOr<std::shared_ptr<Client>> client = connector.Connect(url);
  if (!client.ok()) return {Trial::Outcome::kDenied, url, std::string(client.status().message())};
  route.client = *std::move(client);
  route.client->set_token(token);
  const auto status = route.client->MemberStatus(kTrialTimeout);
  // A Unix socket may be on another machine, or in a container.
  if (!url.starts_with("http") && (!status.ok() || status->header().cluster_id() != cluster_id))
    return {Trial::Outcome::kNoOwnRoute, url, "the socket cannot be reached from here"};
  if (!status.ok()) return TrialOf(url, status.status());
  if (status->header().cluster_id() != cluster_id)
    return {Trial::Outcome::kFailed, url, "a member of another cluster listens there"};
  if (status->header().member_id() != route.report->member.id)
    return {Trial::Outcome::kNoOwnRoute, url, "from here, it leads to another member"};
  return {.url = url};
}

// Through the leader if possible, so that one follower's trouble does not count as the cluster's.
// Each retry takes the next route, because the former leader may have stopped.
Trial TryWrite(const std::vector<TrialRoute>& routes) {
  std::vector<const TrialRoute*> usable;
  Trial untried{.outcome = Trial::Outcome::kNoOwnRoute, .error = "no client URL is usable"};
  for (const TrialRoute& route : routes) {
    const MemberReport& report = *route.report;
    if (route.trial.outcome == Trial::Outcome::kDenied) untried = route.trial;
    if (!route.trial.passed() || !report.votes()) continue;
    usable.insert(report.facts && report.facts->is_leader ? usable.begin() : usable.end(), &route);
  }
  if (usable.empty()) return untried;
  const TrialRoute* chosen = usable.front();
  size_t attempts = 0;
  const absl::Status status = RetryTrial([&](absl::Duration timeout) {
    chosen = usable[attempts++ % usable.size()];
    return SendTrialWrite(*chosen->client, timeout);
  });
  return TrialOf(chosen->trial.url, status);
}

// Without a login or a certificate for the client ports, a member makes the write: the leader, if
// its release can. `untried` remains if none can.
Trial AskMembersToWrite(const Connector& connector, const Survey& survey, Trial untried) {
  std::vector<const MemberReport*> voters;
  for (const MemberReport& report : survey.members) {
    if (!ClaimsToServe(report) || !report.votes() || report.url.empty()) continue;
    voters.insert(report.facts && report.facts->is_leader ? voters.begin() : voters.end(), &report);
  }
  for (const MemberReport* voter : voters) {
    const absl::Status status = AskForTrialWrite(connector, voter->url);
    if (status.ok() || absl::IsDeadlineExceeded(status)) return TrialOf(voter->url, status);
  }
  return untried;
}

// A linearizable read also shows that the member has applied the write.
void TryRead(TrialRoute& route) {
  if (!route.trial.passed()) return;
  auto request = health::OfEmptyRange<etcdserverpb::RangeRequest>();
  request.set_serializable(route.report->member.is_learner);
  const absl::Status status = RetryTrial([&](absl::Duration timeout) {
    return route.client->Call<etcdserverpb::RangeResponse>("KV/Range", request, timeout).status();
  });
  route.trial = TrialOf(route.trial.url, status);
}

void RefreshFacts(const Connector& connector, uint64_t awaited_index, MemberReport& report) {
  // One that was not tried keeps the facts that say why.
  if (report.details() == nullptr || !ClaimsToServe(report)) return;
  const absl::Time deadline = base::MonotonicNow() + kTrialTimeout;
  while (base::MonotonicNow() < deadline) {
    absl::StatusOr<health::MemberFacts> facts = FetchFacts(connector, report.url);
    if (!facts.ok()) return;
    report.facts = *std::move(facts);
    if (health::HasSyncedOrStalled(report, awaited_index)) return;
    absl::SleepFor(health::kTrialPause);
  }
}

}  // namespace

std::shared_ptr<Client> TryCluster(const Connector& connector, Survey& survey) {
  if (!health::IsWorthTrying(survey)) return nullptr;
  std::vector<TrialRoute> routes;
  for (MemberReport& report : survey.members) {
    if (!ClaimsToServe(report)) continue;
    // From a workstation, the advertised URLs may be out of reach.
    const bool is_remote = connector.peer_tls() == nullptr;
    for (const std::string& url : is_remote ? std::vector{report.url} : report.member.client_urls)
      routes.push_back({&report, {.url = url}});
  }
  ForEachInParallel(routes, [&](TrialRoute& route) {
    if (route.report->votes()) route.trial = OpenRoute(connector, survey.cluster_id, "", route);
  });
  Trial write = TryWrite(routes);
  if (!write.passed() && !write.failed()) write = AskMembersToWrite(connector, survey, write);
  std::string token;  // a learner takes no login
  for (const TrialRoute& route : routes) {
    if (route.report->votes() && route.trial.passed()) token = route.client->token();
  }
  ForEachInParallel(routes, [&](TrialRoute& route) {
    if (!route.report->votes()) route.trial = OpenRoute(connector, survey.cluster_id, token, route);
    TryRead(route);
  });
  survey.write = write;
  for (const TrialRoute& route : routes) route.report->reads.push_back(route.trial);
  const uint64_t awaited_index = write.passed() ? survey.Newest()->applied + 1 : 0;
  ForEachInParallel(survey.members,
                    [&](MemberReport& report) { RefreshFacts(connector, awaited_index, report); });
  const auto working = std::ranges::find_if(routes, [](const TrialRoute& route) {
    return route.trial.passed() && route.report->votes();
  });
  return working == routes.end() ? nullptr : working->client;
}

}  // namespace pintle::server::cli
