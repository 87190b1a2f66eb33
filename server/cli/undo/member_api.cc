#include "server/cli/undo/member_api.h"

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/cli/client/connector.h"
#include "server/process/keyring/member_certificates.h"

namespace pintle::server::cli {

bool HasUsableApi(const Installation& member) {
  const std::vector<Url>& urls = member.config.api_listen_urls;
  return !urls.empty() &&
         (!urls.front().tls() ||
          (member.keyring && keyring::IsMemberCertificate(member.config.api.tls.cert_file)));
}

absl::StatusOr<HttpApi> ApiOfMember(const Installation& member, const std::string& user) {
  const Url& url = member.config.api_listen_urls.front();
  const bool is_local = url.host == "0.0.0.0" || url.host == "::";
  PINTLE_ASSIGN_OR_RETURN(
      const Connector connector,
      url.tls() ? Connector::ForApi(*member.keyring, user, {"system:masters"}, absl::Hours(24))
                : Connector::ForFlags({}));
  PINTLE_ASSIGN_OR_RETURN(
      std::shared_ptr<Client> api,
      connector.Connect(is_local ? absl::StrCat(url.scheme, "://127.0.0.1:", url.port) : url.text));
  return HttpApi(std::move(api), "");
}

}  // namespace pintle::server::cli
