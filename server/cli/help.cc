#include "server/cli/help.h"

#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace pintle::server::cli {
namespace {

std::string SummaryLine(const Command& command) {
  return absl::StrFormat("  pintle %-18s  %s\n", std::string(command.name),
                         std::string(command.summary));
}

std::string ExampleLines(const Command& command) {
  std::string text;
  if (command.function == nullptr) return text;
  for (const auto line : absl::StrSplit(std::string(command.examples), '\n'))
    absl::StrAppend(&text, "  pintle ", std::string(command.name), line.empty() ? "" : " ", line,
                    "\n");
  return text;
}

// CLI11 appends a description of each check.
std::string ValueNameOf(const CLI::Option& option) {
  return option.get_type_name().substr(0, option.get_type_name().find(':'));
}

std::string OptionLines(const CLI::Option& option) {
  const std::string value = ValueNameOf(option);
  std::string text = option.get_positional() ? value : option.get_name(false, true);
  if (!option.get_positional() && !value.empty()) text += " " + value;
  text += "\n        " + option.get_description();
  if (!value.empty() && !option.get_default_str().empty())
    text += " (default: " + option.get_default_str() + ")";
  if (!option.get_envname().empty()) text += " (default: $" + option.get_envname() + ")";
  for (const CLI::Option* other : option.get_needs()) text += "; needs " + other->get_name();
  return "  " + text + "\n";
}

}  // namespace

std::vector<Command> SubcommandsOf(const Command& command) {
  std::vector<Command> found;
  for (const Command& each : Commands()) {
    if (each.name.starts_with(std::string(command.name) + " ")) found.push_back(each);
  }
  return found;
}

std::string Overview() {
  std::string text =
      "Usage:\n"
      "  pintle [flags]           Run a member; --help lists its flags, which include etcd's\n"
      "  pintle help [command]    Print this text, or a command's flags and examples\n"
      "  pintle --version         Print the version, in etcd's format\n";
  for (const Command& command : Commands()) {
    if (command.name.find(' ') != std::string_view::npos) continue;
    text +=
        command.name.empty() ? "\n" + std::string(command.summary) + ":\n" : SummaryLine(command);
  }
  return text + "\nExamples:\n  pintle --data-dir /var/lib/pintle\n";
}

std::string HelpOf(const Command& command, const CLI::App& app) {
  std::map<std::string, std::string> sections = {{"Examples", ExampleLines(command)}};
  std::string& usage = sections["Usage"] = "  pintle " + std::string(command.name);
  for (const CLI::Option* option : app.get_options()) {
    sections[option->get_positional() ? "Arguments" : option->get_group()] += OptionLines(*option);
    if (!option->get_positional()) continue;
    usage +=
        option->get_required() ? " " + ValueNameOf(*option) : " [" + ValueNameOf(*option) + "]";
  }
  usage += command.function == nullptr ? " COMMAND\n" : " [flags]\n";
  for (const Command& each : SubcommandsOf(command)) {
    sections["Subcommands"] += SummaryLine(each);
    sections["Examples"] += ExampleLines(each);
  }
  std::string text = std::string(command.summary) + ".\n";
  if (!command.details.empty()) text += std::string(command.details) + "\n";
  for (const char* heading :
       {"Usage", "Subcommands", "Examples", "Arguments", "Flags", "Member", "Connection"}) {
    if (!sections[heading].empty()) absl::StrAppend(&text, "\n", heading, ":\n", sections[heading]);
  }
  return text + "\nExit status: " + std::string(command.exit_statuses) + ".\n";
}

}  // namespace pintle::server::cli
