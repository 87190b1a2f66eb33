// The flags that the commands for the past share. What they leave open comes from the settings of
// this machine's member.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/command/context.h"
#include "server/cli/past/past_source.h"
#include "server/undo/history/change_selection.h"
#include "server/undo/history/target.h"

namespace pintle::server::cli {

struct PastOptions {
  Context& context;
  PastSource source;
  std::string at;
  std::string encryption_file;
  std::string etcd_prefix = "/registry";
  std::string output = "table";
  // The selection.
  std::string object;
  std::string name_space;
  std::optional<std::string> key;
  std::optional<std::string> prefix;
  std::string since;
  std::string until;
  std::vector<std::string> kinds;
  std::vector<std::string> authors;
};

void AddCredentialsOption(CLI::App& app, PastOptions& past);
void AddKeyFileOption(CLI::App& app, PastOptions& past, const std::string& help);
// --series and the flags for keys and credentials.
void AddArchiveOptions(CLI::App& app, PastOptions& past);
// With the above: --from.
void AddSourceOptions(CLI::App& app, PastOptions& past);
void AddAtOption(CLI::App& app, PastOptions& past, const std::string& by_default);
void AddEncryptionOption(CLI::App& app, PastOptions& past);
void AddEtcdPrefixOption(CLI::App& app, PastOptions& past);
void AddOutputOption(CLI::App& app, PastOptions& past);
// OBJECT, -n, --etcd-key, --prefix, --kind, --by, --since, --until and --etcd-prefix.
void AddSelectionOptions(CLI::App& app, PastOptions& past, const std::string& about_object);

// Fills in what the member's settings say, and returns the member; nullopt if none is found.
// `may_be_store`: without an archive, the source is the member's store.
absl::StatusOr<std::optional<Installation>> CompleteSource(PastOptions& past,
                                                           bool may_be_store = false);
// It may be empty, and then selects everything.
absl::StatusOr<undo::ChangeSelection> SelectionOf(const PastOptions& past, absl::Time now);
// Null: neither a flag nor a member says where it is.
absl::StatusOr<std::shared_ptr<Client>> ConnectToLiveStore(
    const PastOptions& past, const std::optional<Installation>& member);
absl::StatusOr<std::shared_ptr<Client>> ConnectToMember(const Installation& member,
                                                        const ClientFlags& flags,
                                                        const std::string& url = "");

}  // namespace pintle::server::cli
