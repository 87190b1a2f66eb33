#include "server/cli/undo/undo_request.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "object/text.h"

namespace pintle::server::cli {
namespace {

std::string AdvisedCommand(std::string command, const UndoRequest& request,
                           const std::vector<std::string_view>& without, std::string_view words) {
  for (const UndoRequest::Argument& each : request.arguments) {
    if (std::ranges::count(without, each.name) == 0) StrAppend(&command, " ", each.text);
  }
  if (!words.empty()) StrAppend(&command, " ", words);
  if (!request.member_flags.empty()) command += " --";
  for (const std::string& flag : request.member_flags) StrAppend(&command, " ", ShellWord(flag));
  return command;
}

}  // namespace

std::string UndoRequest::Again(const std::vector<std::string_view>& without,
                               std::string_view words) const {
  return AdvisedCommand("pintle undo", *this, without, words);
}

std::string UndoRequest::Undo(std::string_view words) const {
  return AdvisedCommand(StrCat("pintle undo ", words), *this,
                        {"object", "--namespace", "--etcd-key", "--prefix", "--kind", "--by",
                         "--since", "--until", "--at", "--only", "--exclude", "--overwrite"},
                        "");
}

std::string UndoRequest::History() const {
  return AdvisedCommand("pintle history", *this,
                        {"--by", "--at", "--only", "--exclude", "--overwrite", "--kubeconfig",
                         "--timeout", "--dry-run", "--endpoint", "--cacert", "--cert", "--key",
                         "--insecure-skip-tls-verify", "--user"},
                        "");
}

std::string UndoRequest::WordsFor(std::string_view key) const {
  const std::optional<ObjectKey> object = selection.keys.Parse(key);
  if (!object) return "--etcd-key " + ShellWord(key);
  return StrCat(ShellWord(StrCat(Lower(object->Type()), "/", object->name)),
                object->name_space.empty() ? "" : " -n " + ShellWord(object->name_space));
}

std::string ShellWord(std::string_view text) {
  const auto is_plain = [](char each) {
    return absl::ascii_isalnum(static_cast<unsigned char>(each)) ||
           Contains("+,-./:=@_", {&each, 1});
  };
  std::string word(text);
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return word;
  // A key may hold a terminal's escape sequences.
  if (std::ranges::any_of(word, absl::ascii_iscntrl)) return StrCat("$'", absl::CEscape(word), "'");
  return StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

}  // namespace pintle::server::cli
