#include "server/undo/history/command_groups.h"

#include <algorithm>
#include <string_view>

#include "base/shell_word.h"
#include "object/text.h"

namespace pintle::server::undo {
namespace {

bool BeginsHelmUninstall(const ObjectChange& record) {
  return record.helm_status == "uninstalling" && record.helm_status_before != "uninstalling";
}

bool ContinuesGroup(const ObjectChange& change, const ChangeGroup& group) {
  constexpr absl::Duration kMaxPauseInHelm = absl::Minutes(5);  // its default --timeout
  const ChangeAuthor& first = group.first.author;
  const absl::Duration pause = group.open_record.empty() ? kMaxPauseInCommand : kMaxPauseInHelm;
  return first.agent == change.author.agent && first.SharesCommandWith(change.author) &&
         change.is_time_known && change.time <= group.last_time + pause;
}

}  // namespace

std::string ChangeGroup::UndoCommand() const {
  const ChangeAuthor& author = first.author;
  if (!author.session.empty()) return StrCat("pintle undo ", CommandIdOf(author), flags.source);
  // If undo reversed only the objects, Helm's newest record would still describe the wrong ones,
  // and the next upgrade would start from that. Helm itself writes both, also after later upgrades.
  if (!helm_advice->helm_command.empty()) return helm_advice->helm_command;
  const std::string window =
      StrCat("pintle undo --since ",
             std::min(first.revision, deployment ? deployment->first : INT64_MAX), " --until ",
             last_revision, author.name().empty() ? "" : " --by " + base::ShellWord(author.name()));
  // The new record goes with the other objects that were created, whichever kinds are shown.
  if (deployment) return StrCat(window, helm_advice->undo_flags, flags.source);
  // A release returns whole with its records, whichever kinds and namespace the history shows.
  const std::string name_space = uninstalls && !flags.name_space.empty()
                                     ? " -n " + base::ShellWord(record->name_space)
                                     : flags.name_space;
  return StrCat(window, name_space, uninstalls ? "" : flags.targets,
                has_edits ? " --overwrite" : "", flags.source);
}

std::shared_ptr<const ChangeGroup> CommandGroups::Add(const ObjectChange& change) {
  const ChangeAuthor& author = change.author;
  const std::string who =
      author.session.empty() ? StrCat("user ", author.name()) : CommandIdOf(author);
  // The suggested revisions select by the user alone, so they end before its next command.
  for (const std::string_view name : {author.name(), author.impersonator}) {
    if (const std::string other = StrCat("user ", name); other != who && !name.empty())
      last_of_author_.Erase(other);
  }
  std::shared_ptr<ChangeGroup> group = GroupOf(change, who);
  if (group == nullptr) group = std::make_shared<ChangeGroup>(ChangeGroup{flags_, change});
  last_of_author_.Put(who, group);
  if (const auto record = HelmRecord::Of(keys_.Parse(change.key).value_or(ObjectKey())))
    NoteHelmRecord(change, *record, group);
  group->last_revision = change.revision;
  group->last_time = change.time;
  group->has_edits |= change.kind == ChangeKind::kEdited && group->open_record != change.key;
  return group;
}

std::shared_ptr<ChangeGroup> CommandGroups::GroupOf(const ObjectChange& change,
                                                    const std::string& who) {
  const std::shared_ptr<ChangeGroup>* const found = last_of_author_.Find(who);
  std::shared_ptr<ChangeGroup> last = found == nullptr ? nullptr : *found;
  if (!change.author.session.empty() || (last && change.revision == last->last_revision))
    return last;
  const ObjectKey object = keys_.Parse(change.key).value_or(ObjectKey());
  const std::optional<HelmRecord> record = HelmRecord::Of(object);
  if (record && (change.kind == ChangeKind::kCreated || BeginsHelmUninstall(change)))
    return nullptr;
  // One author may deploy several releases at once.
  const std::string release = record ? record->QualifiedRelease() : change.helm_release;
  const std::shared_ptr<ChangeGroup>* const own = deployment_of_release_.Find(release);
  if (own != nullptr && ContinuesGroup(change, **own)) return *own;
  if (last == nullptr || !ContinuesGroup(change, *last)) return nullptr;
  if (!last->deployment) return last;
  if (!release.empty()) return release == last->record->QualifiedRelease() ? last : nullptr;
  // A hook does not name its release. Behind kube-apiserver, where all users look alike, a change
  // in another namespace is more likely somebody else's.
  const bool is_elsewhere =
      !object.name_space.empty() && object.name_space != last->record->name_space;
  return is_elsewhere && change.author.name().empty() ? nullptr : last;
}

void CommandGroups::NoteHelmRecord(const ObjectChange& change, const HelmRecord& record,
                                   const std::shared_ptr<ChangeGroup>& group) {
  // A record is pending while Helm deploys it, and is written again before each hook. A new one
  // that cannot be read is taken to be pending, too.
  const bool is_pending = change.helm_status.starts_with("pending") ||
                          (change.kind == ChangeKind::kCreated && change.helm_status.empty());
  const bool ends = change.helm_status_before.starts_with("pending") &&
                    (change.helm_status == "deployed" || change.helm_status == "failed");
  const bool is_uninstalling = change.helm_status == "uninstalling";
  if (is_pending || is_uninstalling) {
    group->open_record = change.key;
  } else if (group->open_record == change.key) {
    group->open_record.clear();
  }
  if (is_uninstalling || (!is_pending && group->open_record.empty()))
    deployment_of_release_.Erase(record.QualifiedRelease());
  if (is_pending || ends || is_uninstalling) group->record = record;
  group->uninstalls |= is_uninstalling;
  if (group->deployment || !(is_pending || ends)) return;
  group->deployment = HelmDeployment{change.key, change.create_revision};
  if (is_pending) deployment_of_release_.Put(record.QualifiedRelease(), group);
  std::erase_if(deployments_, [](const auto& each) { return each.expired(); });
  deployments_.push_back(group);
}

void CommandGroups::FindHelmCommands(const archive::ChangeSource& source,
                                     const ObjectDecoder& decoder) {
  last_of_author_ = {};  // so that only the groups of rows are left
  deployment_of_release_ = {};
  for (const std::weak_ptr<ChangeGroup>& each : deployments_) {
    const std::shared_ptr<ChangeGroup> group = each.lock();
    if (group == nullptr || !group->first.author.session.empty()) continue;
    group->deployment->last = group->last_revision;
    group->helm_advice = AdviceToReverse(*group->deployment, source, keys_, decoder);
  }
}

}  // namespace pintle::server::undo
