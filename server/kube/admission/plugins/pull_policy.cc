// AlwaysPullImages: a pod cannot run a private image that another pod has left on the node.
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kContainerLists[] = {"initContainers", "containers", "ephemeralContainers"};

// The policy is immutable, so an older pod could otherwise not be updated.
bool KeepsItsImages(const AdmissionRequest& request, const Json& pod) {
  if (request.is_create()) return false;
  std::set<std::string> known;
  for (const char* list : kContainerLists)
    known.merge(ValuesOf(At(*request.old, {"spec", list}), "image"));
  for (const char* list : kContainerLists) {
    for (const std::string& image : ValuesOf(At(pod, {"spec", list}), "image")) {
      if (!known.contains(image)) return false;
    }
  }
  return true;
}

}  // namespace

Result<Done> PullImagesAlways(AdmissionRequest& request, Json& pod) {
  if (KeepsItsImages(request, pod)) return Done{};
  Json& spec = MakeObject(pod, "spec");
  for (const char* list : kContainerLists)
    ForEach(spec, list, [](Json& container) { container["imagePullPolicy"] = "Always"; });
  ForEach(spec, "volumes", [](Json& volume) {
    if (volume.contains("image")) volume["image"]["pullPolicy"] = "Always";
  });
  return Done{};
}

Result<Done> CheckImagesArePulled(AdmissionRequest& request, const Json& pod) {
  if (KeepsItsImages(request, pod)) return Done{};
  std::string complaint;
  const auto check = [&](const char* list, std::string_view field, const auto& policy_of) {
    const Json& items = At(pod, {"spec", list});
    for (size_t i = 0; i < items.size() && complaint.empty(); ++i) {
      if (const std::string policy = policy_of(items[i]); policy != "Always")
        complaint =
            StrCat("spec.", list, "[", i, "].", field, ": Unsupported value: ", Quoted(policy),
                   R"(: supported values: "Always")");
    }
  };
  for (const char* list : kContainerLists)
    check(list, "imagePullPolicy",
          [](const Json& each) { return StringAt(each, {"imagePullPolicy"}); });
  check("volumes", "image.pullPolicy", [](const Json& each) {
    return each.contains("image") ? StringAt(each, {"image", "pullPolicy"}) : "Always";
  });
  if (complaint.empty()) return Done{};
  return RefusedByAdmission(request, pod, complaint);
}

}  // namespace pintle::server::kube
