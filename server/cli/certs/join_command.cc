#include <arpa/inet.h>

#include <array>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/bounded_json.h"
#include "base/human_units.h"
#include "base/status_macros.h"
#include "server/cli/certs/api_keyring.h"
#include "server/cli/client/connector.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/process/keyring/join_objects.h"

namespace pintle::server::cli {
namespace {

struct JoinArguments {
  std::string server, pod_cidr, cluster_dns;
  std::string ttl = "24h";
};

std::string RandomTokenPart(size_t length) {
  constexpr std::string_view kAlphabet = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::random_device source("/dev/urandom");
  std::uniform_int_distribution<size_t> index(0, kAlphabet.size() - 1);
  std::string part(length, ' ');
  for (char& c : part) c = kAlphabet[index(source)];
  return part;
}

bool IsIpv4Address(const std::string& text) {
  in_addr ignored{};
  return inet_pton(AF_INET, text.c_str(), &ignored) == 1;
}

bool IsCidr(const std::string& text) {
  const size_t slash = text.find('/');
  uint32_t bits = 0;
  return slash != std::string::npos && IsIpv4Address(text.substr(0, slash)) &&
         absl::SimpleAtoi(text.substr(slash + 1), &bits) && bits <= 32;
}

absl::StatusOr<keyring::JoinSettings> SettingsOf(const JoinArguments& arguments,
                                                 const keyring::Keyring& keyring) {
  const absl::Duration ttl =
      base::ParseDurationWithDays(arguments.ttl).value_or(absl::ZeroDuration());
  if (ttl <= absl::ZeroDuration() || ttl > absl::Hours(24 * 365)) {
    return absl::InvalidArgumentError("--ttl must be a positive duration of at most 8760h");
  }
  if (!arguments.pod_cidr.empty() && !IsCidr(arguments.pod_cidr)) {
    return absl::InvalidArgumentError("--pod-cidr must be an IPv4 range such as 10.244.0.0/16");
  }
  if (!arguments.cluster_dns.empty() && !IsIpv4Address(arguments.cluster_dns)) {
    return absl::InvalidArgumentError("--cluster-dns must be an IPv4 address");
  }
  std::string server = arguments.server;
  if (server.ends_with('/')) server.pop_back();
  if (!server.starts_with("https://") || server.find_first_of(",/?", 8) != std::string::npos) {
    return absl::InvalidArgumentError("--server must be one URL, https://HOST:PORT");
  }
  return keyring::JoinSettings{.server = server,
                               .ca_bundle = keyring.Bundle(&keyring::Secrets::kubernetes_authority),
                               .pod_cidr = arguments.pod_cidr,
                               .cluster_dns = arguments.cluster_dns,
                               .token_id = RandomTokenPart(6),
                               .token_secret = RandomTokenPart(16),
                               .expiration = absl::Now() + ttl};
}

absl::Status Rejected(const std::string& path, const net::HttpClientResponse& response) {
  return absl::UnavailableError(
      absl::StrCat(path, ": status ", response.status, ": ", response.body));
}

// By convention the tenth address of the service range, whose first is the API's.
absl::StatusOr<std::string> DefaultClusterDns(Client& api) {
  const std::string path = "/api/v1/namespaces/default/services/kubernetes";
  PINTLE_ASSIGN_OR_RETURN(const net::HttpClientResponse response, api.Send({.target = path}));
  const nlohmann::json service = base::ParseJson(response.body);
  if (response.status != 200 || !service.is_object()) return Rejected(path, response);
  const std::string first = service.value(nlohmann::json::json_pointer("/spec/clusterIP"), "");
  in_addr address{};
  if (inet_pton(AF_INET, first.c_str(), &address) != 1) {
    return absl::InvalidArgumentError("--cluster-dns is required: the service range is not IPv4");
  }
  address.s_addr = htonl(ntohl(address.s_addr) + 9);
  std::array<char, INET_ADDRSTRLEN> text{};
  return std::string(inet_ntop(AF_INET, &address, text.data(), text.size()));
}

// False: it existed, and was left alone.
absl::StatusOr<bool> WriteJoinObject(Client& api, const keyring::JoinObject& wanted) {
  const auto send = [&](const char* method, const std::string& path, const char* type) {
    net::HttpClientRequest request{
        .method = method, .target = path + "?fieldManager=pintle", .body = wanted.object.dump()};
    request.headers.Add("content-type", type);
    return api.Send(std::move(request));
  };
  PINTLE_ASSIGN_OR_RETURN(net::HttpClientResponse response,
                          send("POST", wanted.collection, "application/json"));
  if (response.status == 409) {
    if (!wanted.merges) return false;
    const std::string name = wanted.object["metadata"]["name"];
    PINTLE_ASSIGN_OR_RETURN(
        response, send("PATCH", wanted.collection + "/" + name, "application/merge-patch+json"));
  }
  if (response.status >= 300) return Rejected(wanted.collection, response);
  return true;
}

absl::Status PrintJoinCommand(const JoinArguments& arguments, const keyring::Keyring& keyring,
                              bool dry_run) {
  PINTLE_ASSIGN_OR_RETURN(keyring::JoinSettings settings, SettingsOf(arguments, keyring));
  PINTLE_ASSIGN_OR_RETURN(
      const Connector connector,
      Connector::ForApi(keyring, "kubernetes-admin", {"system:masters"}, absl::Hours(1)));
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> api, connector.Connect(settings.server));
  if (settings.cluster_dns.empty()) {
    PINTLE_ASSIGN_OR_RETURN(settings.cluster_dns, DefaultClusterDns(*api));
  }
  PINTLE_ASSIGN_OR_RETURN(const std::vector<keyring::JoinObject> objects,
                          keyring::JoinObjects(settings));
  if (dry_run) {
    Say("Dry run: would create a bootstrap token at " + settings.server);
    return absl::OkStatus();
  }
  for (const keyring::JoinObject& each : objects) {
    PINTLE_ASSIGN_OR_RETURN(const bool written, WriteJoinObject(*api, each));
    if (written) Report()["changed"] = true;
    const std::string name = each.object["metadata"]["name"];
    const bool ignores_flag = (name == "kubelet-config" && !arguments.cluster_dns.empty()) ||
                              (name == "kubeadm-config" && !arguments.pod_cidr.empty());
    if (!written && ignores_flag)
      Warn("the ConfigMap kube-system/" + name + " exists and was not changed");
  }
  PINTLE_ASSIGN_OR_RETURN(const std::string line, keyring::JoinCommandLine(settings));
  return PrintResult("command", line + "\n");
}

}  // namespace

absl::Status NodeJoinCommand(CLI::App& app, Context& context) {
  JoinArguments arguments;
  AddOption(app, "--server URL", arguments.server,
            "API URL that nodes use (default: the keyring's member)");
  AddOption(app, "--pod-cidr CIDR", arguments.pod_cidr,
            "Pod network, for network plugins that read kubeadm-config");
  AddOption(app, "--cluster-dns IP", arguments.cluster_dns,
            "DNS server for pods (default: the tenth address of the service range)");
  AddOption(app, "--ttl DURATION", arguments.ttl, "Lifetime of the bootstrap token")
      ->capture_default_str();
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const ApiKeyring found,
                          FindApiKeyring(context, !arguments.server.empty()));
  if (arguments.server.empty()) arguments.server = found.url;
  return PrintJoinCommand(arguments, found.keyring, context.run.dry_run);
}

}  // namespace pintle::server::cli
