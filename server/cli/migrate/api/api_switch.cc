#include "server/cli/migrate/api/api_switch.h"

#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/core/terminal.h"
#include "server/cli/migrate/api/api_server.h"

namespace pintle::server::cli {
namespace {

constexpr int64_t kTurnLease = 0x70696e746c650001;
// Longer than a restart takes. After that, the check of the members keeps the next machine waiting.
constexpr int64_t kTurnSeconds = 180;
constexpr absl::Duration kStepTimeout = absl::Minutes(5);
// Until a load balancer has noticed that this machine is back.
constexpr absl::Duration kSettleTime = absl::Seconds(10);

class Switcher {
 public:
  Switcher(const ApiSwitch& job, ApiServer server) : job_(job), server_(std::move(server)) {}

  absl::Status Switch() {
    const KubeadmManifests& manifests = job_.manifests;
    if (manifests.MemberServesApi()) {
      PINTLE_RETURN_IF_ERROR(manifests.StopApiServer());
      PINTLE_RETURN_IF_ERROR(WaitUntilReady());
      return manifests.WritePlaceholder();
    }
    PINTLE_RETURN_IF_ERROR(TakeTurn());
    absl::Status switched = MoveIn();
    if (!switched.ok()) {
      Say("putting kube-apiserver back");
      interruptible_ = false;
      const absl::Status undone = MoveOut();
      switched = absl::AbortedError(absl::StrCat(
          switched.message(), ". ", undone.ok() ? "kube-apiserver runs again" : undone.message()));
    }
    EndTurn();
    return switched;
  }

  absl::Status RollBack() {
    if (!job_.manifests.MemberServesApi()) return MoveOut();
    PINTLE_RETURN_IF_ERROR(TakeTurn());
    absl::Status done = MoveOut();
    EndTurn();
    return done;
  }

 private:
  absl::Status MoveIn() {
    Say("stopping kube-apiserver");
    PINTLE_RETURN_IF_ERROR(job_.manifests.StopApiServer());
    PINTLE_RETURN_IF_ERROR(WaitUntilPortIsFree());
    Say("restarting the member with kube-apiserver's flags");
    PINTLE_RETURN_IF_ERROR(job_.manifests.AddApiToMember());
    PINTLE_RETURN_IF_ERROR(WaitUntilReady());
    // Only now can the kubelet create its mirror pod, which it does not retry once it has ended.
    return job_.manifests.WritePlaceholder();
  }

  absl::Status MoveOut() {
    if (job_.manifests.MemberServesApi()) {
      Say("restarting the member without the API");
      PINTLE_RETURN_IF_ERROR(job_.manifests.RemoveApiFromMember());
      PINTLE_RETURN_IF_ERROR(WaitUntilPortIsFree());
    }
    Say("starting kube-apiserver");
    PINTLE_RETURN_IF_ERROR(job_.manifests.RestoreApiServer());
    return WaitUntilReady();
  }

  absl::Status WaitFor(const char* what, absl::FunctionRef<bool()> condition) const {
    for (const absl::Time deadline = base::MonotonicNow() + kStepTimeout; !condition();
         absl::SleepFor(absl::Milliseconds(200))) {
      if (interruptible_ && Interrupted()) return absl::CancelledError("interrupted");
      if (base::MonotonicNow() > deadline)
        return absl::DeadlineExceededError(
            absl::StrCat("timed out waiting for ", what, ": see the logs of the kubelet's pods"));
    }
    return absl::OkStatus();
  }

  absl::Status WaitUntilPortIsFree() const {
    return WaitFor("the API's port to be free",
                   [this] { return absl::IsUnavailable(server_.Get("/livez").status()); });
  }

  // Where nobody may read /readyz without a login, any response must do.
  absl::Status WaitUntilReady() const {
    return WaitFor("the API to be ready", [this] {
      const absl::StatusOr<net::HttpClientResponse> response = server_.Get("/readyz");
      return response.ok() && (response->status == 200 || response->status == 401);
    });
  }

  // The name of a member that does not run Pintle, or has no leader. Empty: all do.
  std::string MissingMember() const {
    const auto list = job_.client.ListMembers();
    if (!list.ok()) return "this member";
    for (const auto& member : list->members()) {
      const auto connected =
          job_.connector.Connect(member.clienturls().empty() ? "" : member.clienturls(0));
      if (!connected.ok()) return absl::StrCat("member ", absl::Hex(member.id()));
      Client& client = **connected;
      const auto status = client.MemberStatus();
      if (!status.ok() || status->leader() == 0 || !client.IsPintle()) return member.name();
    }
    return "";
  }

  absl::Status TakeTurn() const {
    for (std::string said; !Interrupted(); absl::SleepFor(absl::Seconds(1))) {
      const std::string missing = MissingMember();
      if (missing.empty() && job_.client.GrantLease(kTurnLease, kTurnSeconds).ok())
        return absl::OkStatus();
      const std::string text = "waiting for " + (missing.empty() ? "another machine" : missing);
      if (std::exchange(said, text) != text) Say(text);
    }
    return absl::CancelledError("interrupted; the API server is unchanged");
  }

  void EndTurn() const {
    absl::SleepFor(kSettleTime);
    job_.client.RevokeLease(kTurnLease);
  }

  const ApiSwitch& job_;
  const ApiServer server_;
  bool interruptible_ = true;
};

}  // namespace

absl::Status SwitchApiServer(const ApiSwitch& job) {
  PINTLE_ASSIGN_OR_RETURN(ApiServer server,
                          ApiServer::Find(job.member, job.manifests.ApiServerFile()));
  return Switcher(job, std::move(server)).Switch();
}

absl::Status RollBackApiServer(const ApiSwitch& job) {
  PINTLE_ASSIGN_OR_RETURN(ApiServer server,
                          ApiServer::Find(job.member, job.manifests.ApiServerFile()));
  return Switcher(job, std::move(server)).RollBack();
}

}  // namespace pintle::server::cli
