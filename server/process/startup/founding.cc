#include "server/process/startup/founding.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/hash64.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "server/archive/reader/abandonable_read.h"
#include "server/archive/reader/own_series.h"
#include "server/process/keyring/keyring.h"
#include "server/process/logging/logging.h"
#include "server/process/startup/grown_marker.h"
#include "server/process/startup/listeners.h"
#include "server/process/startup/notify.h"
#include "server/replica/clock.h"
#include "server/replica/membership/founding.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/peers/peer_join.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server {
namespace {

constexpr char kFoundingAdvice[] =
    "To bring back a lost cluster, run `pintle snapshot restore` on each member, with `--at "
    "latest` or a backup. To start an empty cluster on purpose, run `pintle member start-empty` on "
    "each, or give them a new --initial-cluster-token.";

std::string EmptyStartPath(const Config& config) {
  return config.data_dir + storage::kStartEmptyPath;
}

// Lists the archive until it is no obstacle. No call blocks for long, because the member must still
// notice a signal, or that its cluster is running.
class ArchiveSearch {
 public:
  ArchiveSearch(std::shared_ptr<const archive::ArchiveFiles> files, std::vector<uint64_t> ids)
      : files_(std::move(files)), ids_(std::move(ids)) {
    if (files_ != nullptr) obstacle_ = "the archive has not been listed yet";
  }

  // Why no cluster may be founded; empty: the archive is no obstacle.
  const std::string& Poll() {
    constexpr absl::Duration kUsualTime = absl::Milliseconds(50);
    constexpr absl::Duration kPause = absl::Seconds(5);
    if (obstacle_.empty()) return obstacle_;
    if (!read_ && base::MonotonicNow() >= next_attempt_)
      read_.emplace([files = files_, ids = ids_] { return archive::FindOwnSeries(*files, ids); });
    const std::optional<Result> result = read_ ? read_->Wait(kUsualTime) : std::nullopt;
    if (!result) return obstacle_;
    read_.reset();
    const Result& series = *result;
    next_attempt_ = base::MonotonicNow() + kPause;
    if (!series.ok()) {
      obstacle_ = absl::StrCat("the archive may hold this cluster's data, but cannot be read: ",
                               std::string(series.status().message()),
                               ". A new token does not end this wait, but another --archive does");
    } else {
      obstacle_ = *series ? "the archive holds this cluster's data, in the series " + **series : "";
    }
    return obstacle_;
  }

 private:
  using Result = absl::StatusOr<std::optional<std::string>>;

  const std::shared_ptr<const archive::ArchiveFiles> files_;
  const std::vector<uint64_t> ids_;
  std::optional<archive::AbandonableRead<Result>> read_;
  absl::Time next_attempt_ = absl::InfinitePast();
  std::string obstacle_;
};

std::string GrowthObstacle(const Config& config) {
  const std::optional<std::string> marker = FindGrownMarker(config);
  if (!marker) return "";
  return absl::StrCat(
      *marker,
      " shows that this member's cluster has grown. If its disk exists, mount it. "
      "If other members run, stop this one and run `pintle member replace "
      "--endpoint URL` here. If that cluster is gone for good, delete that file and "
      "start this member again");
}

// An error: etcd listens there, and may have data.
absl::StatusOr<std::vector<replica::FounderResponse>> AskOtherFounders(
    const Config& config, const FoundingOptions& options) {
  std::vector<replica::FounderResponse> responses;
  for (const InitialMember& member : config.initial_cluster) {
    if (member.name == config.name) continue;
    absl::StatusOr<replica::MemberListResponse> body =
        absl::UnavailableError("it has no valid peer URL");
    for (const replica::PeerAddress& address : replica::PeerAddressesOf(member.peer_urls)) {
      if (!body.ok())
        body = replica::AskForMemberList(address, options.peer_tls.get(), options.wait);
      if (absl::IsFailedPrecondition(body.status())) return body.status();
    }
    responses.push_back({.id = replica::MemberIdOf(member.peer_urls, config.initial_cluster_token),
                         .name = member.name,
                         .body = std::move(body)});
  }
  return responses;
}

// Members seldom start within the same second, so a short wait is no warning.
class FoundingLog {
 public:
  void Waiting(const std::string& reason) {
    const absl::Time now = base::MonotonicNow();
    if (now - said_at_ < (reason == said_ ? absl::Minutes(1) : absl::Seconds(1))) return;
    Log(now - began_ < absl::Seconds(10) ? spdlog::level::info : spdlog::level::warn,
        "the data directory is empty; waiting to found a cluster",
        {{"reason", reason}, {"advice", kFoundingAdvice}});
    NotifyServiceManager("STATUS=waiting to found a cluster: " +
                         reason.substr(0, reason.find('\n')));
    said_ = reason;
    said_at_ = now;
  }
  ~FoundingLog() {
    if (!said_.empty()) NotifyServiceManager("STATUS=");
  }
  absl::Duration pause() const {
    return std::clamp((base::MonotonicNow() - began_) / 20, absl::Milliseconds(20),
                      absl::Milliseconds(500));
  }

 private:
  const absl::Time began_ = base::MonotonicNow();
  absl::Time said_at_ = absl::InfinitePast();
  std::string said_;
};

}  // namespace

bool WouldFoundCluster(const Config& config) {
  const auto files = storage::MakePosixFileSystem();
  // A store without an identity file stops the start with an error of its own.
  return config.initial_cluster_state != "existing" &&
         storage::Locate(*files, {config.data_dir, config.wal_dir}).kind ==
             storage::DataKind::kEmpty &&
         !files->Exists(config.data_dir + storage::kStorePointerPath);
}

