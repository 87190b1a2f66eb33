#include <string>

#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/member/procedures.h"
#include "server/process/keyring/member_addresses.h"

namespace pintle::server::cli {

absl::Status MemberJoinCommand(CLI::App& app, Context& context) {
  JoinRequest request;
  std::string new_member;
  bool skip_address_check = false, no_backup = false;
  if (context.name == "member replace") {
    AddOption(app, "OLD", request.replaced,
              "Name or ID of the lost member (default: this machine's, or the one that is down)")
        ->check(NotEmpty());
    request.lost = JoinRequest::Lost::kAny;
  }
  AddOption(app, "new NAME=HOST[,HOST]", new_member,
            "This machine's name and addresses (default: those in its configuration)")
      ->check(NotEmpty());
  app.add_flag("--skip-address-check", skip_address_check,
               "Accept an address that no interface of this machine has");
  app.add_flag("--no-backup", no_backup, "Do not save a backup of writes that the cluster lacks");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  if (keyring::HasNameAndHosts(request.replaced)) {
    if (!new_member.empty())
      return context.UsageError(
          "name the lost member first: pintle member replace OLD NAME=ADDRESS");
    std::swap(request.replaced, new_member);
  }
  request.client_urls = absl::StrSplit(context.endpoint, ',', absl::SkipEmpty());
  request.check_address = !skip_address_check;
  request.saves_backup = !no_backup;
  if (!new_member.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const keyring::Members members, keyring::ParseMembers({new_member}));
    request.name = members.begin()->first;
    request.hosts = members.begin()->second;
  }
  return context.RunProcedure([&](const auto& member, const auto& connector) {
    return PlanJoin(member, connector, request);
  });
}

absl::Status MemberRemoveCommand(CLI::App& app, Context& context) {
  std::string name;
  AddOption(app, "MEMBER", name, "The member's name or ID")->check(NotEmpty())->required();
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return context.RunProcedure([&](const auto& member, const auto& connector) {
    return PlanRemove(member, connector, name);
  });
}

absl::Status MemberMoveCommand(CLI::App& app, Context& context) {
  std::string text;
  AddOption(app, "new [NAME=]HOST[,HOST]", text, "This machine's addresses, and a new name")
      ->required();
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const auto own, keyring::ParseMember(text));
  return context.RunProcedure([&](const auto& member, const auto& connector) {
    return PlanMove(member, connector, keyring::HasNameAndHosts(text) ? own.first : "", own.second);
  });
}

absl::Status MemberRecoverCommand(CLI::App& app, Context& context) {
  bool keep_revisions = false;
  app.add_flag("--keep-revisions", keep_revisions,
               "Continue this member's revisions, although clients may have seen later ones");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return context.RunProcedure([&](const auto& member, const auto& connector) {
    return PlanRecover(member, connector, {keep_revisions, context.run.accepts_loss});
  });
}

absl::Status MemberResumeCommand(CLI::App& app, Context& context) {
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return context.RunProcedure(PlanResume);
}

absl::Status MemberStartEmptyCommand(CLI::App& app, Context& context) {
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  return context.RunProcedure(PlanStartEmpty);
}

}  // namespace pintle::server::cli
