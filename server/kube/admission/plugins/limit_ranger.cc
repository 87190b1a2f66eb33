// LimitRanger: what containers, pods and claims may ask for in a namespace, and what they get when
// they say nothing. Source: kube-apiserver, plugin/pkg/admission/limitranger.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "object/model/document/path.h"
#include "object/quantity.h"
#include "object/text.h"
#include "server/kube/admission/amounts.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/read_range.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kLimitRangerNote = "kubernetes.io/limit-ranger";

bool MaySetResources(const AdmissionRequest& request) {
  return request.is_create() || request.context.info.handler() == SubresourceHandler::kResize;
}

Result<Done> KnowLimitRanges(AdmissionRequest& request) {
  static const Resource* const row = FindResource("", "v1", "limitranges");
  if (request.limit_ranges) return Done{};
  const std::string& name_space = request.context.info.name_space;
  Result<std::vector<Stored>> ranges =
      ReadRange(request.view, *row, CollectionRange(*row, name_space));
  if (!ranges.ok())
    return UnreadableGuard(StrCat("a LimitRange in namespace ", name_space),
                           ranges.error().message);
  request.limit_ranges = *std::move(ranges);
  for (const Stored& each : *request.limit_ranges)
    request.plan.txn.guards.push_back(
        {StorageKey(*row, {name_space, Name(each.object)}), each.mod_revision});
  return Done{};
}

// resources[list] gets what it lacks of `defaults`; the names of that.
std::vector<std::string> FillIn(Json& container, const char* list, const Json& defaults) {
  std::vector<std::string> filled;
  if (!defaults.is_object()) return filled;
  Json& amounts = MakeObject(MakeObject(container, "resources"), list);
  for (const auto& [name, amount] : defaults.items()) {
    if (SetDefault(amounts, name.c_str(), amount)) filled.push_back(name);
  }
  return filled;
}

void FillInContainers(Json& spec, const char* containers, const char* called, const Json& limit,
                      std::vector<std::string>& notes) {
  ForEach(spec, containers, [&](Json& container) {
    const auto note = [&](const std::vector<std::string>& filled, const char* what) {
      if (filled.empty()) return;
      notes.push_back(StrCat(Join(filled, ", "), " ", what, " for ", called, " ",
                             StringAt(container, {"name"})));
    };
    const std::vector<std::string> limits = FillIn(container, "limits", At(limit, {"default"}));
    note(FillIn(container, "requests", At(limit, {"defaultRequest"})), "request");
    note(limits, "limit");
  });
}

// What a limit is held against: a container, a claim, or a pod as a whole.
struct Asked {
  Amounts requests;
  Amounts limits;
};

std::string UsageText(const char* bound, const std::string& name, const std::string& type,
                      const Quantity& amount) {
  return StrCat(bound, " ", name, " usage per ", type, " is ", amount.Canonical());
}

const Quantity* FindAmount(const Amounts& amounts, const std::string& name) {
  const auto found = amounts.find(name);
  return found == amounts.end() ? nullptr : &found->second;
}

std::string CheckLeast(const std::string& type, const std::string& name, const Quantity& least,
                       const Asked& asked) {
  const Quantity* request = FindAmount(asked.requests, name);
  const Quantity* limit = FindAmount(asked.limits, name);
  const std::string text = UsageText("minimum", name, type, least);
  if (request == nullptr) return StrCat(text, ".  No request is specified");
  if (*request < least) return StrCat(text, ", but request is ", request->Canonical());
  if (limit != nullptr && *limit < least)
    return StrCat(text, ", but limit is ", limit->Canonical());
  return "";
}

std::string CheckMost(const std::string& type, const std::string& name, const Quantity& most,
                      const Asked& asked) {
  const Quantity* request = FindAmount(asked.requests, name);
  const Quantity* limit = FindAmount(asked.limits, name);
  const std::string text = UsageText("maximum", name, type, most);
  const bool is_claim = type == "PersistentVolumeClaim";  // which has no limits
  if (is_claim && request == nullptr) return StrCat(text, ".  No request is specified");
  if (!is_claim && limit == nullptr) return StrCat(text, ".  No limit is specified");
  if (!is_claim && most < *limit) return StrCat(text, ", but limit is ", limit->Canonical());
  if (request != nullptr && most < *request)
    return StrCat(text, ", but request is ", request->Canonical());
  return "";
}

