#include "server/commands/running_member.h"

#include <unistd.h>

#include <csignal>
#include <iostream>
#include <optional>
#include <utility>

#include "server/kube/request/config_object.h"

namespace pintle::server::commands {

void AddMemberOptions(CLI::App& app, MemberArguments& arguments) {
  net::ClientTlsFlags& tls = arguments.tls;
  app.add_option("--endpoint", arguments.endpoint,
                 "This member's client URL (default: the one it advertises)");
  app.add_option("--cacert", tls.ca_file, "CA bundle (default: etcd's --trusted-ca-file)")
      ->envname("ETCDCTL_CACERT");
  app.add_option("--cert", tls.cert_file, "Client certificate (default: etcd's --cert-file)")
      ->envname("ETCDCTL_CERT");
  app.add_option("--key", tls.key_file, "Its private key")->envname("ETCDCTL_KEY");
  app.add_flag("--insecure-skip-tls-verify", tls.skip_verify,
               "Do not verify the members' certificates");
  app.add_option("--user", arguments.user, "root[:password], if authentication is enabled")
      ->envname("ETCDCTL_USER");
  app.add_option("--password", arguments.password, "That user's password")
      ->envname("ETCDCTL_PASSWORD");
}

absl::StatusOr<std::unique_ptr<migration::EtcdClient>> ConnectTo(
    const migration::MemberProcess& member, MemberArguments& arguments) {
  PINTLE_ASSIGN_OR_RETURN(const Config config, member.ReadConfig());
  // A path through /proc ends with the member's process.
  const auto copy = [&](const std::string& path) {
    const absl::StatusOr<std::string> text = kube::ReadConfigText(member.Resolve(path));
    const auto& file =
        arguments.copies.emplace_back(text.ok() ? net::MemoryFile::Of(*text) : nullptr);
    return file == nullptr ? member.Resolve(path) : file->path();
  };
  const std::string url =
      arguments.endpoint.empty() ? config.advertise_client_urls.front() : arguments.endpoint;
  net::ClientTlsFlags& tls = arguments.tls;
  const net::TlsOptions& own = config.client_tls;
  if (url.starts_with("https:") && tls.ca_file.empty()) {
    tls.ca_file = copy(own.trusted_ca_file);
    tls.skip_verify = tls.skip_verify || config.client_auto_tls;
  }
  if (url.starts_with("https:") && tls.cert_file.empty() && !own.trusted_ca_file.empty()) {
    tls.cert_file = copy(own.cert_file);
    tls.key_file = copy(own.key_file);
  }
  PINTLE_ASSIGN_OR_RETURN(const std::vector<net::Endpoint> endpoints,
                          net::ParseEndpoints(url, tls));
  PINTLE_ASSIGN_OR_RETURN(auto credentials,
                          backup::CredentialsOf(arguments.user, arguments.password));
  return std::make_unique<migration::EtcdClient>(
      migration::ClientSettings{endpoints.front(), std::move(credentials)});
}

absl::Status NotKubeadm() {
  return absl::FailedPreconditionError(
      "--api-server needs kubeadm's static pods for both the member and kube-apiserver. Elsewhere, "
      "change the member's --api-flags-from yourself (docs/from-kube-apiserver.md)");
}

absl::Status MoveApiServer(const migration::MemberProcess& member, MemberArguments& arguments,
                           absl::Status (*move)(const api_migration::ApiSwitch&)) {
  const std::optional<api_migration::KubeadmManifests> manifests =
      api_migration::KubeadmManifests::Of(member);
  if (!manifests) return NotKubeadm();
  PINTLE_ASSIGN_OR_RETURN(const auto client, ConnectTo(member, arguments));
  Interrupted();
  return move({member, *manifests, *client, arguments.tls, Say, Interrupted});
}

bool Interrupted() {
  static volatile std::sig_atomic_t interrupted = 0;
  static const bool kInstalled = [] {
    struct sigaction action {};
    action.sa_handler = [](int) { interrupted = 1; };
    action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) sigaction(number, &action, nullptr);
    return std::signal(SIGPIPE, SIG_IGN) != SIG_ERR;
  }();
  return kInstalled && interrupted != 0;
}

void Say(const std::string& text) {
  std::cout << text << (isatty(STDOUT_FILENO) != 0 ? "\033[K\n" : "\n") << std::flush;
}

}  // namespace pintle::server::commands
