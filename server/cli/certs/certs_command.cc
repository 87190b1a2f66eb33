#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "net/tls/private_file.h"
#include "server/cli/certs/api_keyring.h"
#include "server/cli/client/connector.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/process/config/keyring_config.h"
#include "server/process/keyring/keyring.h"
#include "server/process/keyring/kubeconfig.h"
#include "server/process/keyring/member_addresses.h"
#include "server/process/keyring/member_certificates.h"
#include "server/process/keyring/rotation.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {
namespace {

const std::map<std::string, keyring::RotationStep>& RotationSteps() {
  static const auto* const kSteps =
      new std::map<std::string, keyring::RotationStep>{{"start", keyring::RotationStep::kStart},
                                                       {"switch", keyring::RotationStep::kSwitch},
                                                       {"finish", keyring::RotationStep::kFinish}};
  return *kSteps;
}

struct Arguments {
  std::vector<std::string> members;
  std::string folder = ".";
  std::string keyring;
  std::string rotate;
  std::vector<std::string> removed;
  std::string etcd_client;
  bool upstream_controllers = false;
  bool small_member = false;
  bool shared = false;
  std::string user;
  std::vector<std::string> groups;
  int64_t days = 365;
  std::vector<std::string> servers;
};

// All or none: a key must not end up beside another keyring's certificate.
absl::Status WriteAllNew(const std::string& directory,
                         const std::map<std::string, std::string>& files) {
  const auto disk = storage::MakePosixFileSystem();
  for (const auto& [path, text] : files) {
    if (disk->Exists(path))
      return absl::FailedPreconditionError(path +
                                           " already exists and may be in use; not overwriting it");
  }
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return absl::FailedPreconditionError(directory + ": " + error.message());
  absl::Status done;
  for (const auto& [path, text] : files) done.Update(net::WritePrivately(path + ".part", text));
  for (const auto& [path, text] : files)
    done = done.ok() ? disk->Rename(path + ".part", path) : done;
  disk->SyncFolder(directory).IgnoreError();  // it need not be readable
  for (const auto& [path, text] : files) {
    if (done.ok()) {
      std::printf("%s\n", path.c_str());
      Report()["files"].push_back(path);
      Report()["changed"] = true;
    } else {
      for (const char* suffix : {"", ".part"}) disk->Remove(path + suffix).IgnoreError();
    }
  }
  return done;
}

absl::Status ListsNoMembers() {
  return Obstacle("this keyring serves all members, and lists none",
                  "Add a machine with `pintle cluster join`, and further addresses with tls-san.");
}

void InheritSharedHosts(const keyring::Members& before, keyring::Members& after) {
  for (auto& [name, hosts] : after) {
    if (before.contains(name)) continue;
    const size_t given = hosts.size();
    hosts = keyring::WithSharedHosts(hosts, before);
    for (size_t i = given; i < hosts.size(); ++i) {
      std::fprintf(stderr, "pintle: the certificates of %s also include %s, as all others do\n",
                   name.c_str(), hosts[i].c_str());
    }
  }
}

void WarnOfDroppedHosts(const keyring::Members& before, const keyring::Members& after) {
  for (const auto& [name, hosts] : after) {
    const auto known = before.find(name);
    if (known == before.end()) continue;
    for (const std::string& host : known->second) {
      if (std::ranges::count(hosts, host) > 0) continue;
      Warn(absl::StrCat("the certificates of ", name, " will no longer include ", host));
    }
  }
}

absl::StatusOr<std::vector<keyring::Keyring>> KeyringsFor(const Arguments& arguments,
                                                          keyring::Members members) {
  if (arguments.shared) {
    PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring shared, keyring::MakeKeyring(absl::Now()));
    return std::vector{shared};
  }
  if (arguments.keyring.empty()) return keyring::MakeKeyrings(members, absl::Now());
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring there, keyring::ReadKeyring(arguments.keyring));
  // A keyring that listed only the given members would let them found a second cluster.
  if (there.is_shared() && (!members.empty() || arguments.rotate.empty())) return ListsNoMembers();
  InheritSharedHosts(there.members, members);
  WarnOfDroppedHosts(there.members, members);
  if (!arguments.removed.empty())
    return keyring::KeyringsAfterRemoval(there, arguments.removed, members);
  if (arguments.rotate.empty()) return keyring::MoreKeyrings(there, members);
  return keyring::Rotate(there, RotationSteps().at(arguments.rotate), members, absl::Now());
}

