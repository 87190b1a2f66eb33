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
#include "server/cli/member/pod_rules.h"
#include "server/cli/member/procedures.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::cli {
namespace {

absl::Status RemoveMemberNow(const Installation& installation, const Connector& connector,
                             const MemberReport& report) {
  PINTLE_ASSIGN_OR_RETURN(const Plan plan, PlanRemove(installation, connector,
                                                      absl::StrCat(absl::Hex(report.member.id))));
  PINTLE_RETURN_IF_ERROR(RefuseLosses(plan.losses));
  for (const Step& step : plan.steps) PINTLE_RETURN_IF_ERROR(step.run());
  base::LogInfo("removed {}, whose pod the StatefulSet no longer has", report.label());
  return absl::OkStatus();
}

constexpr char kKeyringNote[] = "keyring";
constexpr char kArchiveKeysNote[] = "archive-keys";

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
  const VolumeKeys keys{
      .keyring = absl::StrCat(base::Hash64(installation.keyring->cluster_token, 0)),
      .has_archive_keys = !installation.keyring->archive_keys.empty()};
  const VolumeKeys noted{
      .keyring = base::ReadOrEmpty(VolumeNotePath(config, kKeyringNote)),
      .has_archive_keys = !base::ReadOrEmpty(VolumeNotePath(config, kArchiveKeysNote)).empty()};
  PINTLE_RETURN_IF_ERROR(CheckVolumeKeys(config, keys, noted, IdentityOf(config).has_value()));
  if (noted.keyring == keys.keyring) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(
      WriteVolumeNote(config, kArchiveKeysNote, keys.has_archive_keys ? "present" : ""));
  return WriteVolumeNote(config, kKeyringNote, keys.keyring);
}

absl::Status RemoveSurplusMembers(const Installation& installation, const Connector& connector,
                                  size_t replicas, bool is_stopping) {
  const Config& config = installation.config;
  const absl::Time start = base::MonotonicNow();
  absl::Status last = absl::DeadlineExceededError("timed out");
  for (; base::MonotonicNow() - start < absl::Minutes(1); absl::SleepFor(absl::Milliseconds(300))) {
    PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(installation, connector));
    const ScaleDown next =
        DecideScaleDown(survey, config, replicas, is_stopping, base::MonotonicNow() - start);
    if (next.is_done) return absl::OkStatus();
    if (next.removed != nullptr) last = RemoveMemberNow(installation, connector, *next.removed);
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
