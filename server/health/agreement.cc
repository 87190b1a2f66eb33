#include "server/health/agreement.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace pintle::server::health {
namespace {

// The members' names, by the value that they have.
using Groups = std::map<std::string, std::vector<std::string>>;

constexpr char kPlaintext[] = "identity";

std::string GroupsText(const Groups& groups) {
  return absl::StrJoin(groups, "; ", [](std::string* out, const auto& group) {
    absl::StrAppend(out, absl::StrJoin(group.second, ", "), ": ",
                    group.first.empty() ? "not set" : group.first);
  });
}

std::string RolloutAdvice(const Survey& survey, const std::string& advice) {
  const bool all_run = std::ranges::all_of(survey.members, &MemberReport::responds);
  return all_run ? advice : "Before you restart another member, start those that are down.";
}

void CompareReleases(const Survey& survey, std::vector<Finding>& found) {
  Groups releases;
  std::vector<std::string> too_old;
  std::string downgrade;
  for (const MemberReport& report : survey.members) {
    if (!report.facts) continue;
    releases[report.facts->ReleaseText()].push_back(report.label());
    if (const Details* details = report.details()) {
      downgrade = std::max(downgrade, details->downgrade_target);
    }
    if (report.facts->is_too_old()) too_old.push_back(report.label());
  }
  const std::string finish = RolloutAdvice(survey, "Finish the upgrade, one member at a time.");
  if (!too_old.empty()) {
    found.push_back(Problem(
        kinds::kReleaseTooOld,
        absl::StrCat("the release of ", absl::StrJoin(too_old, ", "),
                     " is older than 1.3.0, and cannot be in one cluster with 1.4.0 or later (",
                     GroupsText(releases), ")"),
        "Upgrade those members to 1.3.0 first, or stop all members and upgrade them together."));
  } else if (releases.size() > 1) {
    found.push_back(Warning(
        kinds::kReleasesDiffer,
        absl::StrCat("the members run different releases (", GroupsText(releases), ")"), finish));
  }
  if (downgrade.empty()) return;
  found.push_back(Warning(kinds::kLevelHeld,
                          absl::StrCat("a downgrade to ", downgrade, " holds the feature level"),
                          "When you no longer need a rollback, run `pintle upgrade finish`."));
}

void CompareSettings(const Survey& survey, std::vector<Finding>& found) {
  std::map<std::string, Groups> settings;
  for (const MemberReport& report : survey.members) {
    const Details* details = report.details();
    if (details == nullptr) continue;
    for (const auto& [name, value] : details->settings)
      settings[name][value].push_back(report.label());
    if (!details->ignored_keys.empty()) {
      found.push_back(Warning(kinds::kSettingIgnored,
                              absl::StrCat(report.label(),
                                           " ignores an unknown key or invalid value "
                                           "in its configuration file: ",
                                           absl::StrJoin(details->ignored_keys, ", ")),
                              "Correct or remove it, and restart the member. Its log has the line.",
                              report.subject()));
    }
    if (details->forces_new_cluster) {
      found.push_back(Warning(kinds::kForcedNewCluster,
                              report.label() + " was started with force-new-cluster",
                              "Remove the setting: it would apply again after a restore, or to an "
                              "empty data directory.",
                              report.subject()));
    }
  }
  for (const auto& [name, groups] : settings) {
    if (groups.size() < 2) continue;
    found.push_back(
        Warning(kinds::kSettingDiffers,
                absl::StrCat("the members differ in ", name, " (", GroupsText(groups), ")"),
                RolloutAdvice(survey, "Give them the same value, and restart them one at a time."),
                {name}));
  }
}

// As the API server chooses them: by the resource's own rule, its group's, or the one for all.
std::vector<std::string> KeysFor(const KeyIds& rules, const std::string& resource) {
  const size_t dot = resource.find('.');
  const std::string group = dot == std::string::npos ? "*." : "*" + resource.substr(dot);
  for (const std::string& rule : {resource, group, std::string("*.*")}) {
    const auto found = rules.find(rule);
    if (found != rules.end() && !found->second.empty()) return found->second;
  }
  return {kPlaintext};
}

std::optional<Finding> CompareKeysOf(const std::string& resource,
                                     const std::map<std::string, const KeyIds*>& members) {
  Groups writers;
  for (const auto& [name, rules] : members)
    writers[KeysFor(*rules, resource).front()].push_back(name);
  const auto key_text = [](const std::string& id) {
    return id == kPlaintext ? "in plaintext" : "with the encryption key " + id;
  };
  // The majority comes first, so that the finding names the member that differs.
  std::vector<std::pair<std::string, std::vector<std::string>>> by_size(writers.begin(),
                                                                        writers.end());
  std::ranges::stable_sort(by_size, std::greater(),
                           [](const auto& each) { return each.second.size(); });
  for (const auto& [key, names] : by_size) {
    for (const auto& [reader, rules] : members) {
      if (std::ranges::count(KeysFor(*rules, resource), key) > 0) continue;
      return Problem(kinds::kKeyMissing,
                     absl::StrCat(reader, " cannot read the ", resource, " that ", names.front(),
                                  " writes ", key_text(key)),
                     "Give all members the same api-encryption-provider-config, with every key "
                     "that any of them has used (docs/keys.md).",
                     {resource});
    }
  }
  if (writers.size() < 2) return std::nullopt;
  return Warning(kinds::kKeysDiffer,
                 absl::StrCat("the members write ", resource, " with different encryption keys (",
                              GroupsText(writers), ")"),
                 "Finish rolling out the encryption configuration (docs/keys.md).", {resource});
}

// A rule with identity alone exempts its resource on purpose, but hardly the Secrets.
std::optional<Finding> FindIdentityFirst(const std::string& resource, const KeyIds& rules) {
  const std::vector<std::string> keys = KeysFor(rules, resource);
  if (keys.front() != kPlaintext || (keys.size() == 1 && resource != "secrets"))
    return std::nullopt;
  return Warning(
      kinds::kEncryptionOff,
      absl::StrCat(resource, " are written in plaintext: identity is their first provider"),
      "Put a provider with a key before identity in the encryption configuration, and "
      "then rewrite the objects (docs/keys.md).",
      {resource});
}

void CompareEncryption(const Survey& survey, std::vector<Finding>& found) {
  std::map<std::string, const KeyIds*> members;
  std::set<std::string> resources;
  std::set<std::string> plaintext;
  for (const MemberReport& report : survey.members) {
    const Details* details = report.details();
    if (details == nullptr || !details->encryption) continue;
    members[report.label()] = &*details->encryption;
    for (const auto& [resource, keys] : *details->encryption) resources.insert(resource);
    plaintext.insert(details->plaintext.begin(), details->plaintext.end());
    if (details->unreadable.empty()) continue;
    found.push_back(Problem(
        kinds::kObjectsUnreadable,
        absl::StrCat(report.label(), " cannot read objects in ",
                     absl::StrJoin(details->unreadable, ", "), " with its encryption settings"),
        details->encryption->empty()
            ? "Set api-encryption-provider-config, with the keys that they were written with."
            : "Add the keys that they were written with to its encryption configuration, and "
              "identity if some are in plaintext.",
        report.subject()));
  }
  for (const std::string& resource : resources) {
    std::optional<Finding> finding = CompareKeysOf(resource, members);
    if (!finding) finding = FindIdentityFirst(resource, *members.begin()->second);
    if (finding) found.push_back(*std::move(finding));
  }
  if (plaintext.empty()) return;
  found.push_back(Warning(
      kinds::kObjectsInPlaintext,
      absl::StrCat("objects in ", absl::StrJoin(plaintext, ", "), " are still stored in plaintext"),
      "Once all members encrypt, rewrite the objects (docs/keys.md)."));
}

void CompareRotation(const Survey& survey, std::vector<Finding>& found) {
  Groups steps;
  Groups rotations;
  for (const MemberReport& report : survey.members) {
    const Details* details = report.details();
    if (details == nullptr || details->rotation_id.empty()) continue;
    const bool rotates = !details->rotation_step.empty();
    steps[rotates ? details->rotation_step : "none"].push_back(report.label());
    if (rotates) rotations[details->rotation_id].push_back(report.label());
  }
  if (rotations.empty()) return;
  if (rotations.size() > 1) {
    found.push_back(Problem(
        kinds::kRotationsDiffer,
        absl::StrCat("the members are in different key rotations (", GroupsText(rotations), ")"),
        "Do not switch keys. Give all members the keyrings of one `pintle certs --rotate=start`."));
    return;
  }
  const bool is_rolled_out =
      steps.size() == 1 && steps.begin()->second.size() == survey.members.size();
  const std::string next =
      steps.contains("start")
          ? "Reissue the clients' credentials, then run `pintle certs --rotate=switch`"
          : "Replace the service account tokens, then run `pintle certs --rotate=finish`";
  found.push_back(Warning(
      kinds::kRotationUnfinished,
      absl::StrCat("a key rotation is in progress (step by member: ", GroupsText(steps), ")"),
      is_rolled_out
          ? next + " (docs/certificates.md)."
          : RolloutAdvice(survey, "Finish rolling out the newest keyrings before the next step.")));
}

}  // namespace

void DiagnoseAgreement(const Survey& survey, std::vector<Finding>& found) {
  CompareReleases(survey, found);
  CompareSettings(survey, found);
  CompareEncryption(survey, found);
  CompareRotation(survey, found);
}

}  // namespace pintle::server::health
