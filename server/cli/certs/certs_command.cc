#include "server/cli/certs/certs_command.h"

#include <CLI/CLI.hpp>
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
#include "server/cli/client/connector.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/command/parse_tool.h"
#include "server/config/keyring_config.h"
#include "server/keyring/keyring.h"
#include "server/keyring/kubeconfig.h"
#include "server/keyring/member_addresses.h"
#include "server/keyring/member_certificates.h"
#include "server/keyring/rotation.h"

namespace pintle::server::cli {
namespace {

constexpr char kAboutCerts[] =
    "Creates keyrings and certificates for members and clients. Before the first start, create\n"
    "one keyring per member, listing the addresses and hostnames at which it is reached:\n"
    "\n"
    "  pintle certs m1=10.0.0.1 m2=10.0.0.2 m3=10.0.0.3,db3.example.com\n"
    "\n"
    "Copy each file to its machine and start the member with --keyring=m1.keyring. Keep the\n"
    "files secret: a keyring grants full control of the cluster. To add a member later, or to\n"
    "issue client certificates:\n"
    "\n"
    "  pintle certs --keyring m1.keyring m4=10.0.0.4\n"
    "  pintle certs --keyring m1.keyring --etcd-client backup    backup.crt, .key and -ca.crt\n"
    "  pintle certs --keyring m1.keyring --user jane --group dev    the same for the API\n"
    "\n"
    "To write kubeconfigs for upstream's kube-controller-manager and kube-scheduler, and the CA\n"
    "pair that signs CertificateSigningRequests (docs/workloads.md):\n"
    "\n"
    "  pintle certs --keyring m1.keyring --upstream-controllers --out /etc/kubernetes\n"
    "\n"
    "To write certificates and a configuration file for a small third member, which gets no\n"
    "keyring (docs/two-machines.md):\n"
    "\n"
    "  pintle certs --keyring m3.keyring --small-member --out m3\n"
    "\n"
    "To lock out a lost machine, rotate the CAs and keys in three steps, each followed by a\n"
    "rolling restart with the new keyrings (docs/certificates.md):\n"
    "\n"
    "  pintle certs --keyring m1.keyring --rotate=start --out 1 m1=10.0.0.1 m2=10.0.0.2\n"
    "  pintle certs --keyring 1/m1.keyring --rotate=switch --out 2\n"
    "  pintle certs --keyring 2/m1.keyring --rotate=finish --out 3\n"
    "\n"
    "Exit status: 0 success, 1 failure, 2 usage error.";
constexpr char kAboutKubeconfig[] =
    "Prints a kubeconfig with a newly issued client certificate for one user:\n"
    "\n"
    "  pintle kubeconfig --keyring m1.keyring >~/.kube/config           an administrator\n"
    "  pintle kubeconfig --keyring m1.keyring --user jane --group dev   another user\n"
    "\n"
    "Exit status: 0 success, 1 failure, 2 usage error.";

constexpr char kAboutPage[] =
    "Prints a sign-in link for a member's web UI. The link works once, within a minute, and "
    "starts\n"
    "an eight-hour read-only session with the user's permissions:\n"
    "\n"
    "  pintle web-ui --keyring m1.keyring                           as an administrator\n"
    "  pintle web-ui --keyring m1.keyring --user jane --group dev   as another user\n"
    "\n"
    "Exit status: 0 success, 1 failure, 2 usage error.";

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
  std::string user;
  std::vector<std::string> groups;
  int64_t days = 365;
  std::vector<std::string> servers;
};

absl::Status CheckAbsent(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(path, " already exists and may be in use; not overwriting it"));
}

absl::Status WriteNew(const std::string& path, std::string_view text) {
  PINTLE_RETURN_IF_ERROR(CheckAbsent(path));
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(path, text));
  std::printf("%s\n", path.c_str());
  return absl::OkStatus();
}

absl::Status MakeFolder(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(folder, ": ", error.message()));
}

// All or none: a key must not end up beside another keyring's certificate.
absl::Status WriteAllNew(const std::string& directory,
                         const std::map<std::string, std::string>& files) {
  PINTLE_RETURN_IF_ERROR(MakeFolder(directory));
  for (const auto& [path, text] : files) PINTLE_RETURN_IF_ERROR(CheckAbsent(path));
  for (const auto& [path, text] : files) PINTLE_RETURN_IF_ERROR(WriteNew(path, text));
  return absl::OkStatus();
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
      std::fprintf(stderr, "pintle: warning: the certificates of %s will no longer include %s\n",
                   name.c_str(), host.c_str());
    }
  }
}

