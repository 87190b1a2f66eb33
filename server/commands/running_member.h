// What `pintle migrate` and `pintle rollback` share to work with the member that runs on this
// machine.
#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/tls/memory_file.h"
#include "server/api_migration/api_switch.h"

namespace pintle::server::commands {

struct MemberArguments {
  std::string data_dir;
  std::string endpoint;
  net::ClientTlsFlags tls;
  std::string user;
  std::string password;
  std::string api_flags_from;
  std::vector<std::shared_ptr<net::MemoryFile>> copies;  // that `tls` may name
};

void AddMemberOptions(CLI::App& app, MemberArguments& arguments);

// By default with the member's own certificate, as etcd's gateway does. Completes `arguments.tls`.
absl::StatusOr<std::unique_ptr<migration::EtcdClient>> ConnectTo(
    const migration::MemberProcess& member, MemberArguments& arguments);

absl::Status NotKubeadm();
absl::Status MoveApiServer(const migration::MemberProcess& member, MemberArguments& arguments,
                           absl::Status (*move)(const api_migration::ApiSwitch&));

// From the first call on, a first signal asks for a clean end, and a second ends the process.
bool Interrupted();
void Say(const std::string& text);

}  // namespace pintle::server::commands
