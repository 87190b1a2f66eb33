#include "server/process/webui/sign_in_record.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/crypto/digest.h"
#include "base/crypto/sealed.h"
#include "net/tls/saved_certificate.h"
#include "proto/parse.h"
#include "proto/pintle/web_ui.pb.h"

namespace pintle::server::webui {
namespace {

constexpr size_t kEndDigits = 11;
constexpr size_t kSecretBytes = kEndDigits + 1 + 2 * crypto::kSealingKeyBytes;

std::string EndDigits(absl::Time end) {
  return absl::StrCat(absl::Dec(absl::ToUnixSeconds(end), absl::kZeroPad11));
}

}  // namespace

SignInRecord::SignInRecord(Kind kind, absl::Time end, std::string secret)
    : kind_(kind), end_(end), secret_(std::move(secret)) {}

SignInRecord SignInRecord::New(Kind kind, absl::Time end) {
  return {kind, absl::FromUnixSeconds(absl::ToUnixSeconds(end)),
          absl::StrCat(EndDigits(end), "-", absl::BytesToHexString(crypto::NewSealingKey()))};
}

std::optional<SignInRecord> SignInRecord::Parse(Kind kind, std::string_view secret) {
  if (secret.size() != kSecretBytes || secret[kEndDigits] != '-') return std::nullopt;
  const std::string digits(secret.substr(0, kEndDigits));
  int64_t seconds = 0;
  if (!std::ranges::all_of(digits, absl::ascii_isdigit) || !absl::SimpleAtoi(digits, &seconds))
    return std::nullopt;
  return SignInRecord(kind, absl::FromUnixSeconds(seconds), std::string(secret));
}

// Under /registry/, because other keys count as another client's and switch default compaction off.
std::string SignInRecord::Prefix(Kind kind) {
  return absl::StrCat("/registry/pintle/web-ui/", kind == Kind::kLink ? "links/" : "sessions/");
}

std::string SignInRecord::FirstKeyAt(Kind kind, absl::Time time) {
  return Prefix(kind) + EndDigits(time);
}

std::string SignInRecord::key() const {
  return absl::StrCat(FirstKeyAt(kind_, end_), "-",
                      absl::BytesToHexString(crypto::Sha256("name:" + secret_)));
}

std::string SignInRecord::Seal(std::string_view bytes) const {
  return crypto::Seal(crypto::Sha256("seal:" + secret_), key(), bytes);
}

std::optional<std::string> SignInRecord::Unseal(std::string_view value) const {
  return crypto::Unseal(crypto::Sha256("seal:" + secret_), key(), value);
}

std::optional<std::string> EncodeCredentials(const Credentials& credentials) {
  pintlepb::SessionCredentials message;
  message.set_user(credentials.user);
  for (const auto& [name, value] : credentials.headers.fields())
    message.add_headers(absl::StrCat(name, ":", value));
  if (credentials.certificate != nullptr) {
    const std::optional<net::SavedCertificate> saved =
        net::SaveCertificate(*credentials.certificate);
    if (!saved) return std::nullopt;
    for (const std::string& der : saved->chain) message.add_certificates(der);
    message.set_address(saved->address);
  }
  return message.SerializeAsString();
}

std::optional<Credentials> DecodeCredentials(std::string_view bytes,
                                             const std::shared_ptr<net::TlsPolicy>& tls) {
  pintlepb::SessionCredentials message;
  // A later release's field may restrict the session.
  if (!proto::Parse(bytes, message) || !message.unknown_fields().empty()) return std::nullopt;
  Credentials credentials;
  credentials.user = message.user();
  for (const std::string& header : message.headers()) {
    const size_t colon = header.find(':');
    if (colon == std::string::npos) return std::nullopt;
    credentials.headers.Add(header.substr(0, colon), header.substr(colon + 1));
  }
  if (message.certificates().empty()) return credentials;
  credentials.certificate = net::RestoreCertificate(
      {.chain = {message.certificates().begin(), message.certificates().end()},
       .address = message.address()},
      tls);
  if (credentials.certificate == nullptr) return std::nullopt;
  return credentials;
}

}  // namespace pintle::server::webui
