// Adding and replacing a member. The lost member is removed first: it did not count toward any
// quorum, and the new one gets its vote only once it has caught up, so no step lowers availability.
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/directory_lock.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/keyring_update.h"
#include "server/cli/member/own_writes.h"
#include "server/cli/member/procedures.h"
#include "server/health/join_rules.h"
#include "server/keyring/member_addresses.h"
#include "server/replica/peers/peer_address.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli {
namespace {

// The member that this machine is to become.
struct NewMember {
  Config config;
  std::optional<keyring::Keyring> keyring;

  const std::vector<std::string>& urls() const { return config.initial_advertise_peer_urls; }
};

bool IsLocalAddress(const std::string& host) {
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), "0", &hints, &found) != 0) return false;
  bool local = false;
  for (const addrinfo* each = found; each != nullptr && !local; each = each->ai_next) {
    const storage::Descriptor probe(socket(each->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    local = bind(probe.get(), each->ai_addr, each->ai_addrlen) == 0;
  }
  freeaddrinfo(found);
  return local;
}

absl::Status CheckAddressIsLocal(const NewMember& self) {
  const auto addresses = replica::PeerAddressesOf(self.urls());
  if (std::ranges::any_of(addresses, [](const replica::PeerAddress& each) {
        return each.local || IsLocalAddress(each.host);
      }))
    return absl::OkStatus();
  return Obstacle(absl::StrCat(self.urls().front(), " is not an address of this machine"),
                  "Run this command on the new member's machine, with its NAME=ADDRESS. Behind "
                  "NAT, add --skip-address-check.");
}

bool IsMachineLocal(const std::string& url) {
  replica::PeerAddress address;
  if (!replica::ParsePeerUrl(url, address)) return false;
  const std::string& host = address.host;
  return address.local || host.starts_with("127.") || host == "localhost" || host == "::1" ||
         host == "0.0.0.0" || host == "::";
}

absl::StatusOr<NewMember> DescribeNewMember(const Installation& installation,
                                            const JoinRequest& request) {
  if (request.name.empty()) {
    PINTLE_RETURN_IF_ERROR(CheckInitialCluster(installation.config));
    return NewMember{installation.config, installation.keyring};
  }
  if (!installation.keyring) {
    return Obstacle("NAME=ADDRESS needs a keyring, and the configuration names none",
                    "Copy /etc/pintle from a member. In a cluster without keyrings, configure the "
                    "new member's name, URLs and initial-cluster, and omit NAME=ADDRESS.");
  }
  PINTLE_ASSIGN_OR_RETURN(
      std::vector<keyring::Keyring> made,
      keyring::MoreKeyrings(*installation.keyring,
                            {{request.name, keyring::WithSharedHosts(
                                                request.hosts, installation.keyring->members)}}));
  PINTLE_ASSIGN_OR_RETURN(Config config, installation.With(made.front()));
  std::vector<std::string> urls = config.initial_advertise_peer_urls;
  urls.insert(urls.end(), config.advertise_client_urls.begin(), config.advertise_client_urls.end());
  const auto addresses = replica::PeerAddressesOf(urls);
  const bool fits = std::ranges::all_of(addresses, [&](const replica::PeerAddress& each) {
    return std::ranges::count(made.front().hosts(), each.host) > 0;
  });
  if (config.name != request.name || !fits) {
    return Obstacle(
        absl::StrCat("the configuration overrides the keyring with the name ", config.name,
                     " and the URLs ", absl::StrJoin(urls, ",")),
        "Remove the name and the advertised URLs from it, or change them to this machine's.");
  }
  return NewMember{std::move(config), std::move(made.front())};
}

// A restore lists the members that it has left out, under the same IDs.
bool PrecedesRestore(const Config& config, const Survey& survey) {
  const std::vector<replica::Standing> timelines = survey.Timelines();
  if (timelines.empty() || timelines.front().timeline.kind != replica::Timeline::Kind::kRestored)
    return false;
  const std::optional<replica::Timeline> own = StoredTimeline(config);
  // The others never admit a member that has restored another state.
  if (own && own->is_pending()) {
    const MemberReport* listed = survey.FindByUrls(config.initial_advertise_peer_urls);
    return listed != nullptr && !listed->has_started();
  }
  return own && own->id != timelines.front().timeline.id;
}

health::Joiner JoinerOf(const Config& config, const NewMember& self, const Survey& survey,
                        const std::string& replaced) {
  return {.name = self.config.name,
          .urls = self.urls(),
          .data = OwnDataOf(config),
          .precedes_restore = PrecedesRestore(config, survey),
          .replaced = replaced,
          .named = replaced.empty() ? nullptr : FindByName(survey, replaced, config),
          .replaced_is_configured =
              std::ranges::count(config.initial_cluster, replaced, &InitialMember::name) > 0};
}

absl::Status PlanNewData(const Installation& installation, const Connector& connector,
                         const Survey& survey, const JoinRequest& request, Plan& plan) {
  const auto lock = std::make_shared<DirectoryLock>();  // held as long as the plan exists
  PINTLE_RETURN_IF_ERROR(lock->Take(installation.config.data_dir));
  const Successor cluster = ClusterAsSuccessor(survey, OwnDataOf(installation.config));
  PINTLE_RETURN_IF_ERROR(
      PlanStopAndSave(installation, connector, cluster, request.saves_backup, plan).status());
  // With an empty data directory and "new", a start would found a cluster.
  PINTLE_RETURN_IF_ERROR(PlanStartMode(installation, "existing", plan));
  PINTLE_RETURN_IF_ERROR(PlanSettingAside(installation, plan));
  plan.steps.push_back({"prepare the member's empty directories", [&installation, lock] {
                          PINTLE_RETURN_IF_ERROR(RemoveUnfinishedRestore(installation.config));
                          return CreateDirectories(installation);
                        }});
  return absl::OkStatus();
}

// A replacement takes its predecessor's role, so that the quorum does not change.
bool JoinsAsLearner(const health::JoinSteps& steps) {
  const MemberReport* model = steps.adds() ? steps.old : steps.own;
  return model != nullptr && model->member.is_learner && !model->member.promotes_itself;
}

absl::Status PlanMembership(const Connector& connector, const Survey& survey, const NewMember& self,
                            const health::JoinSteps& steps, Plan& plan) {
  const MemberReport* old = steps.old;
  if (!steps.adds() && old == nullptr) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const AdminClient client,
                          ConnectAsRoot(connector, survey, old == nullptr ? 0 : old->member.id));
  if (old != nullptr) plan.steps.push_back(RemoveMemberStep(client, *old));
  if (steps.adds())
    plan.steps.push_back(
        AddMemberStep(client, self.config.name, self.urls(), JoinsAsLearner(steps)));
  return absl::OkStatus();
}

