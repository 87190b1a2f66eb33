#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/past/past_options.h"
#include "server/cli/undo/undo_keys.h"
#include "server/cli/undo/undo_objects.h"
#include "server/config/flag_setters.h"
#include "server/keyring/member_certificates.h"

namespace pintle::server::cli {
namespace {

struct UndoArguments {
  PastOptions past;
  std::string kubeconfig;
  std::string timeout = "2m";
  bool overwrites = false;
};

// It needs no credentials, or the keyring can issue them.
bool HasUsableApi(const Installation& member) {
  const std::vector<Url>& urls = member.config.api_listen_urls;
  return !urls.empty() &&
         (!urls.front().tls() ||
          (member.keyring && keyring::IsMemberCertificate(member.config.api.tls.cert_file)));
}

absl::StatusOr<LiveApi> ApiOfMember(const Installation& member) {
  const Url& url = member.config.api_listen_urls.front();
  const bool is_local = url.host == "0.0.0.0" || url.host == "::";
  PINTLE_ASSIGN_OR_RETURN(const Connector connector,
                          url.tls() ? Connector::ForApi(*member.keyring, "pintle-undo",
                                                        {"system:masters"}, absl::Hours(24))
                                    : Connector::ForFlags({}));
  PINTLE_ASSIGN_OR_RETURN(
      std::shared_ptr<Client> api,
      connector.Connect(is_local ? absl::StrCat(url.scheme, "://127.0.0.1:", url.port) : url.text));
  return LiveApi(std::move(api), "");
}

absl::StatusOr<UndoRequest> UndoRequestOf(const UndoArguments& arguments) {
  UndoRequest request{.overwrites = arguments.overwrites};
  PINTLE_ASSIGN_OR_RETURN(request.target, TargetOf(arguments.past));
  if (request.target.is_objects() && !request.target.is_single())
    return absl::InvalidArgumentError("name one object, as in namespace/NAME or deployment/NAME");
  PINTLE_ASSIGN_OR_RETURN(request.patience, ParseGoDuration(arguments.timeout));
  if (arguments.past.at.empty()) return request;
  PINTLE_ASSIGN_OR_RETURN(request.when, ParseWhen(arguments.past.at, absl::Now()));
  return request;
}

absl::Status RunUndo(UndoArguments& arguments) {
  PastOptions& options = arguments.past;
  PINTLE_ASSIGN_OR_RETURN(UndoRequest request, UndoRequestOf(arguments));
  PINTLE_ASSIGN_OR_RETURN(const auto member, CompleteSource(options));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> past, Past::Open(options.source));
  const bool of_objects = request.target.is_objects();
  const bool is_named = options.context.member.names_one();
  const bool has_flag = !(of_objects ? arguments.kubeconfig : options.context.endpoint).empty();
  const bool reaches_member =
      member && !has_flag && (!of_objects || HasUsableApi(*member)) &&
      (is_named || VariableOrEmpty(of_objects ? "KUBECONFIG" : "ETCDCTL_ENDPOINTS").empty());
  request.names_cluster =
      has_flag ||
      (reaches_member && (is_named || options.source.from == member->config.archive.url));
  if (!of_objects) {
    PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> live,
                            ConnectToLiveStore(options, member));
    if (live == nullptr) return absl::InvalidArgumentError("name the cluster with --endpoint");
    PINTLE_ASSIGN_OR_RETURN(const Plan plan, PlanKeyUndo(*past, request, *live));
    return Execute(plan, options.context.run);
  }
  PINTLE_ASSIGN_OR_RETURN(const ObjectDecoder decoder,
                          ObjectDecoder::Open(options.encryption_file));
  PINTLE_ASSIGN_OR_RETURN(LiveApi api, reaches_member
                                           ? ApiOfMember(*member)
                                           : LiveApi::OfKubeconfig(arguments.kubeconfig));
  PINTLE_ASSIGN_OR_RETURN(const PastObjects objects, FindPastObjects(*past, request, decoder, api));
  PINTLE_ASSIGN_OR_RETURN(const Plan plan,
                          PlanObjectUndo(objects, {request.overwrites, request.patience}, api));
  return Execute(plan, options.context.run);
}

}  // namespace

absl::Status UndoCommand(CLI::App& app, Context& context) {
  UndoArguments arguments{.past = {context}};
  PastOptions& past = arguments.past;
  AddTargetOptions(app, past, "TYPE/NAME, as for kubectl: namespace/shop, deployment/web");
  AddAtOption(app, past, "just before the deletion began");
  app.add_flag("--overwrite", arguments.overwrites, "Also replace what exists and differs");
  AddOption(app, "--kubeconfig FILE", arguments.kubeconfig,
            "The cluster to restore objects into (default: KUBECONFIG, or this machine's member)")
      ->check(NotEmpty());
  AddOption(app, "--timeout DURATION", arguments.timeout,
            "How long to wait for webhooks, and for a deletion to end")
      ->capture_default_str();
  AddEncryptionOption(app, past);
  AddSourceOptions(app, past);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return RunUndo(arguments);
}

}  // namespace pintle::server::cli
