#include "server/undo/history/helm_record.h"

#include <string_view>

#include "object/dotted_path.h"
#include "object/text.h"

namespace pintle::server::undo {

std::optional<HelmRecord> HelmRecord::Of(const ObjectKey& object) {
  constexpr std::string_view kPrefix = "sh.helm.release.v1.";  // then RELEASE.vREVISION
  if ((object.resource != "secrets" && object.resource != "configmaps") ||
      !object.name.starts_with(kPrefix))
    return std::nullopt;
  const std::string_view rest = object.name.substr(kPrefix.size());
  const size_t suffix = rest.rfind(".v");
  int64_t revision = 0;
  if (suffix == std::string_view::npos || !ParseInteger(rest.substr(suffix + 2), revision) ||
      revision < 1 || rest.starts_with('-'))
    return std::nullopt;
  return HelmRecord{std::string(object.name_space), std::string(rest.substr(0, suffix)), revision};
}

std::string ReleaseOfObject(const nlohmann::json& object) {
  const nlohmann::json& annotations = At(object, "metadata.annotations");
  const auto annotation = [&](const char* name) {
    return annotations.contains(name) ? Str(annotations[name], "") : "";
  };
  const std::string_view name = annotation(kHelmReleaseName);
  return name.empty() ? "" : StrCat(annotation(kHelmReleaseNamespace), "/", name);
}

}  // namespace pintle::server::undo
