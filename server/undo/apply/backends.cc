#include "server/undo/apply/backends.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/json_selectors.h"
#include "object/text.h"
#include "server/undo/apply/kubectl_advice.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

bool FailsWritesOf(const nlohmann::json& webhook, std::string_view group, std::string_view plural) {
  return Str(webhook, "failurePolicy") != "Ignore" &&
         RulesCover(Array(webhook, "rules"), group, plural);
}

ObjectReference BackendPart(const char* kind, const nlohmann::json& service_reference) {
  return {"v1", kind, std::string(Str(service_reference, "namespace")),
          std::string(Str(service_reference, "name"))};
}

const nlohmann::json& PodLabelsOf(const nlohmann::json& workload) {
  return At(workload,
            IsKind(workload, "Pod") ? "metadata.labels" : "spec.template.metadata.labels");
}

// The planned one whose pods a live Service selects.
const PlannedObject* WorkloadBehind(const nlohmann::json& service, const ObjectPlan& plan) {
  const nlohmann::json& selector = At(service, "spec.selector");
  if (selector.empty()) return nullptr;
  for (const PlannedObject& each : plan.objects) {
    if (!each.should_exist() ||
        At(each.outline(), "metadata.namespace") != At(service, "metadata.namespace"))
      continue;
    const nlohmann::json workload = each.past.Unpack();
    if (Int(workload, "spec.replicas", 1) > 0 && MatchesMap(selector, PodLabelsOf(workload)))
      return &each;
  }
  return nullptr;
}

bool AwaitsService(const ObjectReference& service, const ObjectPlan& plan) {
  const PlannedObject* planned = plan.Find("Service", service.name_space, service.name);
  return planned != nullptr && planned->action == UndoAction::kCreate;
}

bool IsBackendReady(const nlohmann::json& service_reference, const ObjectPlan& plan, LiveApi& api) {
  const ObjectReference name = BackendPart("Service", service_reference);
  const nlohmann::json service = api.Get(name).value_or(nlohmann::json());
  const PlannedObject* workload = WorkloadBehind(service, plan);
  if (service.is_null() || AwaitsService(name, plan) ||
      (workload != nullptr && workload->needs_write()))
    return false;
  const nlohmann::json endpoints =
      api.Get(BackendPart("Endpoints", service_reference)).value_or(nlohmann::json());
  return std::ranges::any_of(Array(endpoints, "subsets"), [](const nlohmann::json& subset) {
    return !Array(subset, "addresses").empty();
  });
}

absl::Status CheckWebhookSparesBackend(const nlohmann::json& webhook, const ObjectPlan& plan,
                                       LiveApi& api) {
  const ObjectReference name = BackendPart("Service", At(webhook, "clientConfig.service"));
  if (name.name.empty() || Str(webhook, "failurePolicy") == "Ignore") return absl::OkStatus();
  if (AwaitsService(name, plan))
    return absl::FailedPreconditionError("it waits for its Service/" + name.name);
  if (!FailsWritesOf(webhook, "", "pods") && !FailsWritesOf(webhook, "apps", "replicasets"))
    return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json service, api.Get(name));
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json name_space,
                          api.Get({"v1", "Namespace", "", name.name_space}));
  const PlannedObject* workload = WorkloadBehind(service, plan);
  if (workload == nullptr ||
      !SelectorMatches(At(webhook, "objectSelector"), PodLabelsOf(workload->past.Unpack())) ||
      !SelectorMatches(At(webhook, "namespaceSelector"), At(name_space, "metadata.labels")))
    return absl::OkStatus();
  // Not until one is ready: a server may need its configuration for that.
  PINTLE_ASSIGN_OR_RETURN(const std::vector<nlohmann::json> pods,
                          api.List({"v1", "Pod", name.name_space, ""}));
  for (const nlohmann::json& pod : pods) {
    if (!IsBeingDeleted(pod) && MatchesMap(At(service, "spec.selector"), PodLabelsOf(pod)))
      return absl::OkStatus();
  }
  return absl::UnavailableError(StrCat("it would reject the pods of its own backend ",
                                       workload->label, ", which has none yet"));
}

}  // namespace

bool MayBlockPlan(const nlohmann::json& object, const ObjectPlan& plan, LiveApi& api) {
  if (!IsBuiltInObject(object)) return false;
  if (IsKind(object, "APIService"))
    return !At(object, "spec.service").is_null() &&
           !IsBackendReady(At(object, "spec.service"), plan, api);
  return std::ranges::any_of(Array(object, "webhooks"), [&](const nlohmann::json& webhook) {
    if (const nlohmann::json& service = At(webhook, "clientConfig.service"); !service.is_null())
      return Str(webhook, "failurePolicy") != "Ignore" && !IsBackendReady(service, plan, api);
    // The cluster does not show whether a URL responds.
    return std::ranges::any_of(plan.objects, [&](const PlannedObject& each) {
      return each.needs_write() &&
             FailsWritesOf(webhook, ApiGroupOf(each.outline()), BuiltInPluralOf(each.outline()));
    });
  });
}

absl::Status CheckBackendHasReturned(const nlohmann::json& object, const ObjectPlan& plan,
                                     LiveApi& api) {
  // An unavailable APIService would keep the namespace of its Service from ending its deletion.
  const ObjectReference name = BackendPart("Service", At(object, "spec.service"));
  if (AwaitsService(name, plan))
    return absl::FailedPreconditionError("it waits for its Service/" + name.name);
  for (const nlohmann::json& webhook : Array(object, "webhooks"))
    PINTLE_RETURN_IF_ERROR(CheckWebhookSparesBackend(webhook, plan, api));
  return absl::OkStatus();
}

std::string AdviseOnWebhooks(const std::string& errors, LiveApi& api) {
  constexpr std::string_view kUnreachable = "failed calling webhook ";
  if (!Contains(errors, kUnreachable)) return "";
  std::vector<std::string> lines;
  for (const char* kind : {"MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"}) {
    for (const nlohmann::json& configuration :
         api.List({"admissionregistration.k8s.io/v1", kind, "", ""})
             .value_or(std::vector<nlohmann::json>())) {
      for (const nlohmann::json& webhook : Array(configuration, "webhooks")) {
        const std::string_view name = Str(webhook, "name");
        if (Str(webhook, "failurePolicy") == "Ignore" ||
            !Contains(errors, StrCat(kUnreachable, Quoted(name))))
          continue;
        const auto command = [&](const char* policy) {
          const nlohmann::json entry = {{"name", name}, {"failurePolicy", policy}};
          return AdvisedPatch(api, ReferenceTo(configuration),
                              {{"webhooks", nlohmann::json::array({entry})}}, "strategic");
        };
        lines.push_back(
            StrCat("The webhook ", name, " does not respond. To admit all requests without it:",
                   command("Ignore"), "\nTo enforce it again after the undo:", command("Fail")));
      }
    }
  }
  return object::Join(lines, "\n");
}

}  // namespace pintle::server::undo