absl::Status MakeKeyringFiles(const Arguments& arguments) {
  PINTLE_ASSIGN_OR_RETURN(const auto members, keyring::ParseMembers(arguments.members));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<keyring::Keyring> keyrings,
                          KeyringsFor(arguments, members));
  // All or none: files of two runs hold different secrets, and must not end up side by side.
  std::map<std::string, std::string> files;
  for (const keyring::Keyring& keyring : keyrings)
    files[absl::StrCat(arguments.folder, "/", keyring.member, keyring.is_shared() ? "" : ".",
                       "keyring")] = keyring::ToText(keyring);
  return WriteAllNew(arguments.folder, files);
}

absl::Status MakeClientFiles(const Arguments& arguments) {
  if (arguments.keyring.empty()) {
    return absl::InvalidArgumentError("issuing a client certificate requires a member's --keyring");
  }
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keyring, keyring::ReadKeyring(arguments.keyring));
  const bool etcd = !arguments.etcd_client.empty();
  const std::string& name = etcd ? arguments.etcd_client : arguments.user;
  const auto authority =
      etcd ? &keyring::Secrets::etcd_authority : &keyring::Secrets::kubernetes_authority;
  PINTLE_ASSIGN_OR_RETURN(
      const net::CertifiedKey made,
      keyring::MakeClientCertificate(keyring.newest().*authority, name, arguments.groups,
                                     absl::Hours(24 * arguments.days), absl::Now()));
  std::string file = name;  // "system:kube-scheduler" is a good name for a file, "a/b" is not
  for (char& c : file) c = c == '/' ? '_' : c;
  const std::string stem = absl::StrCat(arguments.folder, "/", file);
  return WriteAllNew(arguments.folder, {{stem + ".key", made.key},
                                        {stem + ".crt", made.certificate},
                                        {stem + "-ca.crt", keyring.Bundle(authority)}});
}

void BeAdministratorByDefault(Arguments& arguments) {
  if (!arguments.user.empty()) return;
  arguments.user = "kubernetes-admin";
  if (arguments.groups.empty()) arguments.groups = {"system:masters"};
}

absl::StatusOr<std::string> MakeKubeconfig(const ApiKeyring& found, const Arguments& arguments) {
  const keyring::Keyring& keyring = found.keyring;
  std::map<std::string, std::string> servers;
  std::string first;
  if (arguments.servers.empty()) servers = ApiUrlsOf(found, first);
  for (const std::string& url : arguments.servers) {
    const std::string name =
        arguments.servers.size() == 1 ? "pintle" : absl::StrCat("m", servers.size() + 1);
    if (servers.empty()) first = name;
    servers[name] = url;
  }
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey pair,
                          keyring::MakeClientCertificate(
                              keyring.newest().kubernetes_authority, arguments.user,
                              arguments.groups, absl::Hours(24 * arguments.days), absl::Now()));
  return keyring::KubeconfigText(servers, first, arguments.user,
                                 keyring.Bundle(&keyring::Secrets::kubernetes_authority), pair);
}

absl::Status MakeUpstreamControllerFiles(Arguments arguments, Context& context) {
  context.member.keyring = arguments.keyring;
  PINTLE_ASSIGN_OR_RETURN(const ApiKeyring found,
                          FindApiKeyring(context, !arguments.servers.empty()));
  const std::string directory = arguments.folder + "/";
  const net::CertifiedKey& signer = found.keyring.newest().kubernetes_authority;
  std::map<std::string, std::string> files = {
      {directory + "cluster-signing.crt", signer.certificate},
      {directory + "cluster-signing.key", signer.key}};
  for (const char* program : {"kube-controller-manager", "kube-scheduler"}) {
    arguments.user = absl::StrCat("system:", program);  // the default RBAC policy binds these users
    PINTLE_ASSIGN_OR_RETURN(files[absl::StrCat(directory, program, ".kubeconfig")],
                            MakeKubeconfig(found, arguments));
  }
  return WriteAllNew(arguments.folder, files);
}

absl::Status MakeSmallMemberFiles(const Arguments& arguments) {
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keyring, keyring::ReadKeyring(arguments.keyring));
  if (keyring.is_shared()) return ListsNoMembers();
  PINTLE_ASSIGN_OR_RETURN(
      const net::CertifiedKey made,
      keyring::MakeMemberCertificate(keyring, absl::Hours(24 * arguments.days), absl::Now()));
  const std::string directory = arguments.folder + "/";
  return WriteAllNew(
      arguments.folder,
      {{directory + "member.crt", made.certificate},
       {directory + "member.key", made.key},
       {directory + "member-ca.crt", keyring.Bundle(&keyring::Secrets::etcd_authority)},
       {directory + "pintle.yaml", SmallMemberConfig(keyring, "/etc/pintle/member")}});
}

void AddUserOptions(CLI::App& app, Arguments& arguments) {
  AddOption(app, "--user NAME", arguments.user, "Username for the Kubernetes API");
  AddOption(app, "--group NAME", arguments.groups, "Group of the user; may be repeated");
}

