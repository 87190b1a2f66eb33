#include "server/undo/history/helm_record.h"

#include <string_view>

#include "base/shell_word.h"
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

std::string HelmRecord::CommandToReturnTo(int64_t earlier_revision) const {
  const std::string name = base::ShellWord(release);
  return StrCat(earlier_revision == 0 ? StrCat("helm uninstall ", name)
                                      : StrCat("helm rollback ", name, " ", earlier_revision),
                " -n ", base::ShellWord(name_space));
}

}  // namespace pintle::server::undo
