#include "server/process/member_token_gate.h"

#include <filesystem>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/time/clock.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "server/process/keyring/join_token.h"

namespace pintle::server {
namespace {

std::optional<std::string> TokenSecretIn(const kv::ReadView& view, const keyring::Keyring& keys,
                                         std::string_view id) {
  const std::string key = keyring::kJoinTokenPrefix + std::string(id);
  const std::string_view wanted = key;
  const auto found = view.Find({&wanted, 1}, 0, SIZE_MAX);
  kv::KeyValueView pair;
  if (!found.ok() || found->empty() || found->front() == nullptr ||
      !kv::ParseKeyValue(*found->front(), pair))
    return std::nullopt;
  const auto token = keyring::UnsealToken(keys, key, pair.create_revision, std::string(pair.value));
  if (!token || token->expires <= absl::Now()) return std::nullopt;
  return token->secret;
}

// The files are read now, since the operator may have changed them for the next start. So the
// keyring may be a rotation's step ahead of the member, and the token must be valid for it too.
absl::StatusOr<keyring::JoinOffer> OfferOf(Config config, const kv::ReadView& view,
                                           std::string_view id, const std::string& secret) {
  constexpr size_t kMaxOfferedBytes = size_t{1} << 20;
  PINTLE_ASSIGN_OR_RETURN(keyring::Keyring keys, keyring::ReadKeyring(config.keyring));
  if (TokenSecretIn(view, keys, id) != secret)
    return absl::PermissionDeniedError("the token is revoked, or a key rotation has ended it");
  // With a list of one, a machine that has lost its disk would found a cluster as that member.
  if (keys.members.size() == 1) keys.members.clear();
  keyring::JoinOffer offer{.keyring = keyring::ToText(keys)};
  if (config.file.empty()) return offer;
  PINTLE_ASSIGN_OR_RETURN(offer.settings, base::ReadTextFile(config.file, kMaxOfferedBytes));
  const auto directory_of = [](const std::string& path) {
    std::error_code ignored;
    return std::filesystem::absolute(path, ignored).lexically_normal().parent_path();
  };
  offer.directory = directory_of(config.file);
  for (net::TlsOptions* tls : {&config.client_tls, &config.peer_tls, &config.api.tls})
    *tls = {.trusted_ca_file = tls->trusted_ca_file,
            .crl_file = tls->crl_file};  // the pairs are this machine's
  size_t room = kMaxOfferedBytes - std::min(offer.settings.size(), kMaxOfferedBytes);
  for (const std::string& path : NamedFilesOf(config)) {
    if (path == config.keyring || directory_of(path) != offer.directory) continue;
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes, base::ReadSmallFile(path, room));
    room -= bytes.size();
    offer.files[std::filesystem::path(path).filename()] = absl::Base64Escape(bytes);
  }
  return offer;
}

}  // namespace

std::optional<std::string> MemberTokenGate::SecretOf(std::string_view id) {
  const replica::LocalMember* const member = member_;
  if (member == nullptr || !member->store_usable()) return std::nullopt;
  return TokenSecretIn(*member->view(), keyring_, id);
}

// A member that is behind or cut off may not know of a revocation, so it asks a quorum first.
void MemberTokenGate::Respond(const std::string& id, std::function<void(std::string)> send) {
  replica::LocalMember& member = *member_;
  // A client of the store may swap the token's value meanwhile, so the secret must stay the same.
  const std::string secret = SecretOf(id).value_or("");
  member.LinearizableRead([self = shared_from_this(), &member, id, secret, send = std::move(send)](
                              const absl::StatusOr<std::shared_ptr<const kv::ReadView>>& view) {
    member.RunInBackground([self, id, secret, send, view] {
      const absl::StatusOr<keyring::JoinOffer> offer =
          view.ok() ? OfferOf(self->config_, **view, id, secret) : view.status();
      send(keyring::ToText(
          offer.ok() ? *offer
                     : keyring::JoinOffer{.error = std::string(offer.status().message())}));
    });
  });
}

}  // namespace pintle::server
