#include "server/cli/host/unit_launch.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <sstream>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/small_file.h"

namespace pintle::server::cli {
namespace {

using Variables = std::map<std::string, std::string>;

std::vector<std::string> SplitWords(const std::string& text) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (const char c : text) {
    if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else if (quote == 0 && absl::ascii_isspace(static_cast<unsigned char>(c))) {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  std::erase(words, "");
  return words;
}

void ReadEnvironmentFile(const std::string& path, Variables& variables) {
  std::istringstream file(base::ReadOrEmpty(path));
  std::string line;
  for (std::string part; std::getline(file, part);) {
    absl::StripTrailingAsciiWhitespace(&part);
    line += part;
    if (line.ends_with('\\')) {
      line.pop_back();
      continue;
    }
    auto [name, value] = std::pair<std::string, std::string>(
        absl::StrSplit(std::exchange(line, ""), absl::MaxSplits('=', 1)));
    absl::StripAsciiWhitespace(&name);
    absl::StripAsciiWhitespace(&value);
    if (value.size() >= 2 && (value[0] == '"' || value[0] == '\'') && value.back() == value[0])
      value = value.substr(1, value.size() - 2);
    if (!name.empty() && name[0] != '#' && name[0] != ';') variables[name] = value;
  }
}

// `shown` is "{ path=… ; argv[]=… ; … }". A shell may come before the program.
std::vector<std::string> CommandIn(const std::string& shown, const Variables& variables) {
  constexpr std::string_view kStart = "argv[]=";
  const size_t start = shown.find(kStart);
  if (start == std::string::npos) return {};
  const size_t from = start + kStart.size();
  Variables braced;
  for (const auto& [name, value] : variables) braced[absl::StrCat("${", name, "}")] = value;
  std::vector<std::string> command;
  for (const std::string& word : SplitWords(shown.substr(from, shown.find(" ; ", from) - from))) {
    if (!word.starts_with('$') || word.starts_with("${")) {
      command.push_back(absl::StrReplaceAll(word, braced));
    } else if (const auto found = variables.find(word.substr(1)); found != variables.end()) {
      for (std::string& each : SplitWords(found->second)) command.push_back(std::move(each));
    }
  }
  const auto program = std::ranges::find_if(command, [](const std::string& word) {
    const std::string name = std::filesystem::path(word).filename();
    return word.starts_with('/') && (name.starts_with("pintle") || name.starts_with("etcd"));
  });
  if (program != command.end()) command.erase(command.begin(), program);
  return command;
}

}  // namespace

absl::StatusOr<Launch> ParseUnitLaunch(const std::string& shown) {
  Variables properties;
  std::vector<std::string> files;
  for (const absl::string_view line : absl::StrSplit(shown, '\n')) {
    const std::pair<std::string, std::string> pair = absl::StrSplit(line, absl::MaxSplits('=', 1));
    properties[pair.first] = pair.second;
    if (pair.first == "EnvironmentFiles")
      files.push_back(pair.second.substr(0, pair.second.rfind(" (ignore_errors=")));
  }
  if (properties["LoadState"] != "loaded") return absl::NotFoundError("systemd has no such unit");
  Variables variables;
  for (const std::string& word : SplitWords(properties["Environment"]))
    variables.insert(absl::StrSplit(word, absl::MaxSplits('=', 1)));
  for (const std::string& path : files) ReadEnvironmentFile(path, variables);
  // It may begin with a modifier.
  const std::string& directory = properties["WorkingDirectory"];
  const size_t slash = directory.find('/');
  Launch launch{.arguments = FlagsOfCommand(CommandIn(properties["ExecStart"], variables)),
                .directory = slash == std::string::npos ? "/" : directory.substr(slash),
                .user = properties["User"].empty() ? "root" : properties["User"]};
  for (const auto& [name, value] : variables)
    launch.environment.push_back(absl::StrCat(name, "=", value));
  return launch;
}

}  // namespace pintle::server::cli
