#include "server/cli/certs/api_keyring.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/keyring/member_addresses.h"

namespace pintle::server::cli {

absl::StatusOr<ApiKeyring> FindApiKeyring(Context& context) {
  Installation member;
  if (context.member.keyring.empty()) {
    PINTLE_ASSIGN_OR_RETURN(member, context.FindMemberInsteadOf("--keyring"));
    if (!member.keyring) return context.UsageError("--keyring is required: the member has none");
    if (!member.config.api_enabled) {
      return absl::FailedPreconditionError(
          "this member serves no Kubernetes API: api-enabled is false. For another member's, "
          "give --keyring and --server");
    }
  } else {
    PINTLE_ASSIGN_OR_RETURN(member.keyring, keyring::ReadKeyring(context.member.keyring));
  }
  std::string url = keyring::DefaultApiUrl(member.keyring->hosts().front());
  const auto& own = member.config.api_listen_urls;
  if (const auto secure = std::ranges::find_if(own, &Url::tls); secure != own.end())
    url = absl::StrCat(url.substr(0, url.rfind(':') + 1), secure->port);
  return ApiKeyring{*member.keyring, url};
}

}  // namespace pintle::server::cli
