#include "server/undo/apply/kubectl_advice.h"

#include <utility>

#include "base/shell_word.h"
#include "object/text.h"
#include "server/undo/plan/undo_request.h"

namespace pintle::server::undo {

std::string AdvisedKubectl(const LiveApi& api, std::vector<std::string> arguments) {
  if (!api.kubeconfig().empty()) arguments.push_back("--kubeconfig=" + api.kubeconfig());
  std::string line = "\n  kubectl";
  for (const std::string& word : arguments) StrAppend(&line, " ", base::ShellWord(word));
  return line;
}

std::string AdvisedPatch(const LiveApi& api, const ObjectReference& object,
                         const nlohmann::json& patch, const std::string& type) {
  // A CRD's singular need not be its kind in lower case, but kubectl also takes the kind.
  const size_t slash = object.api_version.find('/');
  const std::string kind = slash == std::string::npos
                               ? Lower(object.kind)
                               : StrCat(object.kind, ".", object.api_version.substr(0, slash));
  std::vector<std::string> arguments = {"patch", StrCat(kind, "/", object.name)};
  if (!object.name_space.empty()) arguments.insert(arguments.end(), {"-n", object.name_space});
  arguments.insert(arguments.end(), {"--type=" + type, "-p", patch.dump()});
  return AdvisedKubectl(api, std::move(arguments));
}

}  // namespace pintle::server::undo
