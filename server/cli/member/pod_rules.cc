#include "server/cli/member/pod_rules.h"

#include "absl/strings/str_cat.h"
#include "server/health/finding.h"

namespace pintle::server::cli {
namespace {

// By its peer URL, since a member has no name until it has started. Null: there is none.
const health::MemberReport* HighestSurplusMember(const health::Survey& survey, const Config& config,
                                                 size_t replicas) {
  const std::vector<std::string> urls = PeerUrlsOfPods(config);
  for (size_t count = urls.size(); count > replicas; --count) {
    if (const health::MemberReport* found = survey.FindByUrls({urls[count - 1]})) return found;
  }
  return nullptr;
}

}  // namespace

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

ScaleDown DecideScaleDown(const health::Survey& survey, const Config& config, size_t replicas,
                          bool is_stopping, absl::Duration waited) {
  // All of these pods are killed together after 90 s, and the quorum must not need them by then.
  constexpr absl::Duration kTimeToStop = absl::Seconds(20);
  const health::MemberReport* next = HighestSurplusMember(survey, config, replicas);
  if (next == nullptr || (next->responds && !is_stopping)) return {.is_done = true};
  // A member that stops before its removal loses no client's request. But it must not stop first if
  // the removal needs its vote.
  health::VoterCount without_next = survey.CountVoters();
  if (next->votes() && next->responds) --without_next.responding;
  if (!next->responds || !without_next.majority_responds() || waited > kTimeToStop)
    return {.removed = next};
  // If this member is the next, it goes on to stop, and another pod removes it.
  return {.is_done = next == survey.FindByUrls(config.initial_advertise_peer_urls)};
}

absl::Status CheckVolumeKeys(const Config& config, const VolumeKeys& keys, const VolumeKeys& noted,
                             bool has_data) {
  if (noted.keyring == keys.keyring) {
    // A keyring without archive keys passes for an upgraded installation's, whose archive is not
    // encrypted. The member would then write its archive unencrypted too.
    if (keys.has_archive_keys || !noted.has_archive_keys) return absl::OkStatus();
    return health::Obstacle(
        config.keyring + " has lost its archive keys",
        "Put the previous Secret back. `pintle certs` of release 1.3.0 drops those keys, "
        "so rotate the keyring with this release.");
  }
  if (noted.keyring.empty() || !has_data || config.accept_data_loss) return absl::OkStatus();
  return health::Obstacle(
      "this volume's data was created with another keyring than " + config.keyring,
      "Put the previous Secret back. With this one, all client certificates are "
      "invalid, and the Kubernetes API cannot read what it has encrypted; to go on "
      "regardless, set settings.accept-data-loss for one start.");
}

}  // namespace pintle::server::cli