absl::StatusOr<std::vector<keyring::Keyring>> KeyringsFor(const Arguments& arguments,
                                                          keyring::Members members) {
  if (arguments.keyring.empty()) return keyring::MakeKeyrings(members, absl::Now());
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring there, keyring::ReadKeyring(arguments.keyring));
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
    files[absl::StrCat(arguments.folder, "/", keyring.member, ".keyring")] =
        keyring::ToText(keyring);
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
  PINTLE_RETURN_IF_ERROR(MakeFolder(arguments.folder));
  std::string file = name;  // "system:kube-scheduler" is a good name for a file, "a/b" is not
  for (char& c : file) c = c == '/' ? '_' : c;
  const std::string stem = absl::StrCat(arguments.folder, "/", file);
  PINTLE_RETURN_IF_ERROR(WriteNew(stem + ".key", made.key));
  PINTLE_RETURN_IF_ERROR(WriteNew(stem + ".crt", made.certificate));
  return WriteNew(stem + "-ca.crt", keyring.Bundle(authority));
}

void BeAdministratorByDefault(Arguments& arguments) {
  if (!arguments.user.empty()) return;
  arguments.user = "kubernetes-admin";
  if (arguments.groups.empty()) arguments.groups = {"system:masters"};
}

absl::StatusOr<std::string> MakeKubeconfig(const keyring::Keyring& keyring,
                                           const Arguments& arguments) {
  std::map<std::string, std::string> servers;
  std::string first = keyring.member;
  for (const auto& [name, hosts] : keyring.members)
    servers[name] = keyring::DefaultApiUrl(hosts.front());
  if (!arguments.servers.empty()) {
    servers.clear();
    for (const std::string& url : arguments.servers) {
      const std::string name =
          arguments.servers.size() == 1 ? "pintle" : absl::StrCat("m", servers.size() + 1);
      if (servers.empty()) first = name;
      servers[name] = url;
    }
  }
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey pair,
                          keyring::MakeClientCertificate(
                              keyring.newest().kubernetes_authority, arguments.user,
                              arguments.groups, absl::Hours(24 * arguments.days), absl::Now()));
  return keyring::KubeconfigText(servers, first, arguments.user,
                                 keyring.Bundle(&keyring::Secrets::kubernetes_authority), pair);
}

absl::Status PrintKubeconfig(Arguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keyring, keyring::ReadKeyring(arguments.keyring));
  BeAdministratorByDefault(arguments);
  PINTLE_ASSIGN_OR_RETURN(const std::string text, MakeKubeconfig(keyring, arguments));
  std::fputs(text.c_str(), stdout);
  return absl::OkStatus();
}

absl::Status MakeUpstreamControllerFiles(Arguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keyring, keyring::ReadKeyring(arguments.keyring));
  const std::string directory = arguments.folder + "/";
  const net::CertifiedKey& signer = keyring.newest().kubernetes_authority;
  std::map<std::string, std::string> files = {
      {directory + "cluster-signing.crt", signer.certificate},
      {directory + "cluster-signing.key", signer.key}};
  for (const char* program : {"kube-controller-manager", "kube-scheduler"}) {
    arguments.user = absl::StrCat("system:", program);  // the default RBAC policy binds these users
    PINTLE_ASSIGN_OR_RETURN(files[absl::StrCat(directory, program, ".kubeconfig")],
                            MakeKubeconfig(keyring, arguments));
  }
  return WriteAllNew(arguments.folder, files);
}

absl::Status MakeSmallMemberFiles(const Arguments& arguments) {
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keyring, keyring::ReadKeyring(arguments.keyring));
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

absl::Status PrintPageLink(Arguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keyring, keyring::ReadKeyring(arguments.keyring));
  BeAdministratorByDefault(arguments);
  const std::string url = arguments.servers.empty()
                              ? keyring::DefaultApiUrl(keyring.hosts().front())
                              : arguments.servers.front();
  // No longer than the browser is signed in.
  PINTLE_ASSIGN_OR_RETURN(
      const Connector connector,
      Connector::ForApi(keyring, arguments.user, arguments.groups, absl::Hours(8)));
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> api, connector.Connect(url));
  PINTLE_ASSIGN_OR_RETURN(const net::HttpClientResponse answer,
                          api->Send({.method = "POST", .target = "/page/links"}));
  if (answer.status != 200) {
    return absl::UnavailableError(
        absl::StrCat(url, " returned status ", answer.status, ": ", answer.body));
  }
  std::fputs(answer.body.c_str(), stdout);
  return absl::OkStatus();
}

