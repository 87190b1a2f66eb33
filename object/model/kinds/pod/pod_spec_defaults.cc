#include <re2/re2.h>

#include <string_view>

#include "object/model/document/path.h"
#include "object/model/kinds/pod/pod_annotations.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/quantity.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// Calls `visit` for object[name] when that is an object.
template <typename Visit>
void With(Json& object, const char* name, Visit visit) {
  const auto it = object.find(name);
  if (it != object.end() && it->is_object()) visit(*it);
}

// Always for a well-formed reference with the tag "latest", or with neither a tag nor a digest.
const char* PullPolicyOf(const std::string& image) {
  if (image.find(':', image.rfind('/') + 1) != std::string::npos && !Contains(image, ":latest"))
    return "IfNotPresent";
  static const re2::RE2 kLatest([] {
    const char* label = "[[:alnum:]]+(-+[[:alnum:]]+)*";
    const char* part = "[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*";
    return StrCat("((", label, "(\\.", label, R"()*|\[[[:xdigit:]:]+\])(:\d+)?/)?)", part, "(/",
                  part, ")*(:latest(@sha(256:[a-f0-9]{64}|384:[a-f0-9]{96}|512:[a-f0-9]{128}))?)?");
  }());
  const bool is_id =
      image.size() == 64 && image.find_first_not_of("0123456789abcdef") == std::string::npos;
  return !is_id && re2::RE2::FullMatch(image, kLatest) ? "Always" : "IfNotPresent";
}

// Of ResourceRequirements, or the overhead of a spec.
void RoundResources(Json& resources) {
  for (const char* name : {"limits", "requests", "overhead"}) {
    With(resources, name, [](Json& list) {
      for (auto& [resource, value] : list.items()) {
        if (!value.is_string()) continue;
        absl::StatusOr<Quantity> quantity = Quantity::Parse(value.get_ref<const std::string&>());
        if (!quantity.ok()) continue;
        quantity->RoundUpToMilli();
        value = quantity->Canonical();
      }
    });
  }
}

void SetContainerDefaults(Json& container) {
  if (!container.contains("imagePullPolicy"))
    SetDefault(container, "imagePullPolicy", PullPolicyOf(StringAt(container, {"image"})));
  RoundResources(MakeObject(container, "resources"));
}

void SetVolumeDefaults(Json& volume) {
  if (volume.size() <= (volume.contains("name") ? 1U : 0U)) volume["emptyDir"] = Json::object();
  With(volume, "image", [](Json& image) {
    SetDefault(image, "pullPolicy", PullPolicyOf(StringAt(image, {"reference"})));
  });
}

// On the host's network a port is the host's.
void SetHostPorts(Json& container) {
  ForEach(container, "ports",
          [](Json& port) { SetDefault(port, "hostPort", IntAt(port, {"containerPort"})); });
}

void SetRequestsFromLimits(Json& container) {
  With(container, "resources", [](Json& resources) {
    const Json limits = resources.value("limits", Json());
    if (!limits.is_object()) return;
    for (const auto& [name, value] : limits.items()) {
      SetDefault(MakeObject(resources, "requests"), name.c_str(), value);
    }
  });
}

std::string JoinContainers(const Json& pod_spec, const char* member) {
  std::string text;
  for (const Json& container : At(pod_spec, {"containers"})) {
    if (!text.empty()) text += ",";
    text += StringAt(container, {member});
  }
  return text;
}

}  // namespace

void SetPodSpecDefaults(Json& spec) {
  if (!spec.is_object()) return;
  SetDefault(spec, "securityContext", Json::object());
  // One value under two names.
  const std::string account = StringAt(spec, {"serviceAccountName"});
  if (!account.empty()) {
    spec["serviceAccount"] = account;
  } else if (const std::string old_name = StringAt(spec, {"serviceAccount"}); !old_name.empty()) {
    spec["serviceAccountName"] = old_name;
  }
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"}) {
    ForEach(spec, list, SetContainerDefaults);
  }
  ForEach(spec, "volumes", SetVolumeDefaults);
  RoundResources(spec);
  With(spec, "resources", RoundResources);
}

void SetPodOnlyDefaults(Json& spec) {
  if (!spec.is_object()) return;
  SetDefault(spec, "enableServiceLinks", true);
  for (const char* list : {"initContainers", "containers"}) {
    ForEach(spec, list, SetRequestsFromLimits);
    if (At(spec, {"hostNetwork"}) == true) ForEach(spec, list, SetHostPorts);
  }
  if (IntAt(spec, {"terminationGracePeriodSeconds"}) < 0) spec["terminationGracePeriodSeconds"] = 1;
}

void SetPodTemplateDefaults(Json& owner_spec) {
  Json& pod_template = MakeObject(owner_spec, "template");
  DropInitContainerAnnotations(pod_template);
  // Always printed, as a null.
  SetDefault(MakeObject(pod_template, "metadata"), "creationTimestamp", nullptr);
  SetPodSpecDefaults(MakeObject(pod_template, "spec"));
}

std::string QosClass(const Json& spec) {
  bool guaranteed = true;
  bool anything = false;
  const auto count = [&](const Json& holder) {
    for (const char* resource : {"cpu", "memory"}) {
      const auto amount = [&](const char* list, Quantity otherwise) {
        const std::string text = StringAt(holder, {"resources", list, resource});
        return text.empty() ? otherwise : Quantity::Parse(text).value_or(otherwise);
      };
      const Quantity limit = amount("limits", {}), request = amount("requests", limit);
      if (Quantity() < limit || Quantity() < request) anything = true;
      if (!(Quantity() < limit) || request != limit) guaranteed = false;
    }
  };
  const Json& shared = At(spec, {"resources"});
  if (!At(shared, {"limits"}).empty() || !At(shared, {"requests"}).empty()) {
    count(spec);
  } else {
    for (const char* list : {"initContainers", "containers"}) {
      for (const Json& container : At(spec, {list})) count(container);
    }
  }
  if (!anything) return "BestEffort";
  return guaranteed ? "Guaranteed" : "Burstable";
}

std::string ContainerNames(const Json& pod_spec) { return JoinContainers(pod_spec, "name"); }

std::string ContainerImages(const Json& pod_spec) { return JoinContainers(pod_spec, "image"); }

}  // namespace pintle::model
