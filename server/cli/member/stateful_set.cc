#include "server/cli/member/stateful_set.h"

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/hash64.h"
#include "base/log.h"
#include "base/monotonic_clock.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "kv/auth_errors.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/client/survey.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/procedures.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::cli {
namespace {

// By ordinal, for the most replicas that the chart allows.
std::vector<std::string> PeerUrlsOfPods(const Config& config) {
  constexpr size_t kMaxReplicas = 7;
  const std::string& own = config.initial_advertise_peer_urls.front();
  const size_t name = own.find("//" + config.name + ".");
  const size_t end = name + 2 + config.name.size();
  std::vector<std::string> urls;
  for (size_t i = 0; name != std::string::npos && i < kMaxReplicas; ++i)
    urls.push_back(absl::StrCat(own.substr(0, own.rfind('-', end) + 1), i, own.substr(end)));
  return urls;
}

// By its peer URL, since a member has no name until it has started. Null: there is none.
const MemberReport* HighestSurplusMember(const Survey& survey, const Config& config,
                                         size_t replicas) {
  const std::vector<std::string> urls = PeerUrlsOfPods(config);
  for (size_t count = urls.size(); count > replicas; --count) {
    if (const MemberReport* found = survey.FindByUrls({urls[count - 1]})) return found;
  }
  return nullptr;
}

absl::Status RemoveMemberNow(const Installation& installation, const Connector& connector,
                             const MemberReport& report) {
  PINTLE_ASSIGN_OR_RETURN(const Plan plan, PlanRemove(installation, connector,
                                                      absl::StrCat(absl::Hex(report.member.id))));
  PINTLE_RETURN_IF_ERROR(RefuseLosses(plan.losses));
  for (const Step& step : plan.steps) PINTLE_RETURN_IF_ERROR(step.run());
  base::LogInfo("removed {}, whose pod the StatefulSet no longer has", report.label());
  return absl::OkStatus();
}

constexpr char kArchiveKeysNote[] = "archive-keys";

absl::Status NoteArchiveKeys(const Installation& installation) {
  return WriteVolumeNote(installation.config, kArchiveKeysNote,
                         installation.keyring->archive_keys.empty() ? "" : "present");
}

// A keyring without them passes for an upgraded installation's, whose archive is not encrypted.
absl::Status CheckArchiveKeysAreKept(const Installation& installation) {
  const Config& config = installation.config;
  if (!installation.keyring->archive_keys.empty() ||
      base::ReadOrEmpty(VolumeNotePath(config, kArchiveKeysNote)).empty())
    return absl::OkStatus();
  return Obstacle(config.keyring + " has lost its archive keys",
                  "Put the previous Secret back. `pintle certs` of release 1.3.0 drops those keys, "
                  "so rotate the keyring with this release.");
}

}  // namespace

std::vector<std::string> OtherPodUrls(const Config& config) {
  const std::vector<std::string>& own = config.initial_advertise_peer_urls;
  std::vector<std::string> urls = OtherPeerUrls(config, own);
  if (IdentityOf(config)) return urls;
  for (const std::string& url : PeerUrlsOfPods(config)) {
    if (url != own.front()) urls.push_back(url);
  }
  return urls;
}

std::string VolumeNotePath(const Config& config, const std::string& name) {
  return absl::StrCat(config.data_dir, "/fixtures/chart/", name);
}

absl::Status WriteVolumeNote(const Config& config, const std::string& name,
                             const std::string& text) {
  const auto files = storage::MakePosixFileSystem();
  const std::string path = VolumeNotePath(config, name);
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(*files, storage::ParentOf(path)));
  return storage::WriteDurably(*files, path, text);
}

absl::Status CheckKeyringIsUnchanged(const Installation& installation) {
  if (!installation.keyring) return absl::OkStatus();
  const Config& config = installation.config;
  // A rotation keeps the token.
  const std::string id = absl::StrCat(base::Hash64(installation.keyring->cluster_token, 0));
  const std::string noted = base::ReadOrEmpty(VolumeNotePath(config, "keyring"));
  if (noted == id) return CheckArchiveKeysAreKept(installation);
  if (noted.empty() || !IdentityOf(config) || config.accept_data_loss) {
    PINTLE_RETURN_IF_ERROR(NoteArchiveKeys(installation));
    return WriteVolumeNote(config, "keyring", id);
  }
  return Obstacle("this volume's data was created with another keyring than " + config.keyring,
                  "Put the previous Secret back. With this one, all client certificates are "
                  "invalid, and the Kubernetes API cannot read what it has encrypted; to go on "
                  "regardless, set settings.accept-data-loss for one start.");
}

absl::Status RemoveSurplusMembers(const Installation& installation, const Connector& connector,
                                  size_t replicas, bool is_stopping) {
  // All of these pods are killed together after 90 s, and the quorum must not need them by then.
  constexpr absl::Duration kTimeToStop = absl::Seconds(20);
  const Config& config = installation.config;
  const absl::Time start = base::MonotonicNow();
  absl::Status last = absl::DeadlineExceededError("timed out");
  for (; base::MonotonicNow() - start < absl::Minutes(1); absl::SleepFor(absl::Milliseconds(300))) {
    PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(installation, connector));
    const MemberReport* next = HighestSurplusMember(survey, config, replicas);
    if (next == nullptr || (next->responds && !is_stopping)) return absl::OkStatus();
    VoterCount voters = survey.CountVoters();
    if (next->votes() && next->responds) --voters.responding;
    if (!next->responds || !voters.majority_responds() ||
        base::MonotonicNow() - start > kTimeToStop) {
      last = RemoveMemberNow(installation, connector, *next);
    } else if (next == survey.FindByUrls(config.initial_advertise_peer_urls)) {
      return absl::OkStatus();
    }
  }
  return last;
}

absl::Status SetRootPassword(const Installation& installation, ClientFlags flags) {
  namespace pb = etcdserverpb;
  // The port admits this address before authentication is enabled. A certificate need not name it.
  flags.tls.skip_verify = true;
  const Url& url = installation.config.listen_client_urls.front();
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(installation, flags));
  PINTLE_ASSIGN_OR_RETURN(const auto client,
                          connector.Connect(absl::StrCat(url.scheme, "://127.0.0.1:", url.port)));
  const auto send = [&](const char* method, const auto& request) {
    return client->Call<pb::AuthEnableResponse>(method, request).status();  // only a header is read
  };
  const auto for_root = [&](auto request) {
    request.set_name("root");
    request.set_password(flags.password);
    return request;
  };
  absl::Status login = send("Auth/Authenticate", for_root(pb::AuthenticateRequest()));
  if (login.ok() || absl::IsUnavailable(login) || absl::IsDeadlineExceeded(login)) return login;
  absl::Status added = send("Auth/UserAdd", for_root(pb::AuthUserAddRequest()));
  if (added.message() == kv::auth::ErrUserAlreadyExist().message())
    added = send("Auth/UserChangePassword", for_root(pb::AuthUserChangePasswordRequest()));
  PINTLE_RETURN_IF_ERROR(added);
  pb::AuthUserGrantRoleRequest grant;
  grant.set_user("root");
  grant.set_role("root");
  PINTLE_RETURN_IF_ERROR(send("Auth/UserGrantRole", grant));
  return send("Auth/AuthEnable", pb::AuthEnableRequest());
}

}  // namespace pintle::server::cli
