#include "client/controllers/namespace/namespace_status.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace pintle::client::controllers {
namespace {

// How a condition reads when there is nothing to tell, and when there is.
struct NamespaceCondition {
  const char* type;
  const char* good_reason;
  const char* good_message;
  const char* bad_reason;
};
constexpr NamespaceCondition kNamespaceConditions[] = {
    {"NamespaceDeletionDiscoveryFailure", "ResourcesDiscovered",
     "All resources successfully discovered", "DiscoveryFailed"},
    {"NamespaceDeletionGroupVersionParsingFailure", "ParsedGroupVersions",
     "All legacy kube types successfully parsed", "GroupVersionParsingFailed"},
    {"NamespaceDeletionContentFailure", "ContentDeleted",
     "All content successfully deleted, may be waiting on finalization", "ContentDeletionFailed"},
    {"NamespaceContentRemaining", "ContentRemoved", "All content successfully removed",
     "SomeResourcesRemain"},
    {"NamespaceFinalizersRemaining", "ContentHasNoFinalizers",
     "All content-preserving finalizers finished", "SomeFinalizersRemain"},
};

std::string Counted(const std::map<std::string, int64_t>& counts, const char* between) {
  return absl::StrJoin(counts, ", ", [&](std::string* out, const auto& count) {
    absl::StrAppend(out, count.first, between, count.second, " resource instances");
  });
}

// What is to be told under each type, in their order; empty: nothing.
std::vector<std::string> Messages(const NamespaceFindings& findings) {
  std::vector<std::string> messages(std::size(kNamespaceConditions));
  messages[0] = findings.discovery_failure;
  if (!findings.failures.empty()) {
    std::vector<std::string> sorted = findings.failures;
    std::sort(sorted.begin(), sorted.end());
    messages[2] = absl::StrCat("Failed to delete all resource types, ", sorted.size(),
                               " remaining: ", absl::StrJoin(sorted, ", "));
  }
  if (!findings.remaining.empty()) {
    messages[3] =
        absl::StrCat("Some resources are remaining: ", Counted(findings.remaining, " has "));
  }
  if (!findings.finalizers.empty()) {
    messages[4] = absl::StrCat("Some content in the namespace has finalizers remaining: ",
                               Counted(findings.finalizers, " in "));
  }
  return messages;
}

}  // namespace

Json NamespaceConditions(const Json& current, const NamespaceFindings& findings, absl::Time now) {
  const std::vector<std::string> messages = Messages(findings);
  Json conditions = Json::array();
  for (size_t i = 0; i < messages.size(); ++i) {
    const NamespaceCondition& words = kNamespaceConditions[i];
    const bool good = messages[i].empty();
    const Json& before = FindCondition(current, words.type);
    const char* status = good ? "False" : "True";
    const bool changed = Str(before, "status") != status;
    conditions.push_back(
        {{"type", words.type},
         {"status", status},
         {"reason", good ? words.good_reason : words.bad_reason},
         {"message", good ? words.good_message : messages[i]},
         {"lastTransitionTime", changed ? Json(Rfc3339(now)) : At(before, "lastTransitionTime")}});
  }
  return conditions;
}

}  // namespace pintle::client::controllers
