#include "server/undo/plan/undo_request.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/shell_word.h"
#include "object/text.h"

namespace pintle::server::undo {
namespace {

std::string AdvisedCommand(std::string command, const UndoRequest& request,
                           const std::vector<std::string_view>& without, std::string_view words) {
  for (const UndoRequest::Argument& each : request.arguments) {
    if (std::ranges::count(without, each.name) == 0) StrAppend(&command, " ", each.text);
  }
  if (!words.empty()) StrAppend(&command, " ", words);
  if (!request.member_flags.empty()) command += " --";
  for (const std::string& flag : request.member_flags)
    StrAppend(&command, " ", base::ShellWord(flag));
  return command;
}

}  // namespace

std::string UndoRequest::Again(const std::vector<std::string_view>& without,
                               std::string_view words) const {
  return AdvisedCommand("pintle undo", *this, without, words);
}

std::string UndoRequest::Restore(std::string_view key, int64_t revision) const {
  std::string words = "--etcd-key " + base::ShellWord(key);
  if (const std::optional<ObjectKey> object = selection.keys.Parse(key)) {
    words = StrCat(base::ShellWord(StrCat(Lower(object->Type()), "/", object->name)),
                   object->name_space.empty() ? "" : " -n " + base::ShellWord(object->name_space));
  }
  return AdvisedCommand(StrCat("pintle undo ", words, " --at ", revision, " --overwrite"), *this,
                        {"object", "--namespace", "--etcd-key", "--prefix", "--kind", "--by",
                         "--since", "--until", "--at", "--only", "--exclude", "--overwrite",
                         "--force-conflicts", "--delete-created", "--dry-run"},
                        "");
}

std::string UndoRequest::HistoryCommand() const {
  return AdvisedCommand("pintle history", *this,
                        {"--by", "--at", "--only", "--exclude", "--overwrite", "--force-conflicts",
                         "--delete-created", "--kubeconfig", "--timeout", "--dry-run", "--endpoint",
                         "--cacert", "--cert", "--key", "--insecure-skip-tls-verify", "--user"},
                        "");
}

}  // namespace pintle::server::undo