absl::Status PlanNewKeyring(const Installation& installation, const Survey& survey,
                            const NewMember& self, const MemberReport* old, Plan& plan) {
  if (!self.keyring || !installation.keyring) return absl::OkStatus();
  keyring::Keyring next = *self.keyring;
  const bool renamed = old != nullptr && old->member.name != next.member;
  next.members = MembersFor(*installation.keyring, survey.list, renamed ? old->member.id : 0);
  next.members[next.member] = self.keyring->hosts();
  const size_t steps = plan.steps.size();
  PINTLE_RETURN_IF_ERROR(PlanKeyringFile(installation, next, plan));
  if (plan.steps.size() == steps) return absl::OkStatus();
  plan.notes.push_back(absl::StrCat(next.member, "'s certificates are valid for ",
                                    absl::StrJoin(next.hosts(), ", "), "."));
  plan.notes.emplace_back(
      "Run `pintle member sync` on the other members, to update their keyrings.");
  return absl::OkStatus();
}

}  // namespace

std::vector<std::string> OtherPeerUrls(const Config& config, const std::vector<std::string>& own) {
  std::vector<std::string> urls;
  for (const InitialMember& member : config.initial_cluster) {
    if (!std::ranges::is_permutation(member.peer_urls, own))
      urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
  }
  return urls;
}

health::OwnData OwnDataOf(const Config& config) {
  return health::ReadOwnData(*storage::MakePosixFileSystem(), OwnDataDir(config));
}

absl::StatusOr<Plan> PlanJoin(const Installation& installation, const Connector& connector,
                              const JoinRequest& request) {
  PINTLE_ASSIGN_OR_RETURN(const NewMember self, DescribeNewMember(installation, request));
  if (request.check_address) PINTLE_RETURN_IF_ERROR(CheckAddressIsLocal(self));
  const std::vector<std::string> others = OtherPeerUrls(installation.config, self.urls());
  if (others.empty())
    return Obstacle("the configuration lists no other member",
                    "Copy /etc/pintle from a member, or list the members in initial-cluster.");
  if (std::ranges::all_of(self.urls(), IsMachineLocal) &&
      std::ranges::none_of(others, IsMachineLocal))
    return Obstacle("the other members cannot reach " + self.urls().front(),
                    "Use this machine's network address.");
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, TakeSurvey(connector, others, 0));
  const health::Joiner joiner = JoinerOf(installation.config, self, survey, request.replaced);
  PINTLE_ASSIGN_OR_RETURN(const health::JoinSteps steps, DecideJoin(survey, joiner));
  const auto [own, old, has_data] = steps;

  Plan plan;
  const std::string& name = self.config.name;
  if (has_data && old == nullptr && !JoinProgress(survey, self.urls())) {
    if (!request.replaced.empty() && joiner.named == nullptr)
      plan.notes.push_back(absl::StrCat("The cluster has no member named ", request.replaced, "."));
    plan.notes.push_back(name + " is a running member; nothing to do.");
    if (request.replaced == name)
      plan.notes.emplace_back("To rebuild its data from the others, stop it first.");
    return plan;
  }
  plan.is_dangerous = old != nullptr || (!has_data && IdentityOf(installation.config));
  PINTLE_RETURN_IF_ERROR(has_data ? PlanStartMode(installation, "existing", plan)
                                  : PlanNewData(installation, connector, survey, request, plan));
  PINTLE_RETURN_IF_ERROR(PlanMembership(connector, survey, self, steps, plan));
  PINTLE_RETURN_IF_ERROR(PlanNewKeyring(installation, survey, self, old, plan));
  if (installation.supervisor == nullptr || installation.config_file.empty()) {
    plan.notes.push_back(
        absl::StrCat("Start ", name, " now. ",
                     JoinsAsLearner(steps)
                         ? "It stays a learner."
                         : "It gets its vote once it has caught up, which `pintle status` shows."));
    return plan;
  }
  plan.steps.push_back(StartStep(installation));
  plan.steps.push_back(
      WaitStep(absl::StrCat("wait until ", name, " has caught up"), *installation.supervisor,
               connector, others, survey.cluster_id,
               [urls = self.urls()](const Survey& now) { return JoinProgress(now, urls); }));
  plan.notes.push_back(name + " is a member of the cluster.");
  return plan;
}

}  // namespace pintle::server::cli
