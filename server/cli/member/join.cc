// Adding and replacing a member. The lost member is removed first: it did not count toward any
// quorum, and the new one gets its vote only once it has caught up, so no step lowers availability.
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/cluster_changes.h"
#include "server/cli/member/keyring_update.h"
#include "server/cli/member/own_writes.h"
#include "server/cli/member/procedures.h"
#include "server/keyring/member_addresses.h"
#include "server/replica/peers/peer_address.h"
#include "server/storage/descriptor.h"
#include "server/takeover/layout.h"

namespace pintle::server::cli {
namespace {

using Identity = std::optional<storage::DataDirIdentity>;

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

// This machine may run an unrelated member, so its own URLs are not asked first.
std::vector<std::string> OtherPeerUrls(const Config& config, const std::vector<std::string>& own) {
  std::vector<std::string> urls;
  for (const InitialMember& member : config.initial_cluster) {
    if (!std::ranges::is_permutation(member.peer_urls, own))
      urls.insert(urls.end(), member.peer_urls.begin(), member.peer_urls.end());
  }
  return urls;
}

bool HoldsDataOf(const Identity& identity, const Survey& survey, const MemberReport* report) {
  return identity && report != nullptr && survey.FindByData(*identity) == report;
}

// This machine's member has yielded, or has served apart from the surveyed cluster.
bool HasPartedFrom(const Config& config, const Survey& survey) {
  if (YieldedIn(config)) return true;
  const std::optional<replica::Meeting> meeting =
      replica::ReadMeeting(*storage::MakePosixFileSystem(), OwnDataDir(config))
          .value_or(std::nullopt);
  const std::vector<replica::Standing> timelines = survey.Timelines();
  return meeting && timelines.size() == 1 && meeting->own.IsApartFrom(timelines.front());
}

// A restore lists the members that it has left out, under the same IDs.
bool IsOfOtherTimeline(const Config& config, const Survey& survey) {
  if (HasPartedFrom(config, survey)) return true;
  const std::vector<replica::Standing> timelines = survey.Timelines();
  if (timelines.empty() || timelines.front().timeline.kind != replica::Timeline::Kind::kRestored)
    return false;
  const std::optional<replica::Timeline> own = StoredTimeline(config);
  return own && !own->is_pending() && own->id != timelines.front().timeline.id;
}

// A member that has yielded to another timeline is still listed there, but cannot return.
std::string ReplacedBy(const JoinRequest& request, const Installation& installation,
                       const Survey& survey) {
  const Identity identity = IdentityOf(installation.config);
  if (!request.replaced.empty() || !identity || !HasPartedFrom(installation.config, survey))
    return request.replaced;
  const MemberReport* listed = survey.FindByData(*identity);
  return listed != nullptr && listed->has_started() ? listed->label() : "";
}

absl::Status PlanNewData(const Installation& installation, const Connector& connector,
                         const Survey& survey, const JoinRequest& request, Plan& plan) {
  const Identity identity = IdentityOf(installation.config);
  const std::vector<replica::Standing> timelines = survey.Timelines();
  Successor cluster{.name = "the cluster"};
  // Two histories of one timeline have the same revisions for different writes.
  const std::optional<replica::Meeting> meeting = YieldedIn(installation.config);
  if (identity && !timelines.empty() && !(meeting && meeting->is_fork())) {
    // A cluster that was founded again with the same flags has the same IDs.
    const bool was_founded_again =
        timelines.front().timeline.kind == replica::Timeline::Kind::kFirst &&
        survey.FindByData(*identity) == nullptr && !survey.list.WasRemoved(identity->member_id);
    if (!was_founded_again) cluster.lineage = timelines.front().lineage();
    cluster.is_running = !was_founded_again;
  }
  PINTLE_RETURN_IF_ERROR(
      PlanStopAndSave(installation, connector, cluster, request.saves_backup, plan).status());
  // With an empty data directory and "new", a start would found a cluster.
  PINTLE_RETURN_IF_ERROR(PlanStartMode(installation, "existing", plan));
  PINTLE_RETURN_IF_ERROR(PlanSettingAside(installation, plan));
  plan.steps.push_back({"prepare the member's empty directories", [&installation] {
                          PINTLE_RETURN_IF_ERROR(RemoveUnfinishedRestore(installation.config));
                          return CreateDirectories(installation);
                        }});
  return absl::OkStatus();
}

// The member to remove; null: none.
absl::StatusOr<const MemberReport*> FindReplaced(const Installation& installation,
                                                 const Survey& survey, const NewMember& self,
                                                 const std::string& name) {
  if (name.empty()) return nullptr;
  const MemberReport* own = survey.FindByUrls(self.urls());
  const MemberReport* old = FindByName(survey, name, installation.config);
  if (old == nullptr) {
    // An earlier run or a recovery may have removed it. The cluster keeps only the IDs of removed
    // members, but a name is mistyped if there are none, or if a member is down that is not just
    // joining.
    const auto& listed = installation.config.initial_cluster;
    const bool was_replaced =
        own != nullptr && !survey.list.removed.empty() &&
        std::ranges::all_of(survey.members, [own](const MemberReport& each) {
          return each.responds || (&each == own && (!own->has_started() || !own->votes()));
        });
    if (was_replaced || std::ranges::count(listed, name, &InitialMember::name) > 0) return nullptr;
    return Obstacle(
        absl::StrCat("the cluster has no member named ", name),
        "`pintle status` lists the members. If it was removed already, use `pintle member add`.");
  }
  const bool holds_data = HoldsDataOf(IdentityOf(installation.config), survey, old);
  const bool works = old->responds && !old->is_repairing();
  if (old == own && (!old->has_started() || (holds_data && (works || old->member.promotes_itself))))
    return nullptr;  // the replacement itself
  if (old != own && HoldsDataOf(IdentityOf(installation.config), survey, own)) {
    return Obstacle(
        absl::StrCat("this machine is already the member ", own->label()),
        absl::StrCat("Run this command on the machine that takes the place of ", name, "."));
  }
  if (old != own && works) {
    return Obstacle(
        absl::StrCat(old->label(), " is still running"),
        "To retire a healthy member, use `pintle member add` and then `pintle member remove`.");
  }
  return old;
}

absl::Status CheckNoConflict(const Installation& installation, const Survey& survey,
                             const NewMember& self, const MemberReport* old) {
  const Identity identity = IdentityOf(installation.config);
  const MemberReport* own = survey.FindByUrls(self.urls());
  for (const MemberReport& report : survey.members) {
    if (&report == old) continue;
    const bool holds_data = HoldsDataOf(identity, survey, &report);
    if (&report != own && holds_data) {
      return Obstacle(absl::StrCat("this machine holds the data of member ", report.label()),
                      "Run this command on the new member's machine.");
    }
    const bool same_name = report.member.name == self.config.name;
    if (&report == own ? report.has_started() && !(holds_data && same_name) : same_name) {
      return Obstacle(absl::StrCat("the cluster already has the member ", report.label(), " at ",
                                   absl::StrJoin(report.member.peer_urls, ",")),
                      absl::StrCat("Choose another name and address or, if that member is lost, "
                                   "use `pintle member replace ",
                                   report.label(), "`."));
    }
  }
  return absl::OkStatus();
}

// Members that will promote themselves count as voters already.
absl::Status CheckCanGrow(const Survey& survey, const MemberReport* old) {
  size_t voters = 0;
  size_t responding = 0;
  for (const MemberReport& report : survey.members) {
    if (&report == old || report.member.is_learner) continue;
    ++voters;
    responding += report.responds ? 1 : 0;
  }
  if (voters == 1 || 2 * responding > voters + 1) return absl::OkStatus();
  return Obstacle(
      absl::StrCat("only ", responding, " of ", voters, " members respond, too few to add another"),
      "Start the others first, or drop lost ones with `pintle member remove`.");
}

std::optional<std::string> JoinProgress(const Survey& survey,
                                        const std::vector<std::string>& urls) {
  const MemberReport* own = survey.FindByUrls(urls);
  if (own == nullptr) return "the member is not in the cluster's list";
  if (!own->responds) return "the member is starting, or receiving a snapshot";
  if (!own->has_started() || own->member.promotes_itself)
    return absl::StrCat("applied ", own->applied, " of ", survey.Newest()->applied, " log entries");
  return std::nullopt;
}

absl::Status PlanMembership(const Connector& connector, const Survey& survey, const NewMember& self,
                            const MemberReport* old, Plan& plan) {
  const MemberReport* own = survey.FindByUrls(self.urls());
  const bool add = own == nullptr || own == old;
  if (!add && old == nullptr) return absl::OkStatus();
  if (add) PINTLE_RETURN_IF_ERROR(CheckCanGrow(survey, old));
  PINTLE_ASSIGN_OR_RETURN(const AdminClient client,
                          ConnectAsRoot(connector, survey, old == nullptr ? 0 : old->member.id));
  if (old != nullptr) plan.steps.push_back(RemoveMemberStep(client, *old));
  if (add) plan.steps.push_back(AddMemberStep(client, self.config.name, self.urls()));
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
  PINTLE_RETURN_IF_ERROR(CheckQuorum(survey));
  PINTLE_ASSIGN_OR_RETURN(
      const MemberReport* old,
      FindReplaced(installation, survey, self, ReplacedBy(request, installation, survey)));
  PINTLE_RETURN_IF_ERROR(CheckNoConflict(installation, survey, self, old));

  Plan plan;
  const std::string& name = self.config.name;
  const MemberReport* own = survey.FindByUrls(self.urls());
  const bool has_data = own != old && !IsOfOtherTimeline(installation.config, survey) &&
                        HoldsDataOf(IdentityOf(installation.config), survey, own);
  if (has_data && old == nullptr && !JoinProgress(survey, self.urls())) {
    if (!request.replaced.empty() &&
        FindByName(survey, request.replaced, installation.config) == nullptr)
      plan.notes.push_back(absl::StrCat("The cluster has no member named ", request.replaced, "."));
    plan.notes.push_back(name + " is a running member; nothing to do.");
    if (request.replaced == name)
      plan.notes.emplace_back("To rebuild its data from the others, stop it first.");
    return plan;
  }
  if (old != nullptr && old->member.is_learner && !old->member.promotes_itself)
    plan.notes.push_back(absl::StrCat(old->label(), " was a learner, but its replacement votes."));
  plan.is_dangerous = old != nullptr || (!has_data && IdentityOf(installation.config));
  PINTLE_RETURN_IF_ERROR(has_data ? PlanStartMode(installation, "existing", plan)
                                  : PlanNewData(installation, connector, survey, request, plan));
  PINTLE_RETURN_IF_ERROR(PlanMembership(connector, survey, self, old, plan));
  PINTLE_RETURN_IF_ERROR(PlanNewKeyring(installation, survey, self, old, plan));
  if (installation.supervisor == nullptr || installation.config_file.empty()) {
    const bool stays_learner =
        own != nullptr && own != old && own->member.is_learner && !own->member.promotes_itself;
    plan.notes.push_back(absl::StrCat(
        "Start ", name, " now. ",
        stays_learner ? "It stays a learner."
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

absl::StatusOr<Config> RejoinIfLost(Installation installation, const Connector& connector) {
  Config& config = installation.config;
  const std::vector<std::string>& urls = config.initial_advertise_peer_urls;
  const auto files = storage::MakePosixFileSystem();
  PINTLE_RETURN_IF_ERROR(takeover::CheckFormat(*files, OwnDataDir(config)));
  const Identity identity = IdentityOf(config);
  const absl::StatusOr<Survey> survey =
      TakeSurvey(connector, OtherPeerUrls(config, urls), identity ? identity->cluster_id : 0);
  if (!survey.ok() || config.force_new_cluster) return config;
  const MemberReport* own = survey->FindByUrls(urls);
  const bool same_id = own != nullptr && (!identity || identity->member_id == own->member.id);
  const bool lost = same_id && own->has_started() && !HoldsDataOf(identity, *survey, own);
  const bool removed = identity ? survey->list.WasRemoved(identity->member_id) : own == nullptr;
  if (lost || removed || (!identity && own->member.promotes_itself))
    config.initial_cluster_state = "existing";
  if (!lost && !removed) return config;
  if (const auto data = OpenStopped(config);
      lost && data.ok() && (*data)->Meta(replica::kRestoredMeta).ok()) {
    return Obstacle(
        "this member's data is restored from a backup, but the other members still run the "
        "previous cluster",
        "Restore them from the same file, or empty this member's data directory.");
  }
  // Whatever starts the member also provides its files, which may be read-only.
  installation.supervisor = nullptr;
  installation.keyring.reset();
  PINTLE_ASSIGN_OR_RETURN(Plan plan, PlanJoin(installation, connector,
                                              {.replaced = config.name, .check_address = false}));
  plan.notes.clear();
  PINTLE_RETURN_IF_ERROR(Execute(plan, {.confirmed = true}));
  return config;
}

}  // namespace pintle::server::cli
