#include "server/undo/apply/helm_warnings.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/shell_word.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/undo/history/helm_record.h"
#include "server/undo/history/helm_reversal.h"

namespace pintle::server::undo {
namespace {

struct RecordedDeployment {
  HelmRecord record;
  HelmDeployment deployment;
  std::string status{};  // the record's newest; empty: it is gone
  ChangeAuthor author{};
};

struct ReversedRelease {
  // The first and last revisions of the writes of its objects that the undo reverses.
  std::vector<std::pair<int64_t, int64_t>> writes;
  std::set<std::string> deleted_records;              // by the undo
  std::map<int64_t, RecordedDeployment> deployments;  // by the revision that created the record
};
using ReversedReleases = std::map<std::string, ReversedRelease>;

ReversedReleases ReleasesOfChoices(const std::vector<UndoChoice>& choices, const ObjectKeys& keys) {
  ReversedReleases releases;
  for (const UndoChoice& choice : choices) {
    const Life& life = *choice.life;
    if (life.last->release.empty()) continue;
    ReversedRelease& release = releases[life.last->release];
    const bool is_left = !choice.why_left.empty();
    const auto add = [&release](int64_t revision) {
      release.writes.emplace_back(revision, revision);
    };
    if (const auto record = HelmRecord::Of(keys.Parse(life.key).value_or(ObjectKey()))) {
      if (choice.is_unwanted && !is_left) release.deleted_records.insert(life.key);
      // The selection has an upgrade, whatever that has written. Of an install, nothing is
      // reversed unless one of its objects is.
      if (choice.is_unwanted && record->revision > 1) add(life.creation->revision);
    } else if (!is_left) {
      if (choice.is_unwanted) add(life.creation->revision);
      if (choice.is_lost && life.deletion) add(life.deletion->revision);
      for (const Life::Edit& edit : life.edits)
        release.writes.emplace_back(edit.revision, edit.after->mod_revision);
    }
  }
  std::erase_if(releases, [](const auto& each) { return each.second.writes.empty(); });
  return releases;
}

// Those that were under way after the revision `after`.
absl::Status ReadDeployments(const Past& past, const ObjectDecoder& decoder, const ObjectKeys& keys,
                             int64_t after, ReversedReleases& releases) {
  const auto record_of = [&](std::string_view key) {
    return HelmRecord::Of(keys.Parse(key).value_or(ObjectKey()));
  };
  const auto is_wanted = [&](std::string_view key) {
    const std::optional<HelmRecord> record = record_of(key);
    return record && releases.contains(record->QualifiedRelease());
  };
  const auto add = [&](const archive::Change& change, const kv::KeyValue* before) {
    const kv::KeyValue pair = archive::CopyOf(change.pair);
    const std::string status =
        change.id.tombstone ? "" : LifeVersion::Of(pair, &decoder)->helm_status;
    const bool is_pending = status.starts_with("pending");
    const bool was_pending =
        before != nullptr && LifeVersion::Of(*before, &decoder)->helm_status.starts_with("pending");
    const int64_t created =
        change.id.tombstone && before != nullptr ? before->create_revision : pair.create_revision;
    const HelmRecord record = record_of(pair.key).value_or(HelmRecord());
    auto& deployments = releases[record.QualifiedRelease()].deployments;
    if (is_pending || was_pending) {
      RecordedDeployment seen{record, {pair.key, created}, status, ChangeAuthor(change.author)};
      if (!change.id.tombstone && LifeVersion::Of(pair, &decoder)->is_foreign)
        seen.author = ChangeAuthor();
      deployments.try_emplace(created, std::move(seen)).first->second.deployment.last =
          is_pending ? INT64_MAX : change.id.revision.main;
    }
    if (const auto known = deployments.find(created); known != deployments.end())
      known->second.status = status;
    return absl::OkStatus();
  };
  const auto always = [](const archive::Change&) { return true; };
  return past.changes().ReadEdits({is_wanted, after}, always, add).status();
}

std::string HelmAdviceText(const absl::StatusOr<HelmAdvice>& advice,
                           const HelmDeployment& deployment, std::string_view author,
                           const UndoRequest& request) {
  if (!advice.ok())
    return "Cannot tell how to reverse it: " + std::string(advice.status().message());
  if (!advice->helm_command.empty()) return "To reverse it, run: " + advice->helm_command;
  return StrCat(
      "Only another undo can reverse it. ", kHelmWindowCaution, " Run: ",
      request.Again(
          {"object", "--namespace", "--kind", "--by", "--since", "--until", "--at", "--only",
           "--exclude", "--overwrite", "--delete-created", "--dry-run"},
          StrCat("--since ", deployment.first, " --until ", deployment.last,
                 author.empty() ? "" : " --by " + base::ShellWord(author), advice->undo_flags)));
}

}  // namespace

absl::Status WarnOfHelmDeployments(const Past& past, const ObjectDecoder& decoder,
                                   const Selector& selector, const std::vector<UndoChoice>& choices,
                                   ObjectPlan& plan) {
  const ObjectKeys& keys = selector.selection.keys;
  ReversedReleases releases = ReleasesOfChoices(choices, keys);
  if (releases.empty() || !selector.has_later_changes) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(ReadDeployments(past, decoder, keys, selector.after, releases));
  for (const auto& [name, release] : releases) {
    const RecordedDeployment* oldest = nullptr;  // of which the undo reverses something
    const RecordedDeployment* kept = nullptr;
    for (const auto& [created, each] : release.deployments) {
      for (const auto& [first, last] : release.writes) {
        if (oldest == nullptr && first <= each.deployment.last && last >= created) oldest = &each;
      }
      // Helm's next upgrade does not start from a revision that has failed.
      if (oldest != nullptr && (each.status == "deployed" || each.status.starts_with("pending")) &&
          !release.deleted_records.contains(each.deployment.record_key))
        kept = &each;
    }
    if (kept == nullptr) continue;
    HelmDeployment all = oldest->deployment;
    all.last = kept->deployment.last;
    if (all.last == INT64_MAX) {  // it is still pending
      PINTLE_ASSIGN_OR_RETURN(all.last, past.RevisionAt({}));
    }
    plan.warnings.push_back(StrCat(
        "Helm keeps revision ", kept->record.revision, " of the release ",
        activity::Printable(kept->record.release), ", and its next upgrade starts from that. ",
        HelmAdviceText(AdviceToReverse(all, past.changes(), keys, decoder), all,
                       oldest->author.name(), plan.request)));
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::undo