absl::StatusOr<FoundingPermit> AwaitFounding(const Config& config, const FoundingOptions& options) {
  PINTLE_RETURN_IF_ERROR(CheckInitialCluster(config));
  const Membership membership = InitialMembership(config);
  const replica::Founder self{membership.cluster_id, membership.self, options.restores,
                              ComparedTokenOf(config)};
  std::unique_ptr<replica::FounderPort> port;
  if (membership.members.size() > 1) {
    port = std::make_unique<replica::FounderPort>(
        replica::PeerOptions{.listen = PeerListenersOf(config), .tls = options.peer_tls});
    PINTLE_RETURN_IF_ERROR(port->Listen());
  }
  ArchiveSearch archive(options.archive, SettingsIdsOf(config));
  const std::string growth = GrowthObstacle(config);
  for (FoundingLog log;;) {
    const std::string& obstacle = growth.empty() ? archive.Poll() : growth;
    if (obstacle.empty() && port != nullptr) port->SayNoData();
    std::vector<replica::FounderResponse> responses;
    if (options.awaits_members || !obstacle.empty()) {
      PINTLE_ASSIGN_OR_RETURN(responses, AskOtherFounders(config, options));
    }
    const absl::StatusOr<replica::Founding> founding = DecideFounding(self, responses);
    if (absl::IsFailedPrecondition(founding.status())) return founding.status();
    // The archive of a cluster that is running is no reason to keep one of its members out.
    const bool is_late = founding.ok() && *founding == replica::Founding::kLateFounder;
    const bool may_start = is_late || (founding.ok() && obstacle.empty());
    // The checks of this start have not seen those files, which may also be incomplete.
    if (!WouldFoundCluster(config))
      return absl::AbortedError(config.data_dir +
                                " has got data meanwhile: start the member again");
    if (may_start || IsEmptyStartRequested(config)) return FoundingPermit{std::move(port), is_late};
    log.Waiting(obstacle.empty() ? std::string(founding.status().message()) : obstacle);
    if (!options.wait(log.pause()))
      return absl::CancelledError("interrupted while waiting to found a cluster");
  }
}

absl::Status GuardFounding(const Config& config, bool is_unattended,
                           const FoundingOptions& options) {
  if (!config.is_listed && WouldFoundCluster(config) && !IsEmptyStartRequested(config)) {
    return base::WithAdvice(
        absl::FailedPreconditionError(absl::StrCat(
            config.data_dir, " is empty, and no list of initial members has this member")),
        "If its disk exists, mount it. Otherwise run `pintle cluster join ADDRESS` with a running "
        "member's address or, if all are lost, `pintle snapshot restore`.");
  }
  FoundingOptions waiting = options;
  waiting.awaits_members = is_unattended || !config.keyring.empty();
  if (WouldFoundCluster(config) &&
      (waiting.awaits_members || options.archive != nullptr || FindGrownMarker(config))) {
    PINTLE_RETURN_IF_ERROR(TryListening(config));
    PINTLE_RETURN_IF_ERROR(AwaitFounding(config, waiting).status());
  }
  const auto files = storage::MakePosixFileSystem();
  const std::string request = EmptyStartPath(config);
  return files->Exists(request) ? files->Remove(request) : absl::OkStatus();
}

bool IsEmptyStartRequested(const Config& config) {
  const absl::StatusOr<std::string> boot =
      storage::MakePosixFileSystem()->ReadWhole(EmptyStartPath(config));
  return boot.ok() && *boot == replica::SteadyClock().BootId();
}

absl::Status RequestEmptyStart(const Config& config) {
  const std::string path = EmptyStartPath(config);
  PINTLE_RETURN_IF_ERROR(storage::WriteDurably(*storage::MakePosixFileSystem(), path,
                                               replica::SteadyClock().BootId()));
  // The member may run as another user, or may have taken the request already.
  if (chmod(path.c_str(), 0644) == 0 || errno == ENOENT) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, path);
}

uint64_t ComparedTokenOf(const Config& config) {
  const std::string& token = config.initial_cluster_token;
  if (token == Config().initial_cluster_token) return replica::kDefaultToken;
  if (!config.keyring.empty()) {
    const absl::StatusOr<keyring::Keyring> keys = keyring::ReadKeyring(config.keyring);
    if (!keys.ok() || keys->cluster_token == token) return replica::kKeyringToken;
  }
  return std::max(base::Hash64(token, 0), replica::kKeyringToken + 1);
}

std::vector<uint64_t> SettingsIdsOf(const Config& config) {
  std::vector<uint64_t> ids = {InitialMembership(config).cluster_id};
  // A keyring has a random token, which stays when its members get other addresses.
  if (config.initial_cluster_token != Config().initial_cluster_token)
    ids.push_back(base::Hash64(config.initial_cluster_token, 0));
  if (!config.restore_id.empty())  // another cluster at the location may use the same ID
    ids.push_back(base::Hash64(config.initial_cluster[0].peer_urls[0] + config.restore_id, 0));
  return ids;
}

std::vector<uint64_t> FoundersOf(const Config& config) {
  std::vector<uint64_t> ids;
  const storage::Place place{config.data_dir, config.wal_dir};
  if (storage::Locate(*storage::MakePosixFileSystem(), place).has_etcd_files()) return ids;
  for (const replica::ClusterMember& member : InitialMembership(config).members)
    ids.push_back(member.id);
  return ids;
}

}  // namespace pintle::server
