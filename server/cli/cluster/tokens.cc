#include "server/cli/cluster/tokens.h"

#include <map>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/human_units.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/cluster_changes.h"
#include "server/process/config/keyring_config.h"
#include "server/process/keyring/join_token.h"
#include "server/replica/peers/peer_address.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<AdminClient> ConnectForTokens(const Installation& machine,
                                             const Connector& connector) {
  if (!machine.keyring)
    return absl::FailedPreconditionError("a join token needs a member with a keyring");
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(machine, connector));
  return ConnectAsRoot(connector, survey, 0);
}

// With the keyring from before a rotation, the token would be invalid at once. With the one from
// after it, the token would outlast the rotation, during which it was made.
absl::Status CheckTokenEndsWithRotation(const Installation& machine, const Connector& connector) {
  if (machine.keyring->is_rotating()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(machine, connector));
  for (const MemberReport& report : survey.members) {
    if (report.details() == nullptr || report.details()->rotation_step.empty()) continue;
    return Obstacle(report.label() + " is in a key rotation, and this machine's keyring is not",
                    "Finish rolling out the rotation's current step first.");
  }
  return absl::OkStatus();
}

absl::Status DeleteToken(Client& client, const std::string& id) {
  etcdserverpb::DeleteRangeRequest request;
  request.set_key(keyring::kJoinTokenPrefix + id);
  return client.Call<etcdserverpb::DeleteRangeResponse>("KV/DeleteRange", request).status();
}

// By ID. None: `keys` do not accept the token, though a member at another step of a rotation may.
using Expiries = std::map<std::string, std::optional<absl::Time>>;

absl::StatusOr<Expiries> ReadExpiries(Client& client, const keyring::Keyring& keys) {
  etcdserverpb::RangeRequest request;
  const std::string prefix = keyring::kJoinTokenPrefix;
  request.set_key(prefix);
  request.set_range_end(prefix + "\xff");
  PINTLE_ASSIGN_OR_RETURN(const auto response,
                          client.Call<etcdserverpb::RangeResponse>("KV/Range", request));
  Expiries expiries;
  for (const auto& pair : response.kvs()) {
    const auto token = keyring::UnsealToken(keys, pair.key(), pair.create_revision(), pair.value());
    expiries[pair.key().substr(prefix.size())] =
        token ? std::optional(token->expires) : std::nullopt;
  }
  return expiries;
}

std::string ExpiryText(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", time, absl::UTCTimeZone());
}

}  // namespace

TokenOptions::TokenOptions(CLI::App& app, const char* ttl_flag) {
  AddOption(app, "--token TOKEN", token_, "The join token; prefer the variable or a file")
      ->envname("PINTLE_TOKEN")
      ->check(NotEmpty());
  AddOption(app, "--token-file FILE", file_,
            "A file with the token, which hides it from other users of the machine")
      ->check(NotEmpty())
      ->excludes("--token");
  if (ttl_flag != nullptr)
    AddOption(app, absl::StrCat(ttl_flag, " DURATION"), ttl_, "How long the token is valid")
        ->capture_default_str();
}

absl::StatusOr<std::string> TokenOptions::Token() const {
  if (token_.empty() && file_.empty()) return "";
  PINTLE_ASSIGN_OR_RETURN(std::string token, file_.empty() ? token_ : base::ReadTextFile(file_));
  absl::StripAsciiWhitespace(&token);
  PINTLE_RETURN_IF_ERROR(keyring::ParseJoinToken(token).status());
  return token;
}

absl::StatusOr<absl::Duration> TokenOptions::Ttl() const {
  const std::optional<absl::Duration> ttl = base::ParseDurationWithDays(ttl_);
  if (ttl && *ttl >= absl::Seconds(1) && *ttl <= absl::Hours(87600)) return *ttl;
  return absl::InvalidArgumentError("a token's lifetime must be between 1s and 87600h");
}

// The lease removes the key in the end, also if the members' clocks are behind.
Step StoreTokenStep(const Installation& machine, const Connector& connector,
                    const std::string& token, absl::Duration ttl) {
  const net::PreSharedKey key = keyring::ParseJoinToken(token).value();
  return {
      "store the join token " + key.id, [&machine, &connector, key, ttl]() -> absl::Status {
        PINTLE_ASSIGN_OR_RETURN(const AdminClient client, ConnectForTokens(machine, connector));
        etcdserverpb::LeaseGrantRequest grant;
        grant.set_ttl(absl::ToInt64Seconds(ttl));
        PINTLE_ASSIGN_OR_RETURN(const auto lease, client->Call<etcdserverpb::LeaseGrantResponse>(
                                                      "Lease/LeaseGrant", grant));
        PINTLE_RETURN_IF_ERROR(DeleteToken(*client, key.id));
        etcdserverpb::PutRequest put;
        put.set_key(keyring::kJoinTokenPrefix + key.id);
        put.set_lease(lease.id());
        PINTLE_ASSIGN_OR_RETURN(const auto created,
                                client->Call<etcdserverpb::PutResponse>("KV/Put", put));
        put.set_value(keyring::SealToken(*machine.keyring, put.key(), created.header().revision(),
                                         {key.secret, absl::Now() + ttl}));
        return client->Call<etcdserverpb::PutResponse>("KV/Put", put).status();
      }};
}

