#include "server/cli/member/cluster_changes.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/errors.h"

namespace pintle::server::cli {
namespace {

constexpr absl::Duration kChangeTimeout = absl::Seconds(10);
constexpr absl::Duration kRetryFor = absl::Seconds(30);
constexpr absl::Duration kPollInterval = absl::Milliseconds(300);
constexpr absl::Duration kProgressInterval = absl::Seconds(5);

// Retries through an election or another change. `applied` is the error that says that an earlier
// attempt succeeded.
template <typename Response, typename Request>
absl::Status ChangeMembership(Client& client, const std::string& method, const Request& request,
                              const absl::Status& applied) {
  const absl::Time deadline = base::MonotonicNow() + kRetryFor;
  while (true) {
    absl::Status status = client.Call<Response>(method, request, kChangeTimeout).status();
    if (status.ok() || status.message() == applied.message()) return absl::OkStatus();
    // A new ID is derived from the URLs and the current second. Another machine may be joining.
    const bool transient = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ||
                           status.message() == replica::ErrMemberIdExists().message() ||
                           status.message() == replica::ErrNotEnoughStarted().message();
    if (!transient || base::MonotonicNow() > deadline) return status;
    absl::SleepFor(kPollInterval);
  }
}

// An idle member does not know that a disk hangs. Other errors, such as a CORRUPT alarm, do not
// prevent a change of members.
absl::Status CheckWritesCommit(Client& client) {
  const absl::Status status =
      RetryTrial([&](absl::Duration timeout) { return SendTrialWrite(client, timeout); });
  if (!absl::IsUnavailable(status) && !absl::IsDeadlineExceeded(status)) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("writes do not commit (", status.message(), ")"));
}

// Another machine's Unix socket or loopback URL leads to whatever listens there on this one.
absl::Status CheckIsOfCluster(Client& client, uint64_t cluster_id) {
  PINTLE_ASSIGN_OR_RETURN(const auto status, client.MemberStatus(kChangeTimeout));
  if (status.header().cluster_id() == cluster_id) return absl::OkStatus();
  return absl::UnavailableError("a member of another cluster listens there");
}

}  // namespace

absl::Status CheckIsRoot(Client& client) {
  absl::Status status =
      client
          .Call<etcdserverpb::AuthUserListResponse>(
              "Auth/UserList", etcdserverpb::AuthUserListRequest(), kChangeTimeout)
          .status();
  if (!absl::IsPermissionDenied(status) && !absl::IsInvalidArgument(status)) return status;
  return Obstacle(absl::StrCat("etcd authentication is enabled: ", status.message()),
                  "Give root's password with --user root, or with ETCDCTL_USER=root:PASSWORD.");
}

absl::StatusOr<AdminClient> ConnectAsRoot(const Connector& connector, const Survey& survey,
                                          uint64_t avoided) {
  absl::Status error = absl::UnavailableError("no other voting member responds");
  for (const MemberReport& report : survey.members) {
    const bool leaderless = report.facts && !report.facts->has_leader;
    if (!report.responds || !report.votes() || leaderless || report.member.id == avoided) continue;
    for (const std::string& url : report.member.client_urls) {
      absl::StatusOr<AdminClient> client = connector.Connect(url);
      absl::Status status = client.ok() ? CheckIsRoot(**client) : client.status();
      if (status.ok()) status = CheckIsOfCluster(**client, survey.cluster_id);
      if (status.ok()) status = CheckWritesCommit(**client);
      if (status.ok()) return client;
      if (absl::IsFailedPrecondition(status)) return status;
      error = absl::UnavailableError(absl::StrCat(url, ": ", status.message()));
    }
  }
  return base::WithAdvice(error, "`pintle status` shows why.");
}

Step RemoveMemberStep(const AdminClient& client, const MemberReport& report) {
  etcdserverpb::MemberRemoveRequest request;
  request.set_id(report.member.id);
  return {absl::StrCat("remove ", report.label(), " (", absl::StrJoin(report.member.peer_urls, ","),
                       ") from the cluster"),
          [client, request] {
            return ChangeMembership<etcdserverpb::MemberRemoveResponse>(
                *client, "Cluster/MemberRemove", request, replica::ErrMemberNotFound());
          }};
}

Step AddMemberStep(const AdminClient& client, const std::string& name,
                   const std::vector<std::string>& peer_urls, bool is_learner) {
  etcdserverpb::MemberAddRequest request;
  request.set_islearner(is_learner);
  for (const std::string& url : peer_urls) request.add_peerurls(url);
  return {absl::StrCat("add ", name, " (", absl::StrJoin(peer_urls, ","), ") to the cluster",
                       is_learner ? " as a learner" : ""),
          [client, request] {
            return ChangeMembership<etcdserverpb::MemberAddResponse>(
                *client, "Cluster/MemberAdd", request, replica::ErrPeerUrlsExist());
          }};
}

Step WaitStep(const std::string& description, const Supervisor& supervisor,
              const Connector& connector, const std::vector<std::string>& peer_urls,
              uint64_t cluster_id,
              std::function<std::optional<std::string>(const Survey&)> pending) {
  return {description,
          [&supervisor, &connector, peer_urls, cluster_id, pending = std::move(pending)] {
            const absl::Time start = base::MonotonicNow();
            for (absl::Time printed = start; base::MonotonicNow() - start < absl::Hours(1);) {
              absl::SleepFor(kPollInterval);
              const absl::StatusOr<Survey> survey = TakeSurvey(connector, peer_urls, cluster_id);
              const std::optional<std::string> missing =
                  survey.ok() ? pending(*survey) : "the member is starting";
              if (!missing) return absl::OkStatus();
              PINTLE_RETURN_IF_ERROR(supervisor.CheckRuns());
              if (base::MonotonicNow() - printed < kProgressInterval) continue;
              printed = base::MonotonicNow();
              PrintProgress(absl::StrCat(absl::ToInt64Seconds(printed - start), " s: ", *missing));
            }
            return absl::DeadlineExceededError(
                "gave up waiting after an hour; the member keeps running");
          }};
}

}  // namespace pintle::server::cli
