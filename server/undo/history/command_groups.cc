#include "server/undo/history/command_groups.h"

#include <string_view>

#include "base/shell_word.h"
#include "object/text.h"

namespace pintle::server::undo {
namespace {

bool BeginsHelmUninstall(const ObjectChange& record) {
  return record.helm_status == "uninstalling" && record.helm_status_before != "uninstalling";
}

bool ContinuesGroup(const ObjectChange& change, bool begins_helm, const ChangeGroup& group) {
  constexpr absl::Duration kMaxPauseInHelm = absl::Minutes(5);  // its default --timeout
  if (!change.author.session.empty() || change.revision == group.last_revision) return true;
  const ChangeAuthor& first = group.first.author;
  const absl::Duration pause = group.open_record.empty() ? kMaxPauseInCommand : kMaxPauseInHelm;
  return !begins_helm && first.agent == change.author.agent &&
         first.SharesCommandWith(change.author) && change.is_time_known &&
         change.time <= group.last_time + pause;
}

void NoteHelmRecord(const ObjectChange& change, const HelmRecord& record, ChangeGroup& group) {
  // A record is pending while Helm deploys it. One that cannot be read is taken to be so, too.
  const bool begins = change.kind == ChangeKind::kCreated &&
                      (change.helm_status.empty() || change.helm_status.starts_with("pending"));
  const bool ends = change.helm_status_before.starts_with("pending") &&
                    (change.helm_status == "deployed" || change.helm_status == "failed");
  if (!group.deployed && (begins || ends)) {
    group.deployed = record;
    if (change.helm_status == "pending-install" || change.helm_status_before == "pending-install") {
      group.superseded_revision = 0;
    } else if (group.superseded_revision == 0) {
      group.superseded_revision = record.revision - 1;
    }
  }
  // After a failed upgrade, the revision that was in force is not the one just before.
  if (change.helm_status_before == "deployed" && change.helm_status == "superseded")
    group.superseded_revision = record.revision;
  group.uninstalls |= BeginsHelmUninstall(change);
}

}  // namespace

std::string ChangeGroup::UndoCommand() const {
  const ChangeAuthor& author = first.author;
  if (!author.session.empty()) return StrCat("pintle undo ", CommandIdOf(author), flags.source);
  // If undo reversed the objects, Helm's newest record would still describe the wrong ones, and the
  // next upgrade would start from that. Helm itself writes both, also after later upgrades.
  if (deployed) return deployed->CommandToReturnTo(superseded_revision);
  // A release returns whole, with its records, whichever kinds the history shows.
  return StrCat("pintle undo --since ", first.revision, " --until ", last_revision,
                author.name().empty() ? "" : " --by " + base::ShellWord(author.name()),
                flags.name_space, uninstalls ? "" : flags.targets, has_edits ? " --overwrite" : "",
                flags.source);
}

std::shared_ptr<const ChangeGroup> CommandGroups::Add(const ObjectChange& change) {
  const ChangeAuthor& author = change.author;
  const std::optional<HelmRecord> record =
      HelmRecord::Of(keys_.Parse(change.key).value_or(ObjectKey()));
  const bool begins_helm =
      record && (change.kind == ChangeKind::kCreated || BeginsHelmUninstall(change));
  const std::string who =
      author.session.empty() ? StrCat("user ", author.name()) : CommandIdOf(author);
  // The suggested revisions select by the user alone, so they end before its next command.
  for (const std::string_view name : {author.name(), author.impersonator}) {
    if (const std::string other = StrCat("user ", name); other != who && !name.empty())
      last_of_author_.Erase(other);
  }
  std::shared_ptr<ChangeGroup>* last = last_of_author_.Find(who);
  if (last == nullptr || !ContinuesGroup(change, begins_helm, **last))
    last = last_of_author_.Put(who, std::make_shared<ChangeGroup>(ChangeGroup{flags_, change}));
  ChangeGroup& group = **last;
  if (record) NoteHelmRecord(change, *record, group);
  if (begins_helm || group.open_record == change.key)
    group.open_record = begins_helm ? change.key : "";
  group.last_revision = change.revision;
  group.last_time = change.time;
  group.has_edits |= change.kind == ChangeKind::kEdited && !begins_helm;
  return *last;
}

}  // namespace pintle::server::undo