absl::Status PrintJoinLine(const Installation& machine, const Connector& connector,
                           const std::string& token, absl::Duration ttl) {
  PINTLE_ASSIGN_OR_RETURN(const Survey survey, SurveyOwnCluster(machine, connector));
  std::vector<std::string> hosts;
  for (const MemberReport& report : survey.members) {
    for (const replica::PeerAddress& address : replica::PeerAddressesOf({report.url})) {
      if (report.url == PeerUrlOf(address.host)) hosts.push_back(address.host);
    }
  }
  if (hosts.empty())
    return absl::FailedPreconditionError("no member has TLS on port 2380, which a join needs");
  Report()["token"] = token;
  Note(absl::StrCat("Run this as root on each new machine before ", ExpiryText(absl::Now() + ttl),
                    ". The token gives full control of the cluster."));
  // Every user of a machine can read a process's arguments, but not its variables.
  return PrintResult("command", absl::StrCat("PINTLE_TOKEN=", token, " pintle cluster join ",
                                             absl::StrJoin(hosts, " "), "\n"));
}

absl::Status TokenGenerateCommand(CLI::App& app, Context& context) {
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return PrintResult("token", keyring::GenerateJoinToken() + "\n");
}

absl::Status TokenCreateCommand(CLI::App& app, Context& context) {
  const TokenOptions options(app, "--ttl");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const std::string given, options.Token());
  PINTLE_ASSIGN_OR_RETURN(const absl::Duration ttl, options.Ttl());
  PINTLE_ASSIGN_OR_RETURN(const Installation machine, FindInstallation(context.member));
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(machine, context.client));
  PINTLE_RETURN_IF_ERROR(ConnectForTokens(machine, connector).status());
  PINTLE_RETURN_IF_ERROR(CheckTokenEndsWithRotation(machine, connector));
  const std::string token = given.empty() ? keyring::GenerateJoinToken() : given;
  Plan plan;
  PlanGrownMarker(machine, plan);
  plan.steps.push_back(StoreTokenStep(machine, connector, token, ttl));
  PINTLE_RETURN_IF_ERROR(Execute(plan, context.run));
  return context.run.dry_run || !given.empty() ? absl::OkStatus()
                                               : PrintJoinLine(machine, connector, token, ttl);
}

absl::Status TokenListCommand(CLI::App& app, Context& context) {
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return context.RunProcedure(
      [](const auto& machine, const auto& connector) -> absl::StatusOr<Plan> {
        PINTLE_ASSIGN_OR_RETURN(const AdminClient client, ConnectForTokens(machine, connector));
        PINTLE_ASSIGN_OR_RETURN(const auto expiries, ReadExpiries(*client, *machine.keyring));
        Plan plan;
        Report()["tokens"] = nlohmann::json::array();
        for (const auto& [id, expires] : expiries) {
          if (!expires) continue;
          Report()["tokens"].push_back({{"id", id}, {"expires", ExpiryText(*expires)}});
          plan.notes.push_back(absl::StrCat(id, " expires at ", ExpiryText(*expires)));
        }
        if (plan.notes.empty()) plan.notes.emplace_back("The cluster has no join token.");
        return plan;
      });
}

absl::Status TokenRevokeCommand(CLI::App& app, Context& context) {
  std::string token;
  bool all = false;
  AddOption(app, "ID", token, "The token, or its part before the dot");
  app.add_flag("--all", all, "Revoke every token")->excludes("ID");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  const std::string named = token.substr(0, token.find('.'));
  if (!all && named.empty()) return context.UsageError("name a token, or give --all");
  return context.RunProcedure([&](const auto& machine,
                                  const auto& connector) -> absl::StatusOr<Plan> {
    PINTLE_ASSIGN_OR_RETURN(const AdminClient client, ConnectForTokens(machine, connector));
    PINTLE_ASSIGN_OR_RETURN(const auto expiries, ReadExpiries(*client, *machine.keyring));
    Plan plan{.notes = {"A machine that has joined keeps its keyring until you rotate the keys."}};
    for (const auto& each : expiries) {
      if (all || each.first == named)
        plan.steps.push_back({"revoke the join token " + each.first,
                              [client, id = each.first] { return DeleteToken(*client, id); }});
    }
    if (!plan.steps.empty()) return plan;
    // A mistyped ID must not pass for a revocation.
    if (all || keyring::ParseJoinToken(token).ok())
      return Plan{.notes = {"No such token is valid; nothing to do."}};
    return Obstacle("the cluster has no token with that ID",
                    "`pintle token list` shows those that it has.");
  });
}

}  // namespace pintle::server::cli
