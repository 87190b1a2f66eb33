// SignInRecord: where and how the store keeps the credentials behind a sign-in link or a session
// cookie. The secret in the link or cookie gives the record's key and its encryption key, so the
// store and its backups reveal no credentials, and the members need no shared key.
//
// Format: docs/formats/web-ui-sessions.md. A plain value; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "net/tls/tls_policy.h"
#include "server/process/webui/sign_ins.h"

namespace pintle::server::webui {

class SignInRecord {
 public:
  enum class Kind : uint8_t { kLink, kSession };

  // With a new random secret.
  static SignInRecord New(Kind kind, absl::Time end);
  // nullopt: `secret` has another form, such as that of SignIns.
  static std::optional<SignInRecord> Parse(Kind kind, std::string_view secret);

  // Keys sort by their records' end: those that end before `time` are in [Prefix, FirstKeyAt).
  static std::string Prefix(Kind kind);
  static std::string FirstKeyAt(Kind kind, absl::Time time);

  const std::string& secret() const { return secret_; }
  absl::Time end() const { return end_; }
  std::string key() const;

  std::string Seal(std::string_view bytes) const;
  std::optional<std::string> Unseal(std::string_view value) const;

 private:
  SignInRecord(Kind kind, absl::Time end, std::string secret);

  Kind kind_;
  absl::Time end_;
  std::string secret_;
};

// nullopt: the certificate cannot be saved.
std::optional<std::string> EncodeCredentials(const Credentials& credentials);
// A certificate is verified against `tls`, which may be null. nullopt: malformed, or there is a
// certificate and `tls` accepts none.
std::optional<Credentials> DecodeCredentials(std::string_view bytes,
                                             const std::shared_ptr<net::TlsPolicy>& tls);

}  // namespace pintle::server::webui
