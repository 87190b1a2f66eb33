#include "server/process/startup/keyring_check.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/advice.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/convert/offline/stopped_member.h"
#include "server/convert/takeover/etcd_member.h"
#include "server/convert/takeover/layout.h"
#include "server/process/config/keyring_config.h"
#include "server/process/keyring/keyring.h"
#include "server/process/keyring/member_certificates.h"
#include "server/process/logging/logging.h"
#include "server/replica/membership/member_codec.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/membership/member_list.h"
#include "server/storage/peer_notes.h"

namespace pintle::server {
namespace {

// The only member of a cluster that it founded alone.
struct LoneMember {
  uint64_t id = 0;
  std::vector<std::string> peer_urls;
  bool restored = false;
  bool shrunken = false;
};

// Unreadable data yields nullopt here and below: the start reports it.
std::optional<LoneMember> LoneEtcdMember(storage::FileSystem& files, const takeover::Place& place) {
  const absl::StatusOr<takeover::EtcdMember> etcd =
      takeover::OpenEtcdMember(files, place.data_dir, place.wal_dir, takeover::Unreported);
  if (!etcd.ok() || etcd->members.size() != 1) return std::nullopt;
  const replica::ClusterMember& member = etcd->members.front();
  if (etcd->wal->cluster_id() != replica::ClusterIdOf({member.id})) return std::nullopt;
  return LoneMember{.id = member.id, .peer_urls = member.peer_urls};
}

std::optional<LoneMember> LonePintleMember(storage::FileSystem& files,
                                           const storage::Place& place) {
  const auto stopped = offline::StoppedMember::Open(place).value_or(nullptr);
  if (stopped == nullptr) return std::nullopt;
  const storage::DataDirIdentity& identity = stopped->identity();
  if (identity.cluster_id != replica::ClusterIdOf({identity.member_id})) return std::nullopt;
  // After a crash this file is newer than the store.
  const storage::PeerNotes peers(files, stopped->layout().own.data_dir + storage::kPeersPath);
  if (peers.notes().size() > 1) return std::nullopt;

  LoneMember member{.id = identity.member_id};
  member.restored = stopped->Meta(replica::kRestoredMeta).ok();
  const replica::MemberList list = replica::ReadMemberList([&](std::string_view name) {
                                     return stopped->Meta(name);
                                   }).value_or(replica::MemberList());
  member.shrunken = !list.removed.empty();
  if (list.members.size() > 1) return std::nullopt;
  if (!list.members.empty()) member.peer_urls = list.members.front().peer_urls;
  if (!peers.notes().empty()) member.peer_urls = peers.notes().begin()->second.urls;
  return member;
}

// Without these flags, a restore creates another cluster of one.
std::string RestoreCommandFor(const Config& config) {
  std::vector<std::string> members;
  for (const auto& [name, urls] : config.initial_cluster) {
    for (const std::string& url : urls) members.push_back(absl::StrFormat("%s=%s", name, url));
  }
  return absl::StrFormat(
      "pintle snapshot restore FILE --data-dir=NEW --name=%s --initial-cluster=%s "
      "--initial-advertise-peer-urls=%s",
      base::ShellWord(config.name), base::ShellWord(absl::StrJoin(members, ",")),
      base::ShellWord(absl::StrJoin(config.initial_advertise_peer_urls, ",")));
}

std::string KeyringText(const keyring::Keyring& keys) {
  return keys.is_shared() ? "the keyring is a cluster's"
                          : absl::StrFormat("the keyring names %d members", keys.members.size());
}

absl::Status UnrelatedData(const Config& config, const keyring::Keyring& keys,
                           const LoneMember& lone) {
  return base::WithAdvice(
      absl::FailedPreconditionError(absl::StrFormat(
          "%s, but %s holds the data of an unrelated single member (%x "
          "at %s), which would run as a cluster of one; the data was not changed",
          KeyringText(keys), config.data_dir, lone.id, absl::StrJoin(lone.peer_urls, ","))),
      absl::StrFormat(
          "to start the new cluster empty, move %s away or use another --data-dir. To "
          "keep the data, start with the previous settings, run `pintle snapshot save "
          "FILE`, and restore that file on every member; on this one: `%s`. To run "
          "this member alone, set --initial-cluster=%s",
          config.data_dir, RestoreCommandFor(config),
          base::ShellWord(config.name + "=" + config.initial_advertise_peer_urls.front())));
}

absl::Status MemberListIgnored(const keyring::Keyring& keys) {
  return base::WithAdvice(
      absl::FailedPreconditionError(KeyringText(keys) +
                                    ", but --name or the peer URLs replace its list, so this "
                                    "member would found a cluster of its own"),
      "remove those settings, or list the members in --initial-cluster");
}

}  // namespace

absl::Status CheckKeyringFitsData(const Config& config) {
  const bool asked_to_be_alone =
      config.force_new_cluster ||
      (config.initial_cluster_given && !config.implied.peers &&
       config.initial_cluster.size() == 1 && config.initial_cluster.front().name == config.name);
  if (config.keyring.empty() && !config.tls_san.empty())
    return absl::FailedPreconditionError("--tls-san needs --keyring");
  if (config.keyring.empty() || asked_to_be_alone) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keys, keyring::ReadKeyring(config.keyring));
  if (keys.members.size() == 1) return absl::OkStatus();

  const auto files = storage::MakePosixFileSystem();
  const takeover::Place place{config.data_dir, config.wal_dir};
  const storage::Layout found = storage::Locate(*files, place);
  if (found.kind == storage::DataKind::kEmpty && !config.initial_cluster_given &&
      config.join_peer_urls.empty())
    return MemberListIgnored(keys);
  const std::optional<LoneMember> lone = found.kind == storage::DataKind::kEtcd
                                             ? LoneEtcdMember(*files, place)
                                             : LonePintleMember(*files, place);
  if (!lone) return absl::OkStatus();

  const bool same_token = lone->id == replica::MemberIdOf(lone->peer_urls, keys.cluster_token);
  const bool same_urls =
      std::ranges::is_permutation(lone->peer_urls, config.initial_advertise_peer_urls) ||
      (!config.own_hosts.empty() &&
       std::ranges::count(lone->peer_urls, PeerUrlOf(config.own_hosts[0])) > 0);
  const std::string last_bundle =
      files->ReadWhole(keyring::CertificateFolder(config.data_dir) + "/etcd-ca.crt").value_or("");
  const bool same_ca =
      last_bundle.find(keys.current.etcd_authority.certificate) != std::string::npos;
  // etcdutl leaves no record of a restore, so for etcd's data the address has to suffice.
  const bool related = same_token ||
                       ((lone->restored || lone->shrunken) && (same_urls || same_ca)) ||
                       (same_urls && (same_ca || found.has_etcd_files()));
  if (!related && keys.is_shared()) {
    return base::WithAdvice(
        absl::FailedPreconditionError(UnrelatedData(config, keys, *lone).message()),
        "move the keyring away, and run `pintle cluster create` or `pintle cluster join`, which "
        "save that data first");
  }
  if (!related) return UnrelatedData(config, keys, *lone);
  if (keys.is_shared()) return absl::OkStatus();
  Log(spdlog::level::warn, "the keyring names several members, but this cluster has one",
      {{"advice", "add the others with `pintle member add`"}});
  return absl::OkStatus();
}

}  // namespace pintle::server