void AddClientOptions(CLI::App& app, Arguments& arguments) {
  AddUserOptions(app, arguments);
  AddOption(app, "--days N", arguments.days, "Validity of the certificate in days")
      ->check(CLI::Range(int64_t{1}, int64_t{3650}))
      ->capture_default_str();
}

}  // namespace

absl::Status CertsCommand(CLI::App& app, Context& context) {
  Arguments arguments;
  AddOption(app, "--keyring FILE", arguments.keyring, "A member's keyring file, from pintle certs");
  AddOption(app, "member NAME=HOST[,HOST]", arguments.members,
            "Member name and its addresses or hostnames; may be repeated");
  AddOption(app, "--out DIR", arguments.folder, "Output directory")->capture_default_str();
  AddClientOptions(app, arguments);
  AddOption(app, "--etcd-client NAME", arguments.etcd_client,
            "Issue an etcd client certificate: NAME.crt, NAME.key and NAME-ca.crt");
  AddOption(app, "--rotate start|switch|finish", arguments.rotate,
            "Write the keyrings for one step of a key rotation")
      ->check(CLI::IsMember(RotationSteps()))
      ->needs("--keyring")
      ->excludes("--user", "--group", "--days", "--etcd-client");
  app.add_flag("--upstream-controllers", arguments.upstream_controllers,
               "Write the files for kube-controller-manager and kube-scheduler")
      ->needs("--keyring")
      ->excludes("member", "--user", "--group", "--etcd-client", "--rotate");
  AddOption(app, "--server URL", arguments.servers,
            "API URL in the kubeconfigs (default: the keyring's member, port 6443)")
      ->expected(1)
      ->needs("--upstream-controllers");
  AddOption(app, "--remove NAME", arguments.removed,
            "Member to drop from the list; writes new keyrings for all the others")
      ->allow_extra_args(false)  // what follows is a member to add
      ->needs("--keyring")
      ->excludes("--user", "--etcd-client", "--rotate", "--upstream-controllers");
  app.add_flag("--small-member", arguments.small_member,
               "Write the files with which the keyring's member runs without it")
      ->needs("--keyring")
      ->excludes("member", "--user", "--group", "--etcd-client", "--rotate", "--remove",
                 "--upstream-controllers");
  app.add_flag("--shared", arguments.shared,
               "Write one new keyring, which lists no members and serves them all")
      ->excludes("member", "--keyring", "--user", "--etcd-client");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  if (arguments.small_member) return MakeSmallMemberFiles(arguments);
  if (arguments.upstream_controllers) return MakeUpstreamControllerFiles(arguments, context);
  const bool client = !arguments.etcd_client.empty() || !arguments.user.empty();
  if (client && !arguments.members.empty()) {
    return absl::InvalidArgumentError(
        "member keyrings and client certificates must be created in separate commands");
  }
  return client ? MakeClientFiles(arguments) : MakeKeyringFiles(arguments);
}

absl::Status KubeconfigCommand(CLI::App& app, Context& context) {
  Arguments arguments;
  AddClientOptions(app, arguments);
  AddOption(app, "--server URL", arguments.servers, "API URL (default: every member, port 6443)");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const ApiKeyring found,
                          FindApiKeyring(context, !arguments.servers.empty()));
  if (arguments.servers.empty() && !found.url.ends_with(":6443"))
    arguments.servers = {found.url};  // the others' ports are unknown
  BeAdministratorByDefault(arguments);
  PINTLE_ASSIGN_OR_RETURN(const std::string text, MakeKubeconfig(found, arguments));
  return PrintResult("kubeconfig", text);
}

absl::Status WebUiCommand(CLI::App& app, Context& context) {
  Arguments arguments;
  std::string url;
  AddUserOptions(app, arguments);
  AddOption(app, "--server URL", url, "API URL (default: the member's)");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const ApiKeyring found, FindApiKeyring(context, !url.empty()));
  if (url.empty()) url = found.url;
  BeAdministratorByDefault(arguments);
  // No longer than the browser is signed in.
  PINTLE_ASSIGN_OR_RETURN(
      const Connector connector,
      Connector::ForApi(found.keyring, arguments.user, arguments.groups, absl::Hours(8)));
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> api, connector.Connect(url));
  PINTLE_ASSIGN_OR_RETURN(const net::HttpClientResponse answer,
                          api->Send({.method = "POST", .target = "/page/links"}));
  if (answer.status != 200) {
    return absl::UnavailableError(
        absl::StrCat(url, " returned status ", answer.status, ": ", answer.body));
  }
  return PrintResult("url", answer.body);
}

}  // namespace pintle::server::cli
