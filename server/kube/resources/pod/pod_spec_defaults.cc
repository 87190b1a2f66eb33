#include <string_view>

#include "object/quantity.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/pod/pod_spec.h"

namespace pintle::server::kube {
namespace {

// Calls `visit` for object[name] when that is an object.
template <typename Visit>
void With(Json& object, const char* name, Visit visit) {
  const auto it = object.find(name);
  if (it != object.end() && it->is_object()) visit(*it);
}

// Latest, or no tag and no digest: such an image may change under its name.
bool MayChange(std::string_view image) {
  if (image.find('@') != std::string_view::npos) return false;
  const size_t slash = image.rfind('/');
  if (slash != std::string_view::npos) image.remove_prefix(slash + 1);
  const size_t colon = image.rfind(':');
  return colon == std::string_view::npos || image.substr(colon + 1) == "latest";
}

const char* PullPolicyOf(std::string_view image) {
  return !image.empty() && MayChange(image) ? "Always" : "IfNotPresent";
}

void RoundResources(Json& resources) {
  for (const char* name : {"limits", "requests"}) {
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
  // Always printed, as a null.
  SetDefault(MakeObject(pod_template, "metadata"), "creationTimestamp", nullptr);
  SetPodSpecDefaults(MakeObject(pod_template, "spec"));
}

std::string QosClass(const Json& spec) {
  bool guaranteed = true;
  bool anything = false;
  const auto count = [&](const Json& holder) {
    for (const char* resource : {"cpu", "memory"}) {
      const std::string limit = StringAt(holder, {"resources", "limits", resource});
      const std::string request = StringAt(holder, {"resources", "requests", resource});
      if (!limit.empty() || !request.empty()) anything = true;
      if (limit.empty() || (!request.empty() && request != limit)) guaranteed = false;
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

}  // namespace pintle::server::kube