std::string CheckRatio(const std::string& type, const std::string& name, const Quantity& most,
                       const Asked& asked) {
  constexpr double kRoundingError = 1e-12;
  const Quantity* request = FindAmount(asked.requests, name);
  const Quantity* limit = FindAmount(asked.limits, name);
  const std::string text =
      StrCat(name, " max limit to request ratio per ", type, " is ", most.Canonical(), ", but ");
  if (request == nullptr || request->is_zero())
    return StrCat(text, "no request is specified or request is 0");
  if (limit == nullptr || limit->is_zero())
    return StrCat(text, "no limit is specified or limit is 0");
  const double ratio = limit->AsDouble() / request->AsDouble();
  if (ratio <= most.AsDouble() * (1 + kRoundingError)) return "";
  return StrCat(text, "provided ratio is ", absl::StrFormat("%.6f", ratio));
}

constexpr size_t kMaxLimitProblems = 100;

void CheckLimit(const Json& limit, const Asked& asked, std::vector<std::string>& problems) {
  const std::string type = StringAt(limit, {"type"});
  const auto check = [&](const char* list, auto check_one) {
    for (const auto& [name, amount] : ReadAmounts(At(limit, {list}))) {
      std::string problem = check_one(type, name, amount, asked);
      if (problems.size() >= kMaxLimitProblems) return;
      const bool known = std::find(problems.begin(), problems.end(), problem) != problems.end();
      if (!problem.empty() && !known) problems.push_back(std::move(problem));
    }
  };
  check("min", CheckLeast);
  check("max", CheckMost);
  if (type != "PersistentVolumeClaim") check("maxLimitRequestRatio", CheckRatio);
}

void CheckPodLimit(const Json& limit, const Json& spec, std::vector<std::string>& problems) {
  const std::string type = StringAt(limit, {"type"});
  if (type == "Pod")
    CheckLimit(limit, {PodAmounts(spec, "requests"), PodAmounts(spec, "limits")}, problems);
  if (type != "Container") return;
  for (const char* list : {"containers", "initContainers"}) {
    for (const Json& container : At(spec, {list})) {
      const Json& resources = At(container, {"resources"});
      CheckLimit(limit,
                 {ReadAmounts(At(resources, {"requests"})), ReadAmounts(At(resources, {"limits"}))},
                 problems);
    }
  }
}

// Upstream tells all problems with one limit range, in brackets when there are several.
template <typename CheckOne>
Result<Done> CheckLimitRanges(AdmissionRequest& request, const Json& object, CheckOne check) {
  KUBE_RETURN_IF_ERROR(KnowLimitRanges(request));
  for (const Stored& each : *request.limit_ranges) {
    std::vector<std::string> problems;
    for (const Json& limit : At(each.object, {"spec", "limits"})) check(limit, problems);
    if (problems.size() == 1) return RefusedByAdmission(request, object, problems.front());
    if (!problems.empty())
      return RefusedByAdmission(request, object, StrCat("[", Join(problems, ", "), "]"));
  }
  return Done{};
}

}  // namespace

Result<Done> SetDefaultLimits(AdmissionRequest& request, Json& pod) {
  if (!MaySetResources(request)) return Done{};
  KUBE_RETURN_IF_ERROR(KnowLimitRanges(request));
  for (const Stored& each : *request.limit_ranges) {
    std::vector<std::string> notes;
    for (const Json& limit : At(each.object, {"spec", "limits"})) {
      if (StringAt(limit, {"type"}) != "Container") continue;
      FillInContainers(pod["spec"], "containers", "container", limit, notes);
      FillInContainers(pod["spec"], "initContainers", "init container", limit, notes);
    }
    if (notes.empty()) continue;
    MakeObject(pod["metadata"], "annotations")[kLimitRangerNote] =
        StrCat("LimitRanger plugin set: ", Join(notes, "; "));
  }
  return Done{};
}

Result<Done> CheckPodLimits(AdmissionRequest& request, const Json& pod) {
  if (!MaySetResources(request)) return Done{};
  return CheckLimitRanges(request, pod, [&](const Json& limit, std::vector<std::string>& problems) {
    CheckPodLimit(limit, At(pod, {"spec"}), problems);
  });
}

Result<Done> CheckClaimLimits(AdmissionRequest& request, const Json& claim) {
  const Json& requests = At(claim, {"spec", "resources", "requests"});
  const bool is_same =
      !request.is_create() && requests == At(*request.old, {"spec", "resources", "requests"});
  if (is_same) return Done{};  // it has been let in before
  const Asked asked{ReadAmounts(requests), {}};
  return CheckLimitRanges(request, claim,
                          [&](const Json& limit, std::vector<std::string>& problems) {
                            if (StringAt(limit, {"type"}) == "PersistentVolumeClaim")
                              CheckLimit(limit, asked, problems);
                          });
}

}  // namespace pintle::server::kube
