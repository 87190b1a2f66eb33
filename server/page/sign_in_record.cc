#include "server/page/sign_in_record.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/crypto/digest.h"
#include "base/crypto/sealed.h"
#include "net/tls/saved_certificate.h"

namespace pintle::server::page {
namespace {

constexpr size_t kEndDigits = 11;
constexpr size_t kSecretBytes = kEndDigits + 1 + 2 * crypto::kSealingKeyBytes;

constexpr uint32_t kUserField = 1;
constexpr uint32_t kHeaderField = 2;
constexpr uint32_t kCertificateField = 3;
constexpr uint32_t kAddressField = 4;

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
  std::string bytes;
  base::AppendBytesField(bytes, kUserField, credentials.user);
  for (const auto& [name, value] : credentials.headers.fields())
    base::AppendBytesField(bytes, kHeaderField, absl::StrCat(name, ":", value));
  if (credentials.certificate == nullptr) return bytes;
  const std::optional<net::SavedCertificate> saved = net::SaveCertificate(*credentials.certificate);
  if (!saved) return std::nullopt;
  for (const std::string& der : saved->chain)
    base::AppendMessageField(bytes, kCertificateField, der);
  base::AppendBytesField(bytes, kAddressField, saved->address);
  return bytes;
}

std::optional<Credentials> DecodeCredentials(std::string_view bytes,
                                             const std::shared_ptr<net::TlsPolicy>& tls) {
  Credentials credentials;
  net::SavedCertificate saved;
  base::ByteReader reader(bytes);
  base::WireField field;
  while (base::NextField(reader, field)) {
    const std::string text(field.bytes);
    const size_t colon = text.find(':');
    if (field.number == kUserField) {
      credentials.user = text;
    } else if (field.number == kHeaderField && colon != std::string::npos) {
      credentials.headers.Add(text.substr(0, colon), text.substr(colon + 1));
    } else if (field.number == kCertificateField) {
      saved.chain.push_back(text);
    } else if (field.number == kAddressField) {
      saved.address = text;
    } else {
      return std::nullopt;  // a later release's field may restrict the session
    }
  }
  if (!reader.ok()) return std::nullopt;
  if (saved.chain.empty()) return credentials;
  credentials.certificate = net::RestoreCertificate(saved, tls);
  if (credentials.certificate == nullptr) return std::nullopt;
  return credentials;
}

}  // namespace pintle::server::page
