#include "server/member_token_gate.h"

#include <filesystem>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/time/clock.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "server/keyring/join_token.h"

namespace pintle::server {
namespace {

// The files are read now, since the operator may have changed them for the next start.
absl::StatusOr<keyring::JoinOffer> OfferOf(Config config) {
  constexpr size_t kMaxOfferedBytes = size_t{1} << 20;
  PINTLE_ASSIGN_OR_RETURN(keyring::Keyring keys, keyring::ReadKeyring(config.keyring));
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
  std::vector<std::string*> paths = FileSettingsOf(config);
  paths.insert(paths.end(), {&config.archive.key_file, &config.archive.credentials_file});
  size_t room = kMaxOfferedBytes - std::min(offer.settings.size(), kMaxOfferedBytes);
  for (const std::string* path : paths) {
    if (path->empty() || *path == config.keyring || directory_of(*path) != offer.directory)
      continue;
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes, base::ReadSmallFile(*path, room));
    room -= bytes.size();
    offer.files[std::filesystem::path(*path).filename()] = absl::Base64Escape(bytes);
  }
  return offer;
}

}  // namespace

std::optional<std::string> MemberTokenGate::SecretIn(const kv::ReadView& view,
                                                     std::string_view id) const {
  const std::string key = keyring::kJoinTokenPrefix + std::string(id);
  const std::string_view wanted = key;
  const auto found = view.Find({&wanted, 1}, 0, SIZE_MAX);
  kv::KeyValueView pair;
  if (!found.ok() || found->empty() || found->front() == nullptr ||
      !kv::ParseKeyValue(*found->front(), pair))
    return std::nullopt;
  const auto token =
      keyring::UnsealToken(keyring_, key, pair.create_revision, std::string(pair.value));
  if (!token || token->expires <= absl::Now()) return std::nullopt;
  return token->secret;
}

std::optional<std::string> MemberTokenGate::SecretOf(std::string_view id) {
  const replica::LocalMember* const member = member_;
  if (member == nullptr || !member->store_usable()) return std::nullopt;
  return SecretIn(*member->view(), id);
}

// A member that is behind or cut off may not know of a revocation, so it asks a quorum first.
void MemberTokenGate::Respond(const std::string& id, std::function<void(std::string)> send) {
  replica::LocalMember& member = *member_;
  member.LinearizableRead([self = shared_from_this(), &member, id, send = std::move(send)](
                              const absl::StatusOr<std::shared_ptr<const kv::ReadView>>& view) {
    member.RunInBackground([self, id, send, view] {
      absl::StatusOr<keyring::JoinOffer> offer =
          absl::PermissionDeniedError("the token is revoked");
      if (!view.ok()) {
        offer = view.status();
      } else if (self->SecretIn(**view, id)) {
        offer = OfferOf(self->config_);
      }
      send(keyring::ToText(
          offer.ok() ? *offer
                     : keyring::JoinOffer{.error = std::string(offer.status().message())}));
    });
  });
}

}  // namespace pintle::server
