#include "server/cli/upgrade/workload_check.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/percent.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/model/codec/decode.h"
#include "object/model/document/json_limits.h"
#include "object/model/kinds/apps/template_check.h"
#include "object/text.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/terminal.h"
#include "server/health/finding.h"

namespace pintle::server::cli {
namespace {

struct CheckedWorkloads {
  size_t all = 0, invalid = 0;
};

void CheckWorkload(const kube::Resource& resource, const nlohmann::json& item,
                   CheckedWorkloads& counts) {
  kube::Json object = kube::ParseJsonText(item.dump());
  const absl::Status decoded =
      kube::DecodeObject(*kube::BuiltInSchema().Find(resource.definition), object, nullptr);
  if (decoded.ok()) resource.set_defaults(object);
  const std::vector<std::string> problems = decoded.ok()
                                                ? kube::TemplateProblems(resource, object)
                                                : std::vector{std::string(decoded.message())};
  ++counts.all;
  if (problems.empty()) return;
  ++counts.invalid;
  Say(StrCat(resource.kind, " ", Str(item, "metadata.namespace"), "/", Str(item, "metadata.name")));
  for (std::string problem : problems) {
    std::ranges::replace_if(problem, absl::ascii_iscntrl, '?');  // a path may have a user's key
    Say("  " + problem);
  }
}

absl::Status CheckWorkloads(HttpApi& api, const kube::Resource& resource,
                            CheckedWorkloads& counts) {
  const std::string path = StrCat(resource.group.empty() ? "/api/" : "/apis/",
                                  resource.group_version(), "/", resource.plural, "?limit=100");
  for (std::string next;;) {
    const absl::StatusOr<nlohmann::json> page = api.Read(path + next);
    // A group may be disabled, but a server without the core group is no Kubernetes API.
    if (absl::IsNotFound(page.status()) && !resource.group.empty() && next.empty())
      return absl::OkStatus();
    PINTLE_RETURN_IF_ERROR(page.status());
    if (Str(*page, "kind") != resource.kind + "List")
      return absl::InvalidArgumentError("the response is not a list");
    for (const nlohmann::json& item : Array(*page, "items")) CheckWorkload(resource, item, counts);
    if (Str(*page, "metadata.continue").empty()) return absl::OkStatus();
    next = "&continue=" + base::PercentEncode(Str(*page, "metadata.continue"));
  }
}

}  // namespace

absl::Status CheckAllWorkloads(HttpApi& api) {
  CheckedWorkloads counts;
  std::vector<std::string> forbidden;
  for (const kube::Resource& resource : kube::AllResources()) {
    if (!kube::HasTemplates(resource)) continue;
    const absl::Status listed = CheckWorkloads(api, resource, counts);
    if (absl::IsPermissionDenied(listed)) {
      forbidden.push_back(resource.plural);
    } else if (!listed.ok()) {
      return {listed.code(),
              StrCat("cannot list ", resource.plural, ": ", std::string(listed.message()))};
    }
  }
  if (!forbidden.empty())
    return Obstacle(
        "the check is incomplete: this user may not list " + pintle::Join(forbidden, ", "),
        "Run it as a user who may list them in all namespaces.");
  if (counts.invalid > 0)
    return Obstacle(StrCat(counts.invalid, " of ", counts.all,
                           " workloads would create objects that this release rejects"),
                    "Fix their templates before you upgrade.");
  Say(StrCat("Workloads checked: ", counts.all, ". This release accepts their templates."));
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