void AddUserOptions(CLI::App& app, Arguments& arguments) {
  app.add_option("--keyring", arguments.keyring, "A member's keyring file, from pintle certs");
  app.add_option("--user", arguments.user, "Username for the Kubernetes API");
  app.add_option("--group", arguments.groups, "Group of the user; may be repeated")
      ->type_name("TEXT");
}

void AddClientOptions(CLI::App& app, Arguments& arguments) {
  AddUserOptions(app, arguments);
  app.add_option("--days", arguments.days, "Validity of the certificate in days")
      ->check(CLI::Range(int64_t{1}, int64_t{3650}))
      ->capture_default_str();
}

}  // namespace

int CertsMain(int argc, char** argv) {
  CLI::App app(kAboutCerts, "pintle certs");
  Arguments arguments;
  app.add_option("member", arguments.members, "Member name and its addresses or hostnames")
      ->type_name("NAME=HOST[,HOST]");
  app.add_option("--out", arguments.folder, "Output directory")->capture_default_str();
  AddClientOptions(app, arguments);
  app.add_option("--etcd-client", arguments.etcd_client,
                 "Issue an etcd client certificate with this name");
  app.add_option("--rotate", arguments.rotate, "Write the keyrings for one step of a key rotation")
      ->check(CLI::IsMember(RotationSteps()))
      ->needs("--keyring")
      ->excludes("--user", "--group", "--days", "--etcd-client");
  app.add_flag("--upstream-controllers", arguments.upstream_controllers,
               "Write the files for kube-controller-manager and kube-scheduler")
      ->needs("--keyring")
      ->excludes("member", "--user", "--group", "--etcd-client", "--rotate");
  app.add_option("--server", arguments.servers,
                 "API URL in their kubeconfigs (default: the keyring's member, port 6443)")
      ->expected(1)
      ->needs("--upstream-controllers")
      ->type_name("URL");
  app.add_option("--remove", arguments.removed,
                 "Member to drop from the list; writes new keyrings for all the others")
      ->allow_extra_args(false)  // what follows is a member to add
      ->needs("--keyring")
      ->excludes("--user", "--etcd-client", "--rotate", "--upstream-controllers")
      ->type_name("NAME");
  app.add_flag("--small-member", arguments.small_member,
               "Write the files with which the keyring's member runs without it")
      ->needs("--keyring")
      ->excludes("member", "--user", "--group", "--etcd-client", "--rotate", "--remove",
                 "--upstream-controllers");
  app.get_formatter()->column_width(42);
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  if (arguments.small_member) return Finish(MakeSmallMemberFiles(arguments));
  if (arguments.upstream_controllers) return Finish(MakeUpstreamControllerFiles(arguments));
  const bool client = !arguments.etcd_client.empty() || !arguments.user.empty();
  if (client && !arguments.members.empty()) {
    return Finish(absl::InvalidArgumentError(
        "member keyrings and client certificates must be created in separate commands"));
  }
  return Finish(client ? MakeClientFiles(arguments) : MakeKeyringFiles(arguments));
}

int KubeconfigMain(int argc, char** argv) {
  CLI::App app(kAboutKubeconfig, "pintle kubeconfig");
  Arguments arguments;
  AddClientOptions(app, arguments);
  app.get_option("--keyring")->required();
  app.add_option("--server", arguments.servers, "API URL (default: every member, port 6443)")
      ->type_name("URL");
  app.get_formatter()->column_width(42);
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  return Finish(PrintKubeconfig(arguments));
}

int PageMain(int argc, char** argv) {
  CLI::App app(kAboutPage, "pintle web-ui");
  Arguments arguments;
  AddUserOptions(app, arguments);
  app.get_option("--keyring")->required();
  app.add_option("--server", arguments.servers,
                 "API URL of the member (default: the keyring's member, port 6443)")
      ->expected(1)
      ->type_name("URL");
  app.get_formatter()->column_width(42);
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  return Finish(PrintPageLink(arguments));
}

}  // namespace pintle::server::cli
