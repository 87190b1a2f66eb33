#include "net/tls/tls_checks.h"

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/crypto/openssl_objects.h"
#include "net/io/concat.h"

namespace pintle::net {
namespace {

// As Go: never the common name.
bool IsFor(X509* certificate, const std::string& host) {
  if (IsAddress(host)) return X509_check_ip_asc(certificate, host.c_str(), 0) == 1;
  return X509_check_host(certificate, host.c_str(), host.size(),
                         X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
}

struct Names {
  bool addresses = false;
  std::vector<std::string> hosts;
};

Names NamesIn(X509* certificate) {
  Names names;
  auto* all = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(all); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(all, i);
    if (name->type == GEN_IPADD) names.addresses = true;
    if (name->type != GEN_DNS) continue;
    const ASN1_STRING* text = name->d.dNSName;
    names.hosts.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                             static_cast<size_t>(ASN1_STRING_length(text)));
  }
  GENERAL_NAMES_free(all);
  return names;
}

// Where a client connects from, as far as the certificate itself can tell.
std::string AddressObjection(X509* certificate, const std::string& address,
                             std::vector<std::string>& hosts_to_look_up) {
  Names names = NamesIn(certificate);
  if (!names.addresses && names.hosts.empty()) return {};
  if (names.addresses && IsFor(certificate, address)) return {};
  if (names.hosts.empty()) return Concat("x509: certificate is not valid for ", address);
  hosts_to_look_up = std::move(names.hosts);
  return {};
}

// Of the subject, in its order. Empty if one is not text: skipping it would promote another name.
std::vector<std::string> SubjectParts(const X509* certificate, const ASN1_OBJECT* kind) {
  return crypto::SubjectValues(X509_get_subject_name(certificate), kind)
      .value_or(std::vector<std::string>());
}

std::string Sha256Of(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha256(), digest.data(), &size) != 1) return {};
  return absl::BytesToHexString({reinterpret_cast<const char*>(digest.data()), size});
}

// OpenSSL's purpose also covers the key usage and nsCertType, and does not know the usage "any".
// Whether an issuer is a CA is a check of its own.
template <uint32_t kUsage>
int AllowUsage(int ok, X509_STORE_CTX* check) {
  if (ok != 0 || X509_STORE_CTX_get_error(check) != X509_V_ERR_INVALID_PURPOSE) return ok;
  const uint32_t usages = X509_get_extended_key_usage(X509_STORE_CTX_get_current_cert(check));
  if ((usages & (kUsage | XKU_ANYEKU)) == 0) return 0;
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

}  // namespace

bool VerifyAsGo(X509_STORE_CTX* check, bool is_server) {
  X509_STORE_CTX_set_verify_cb(check,
                               is_server ? AllowUsage<XKU_SSL_SERVER> : AllowUsage<XKU_SSL_CLIENT>);
  return X509_verify_cert(check) == 1;
}

absl::Time NotAfterOf(const X509* certificate) {
  return crypto::CertificateTime(X509_get0_notAfter(certificate));
}

std::string CommonNameOf(const X509* certificate) {
  std::vector<std::string> names = SubjectParts(certificate, OBJ_nid2obj(NID_commonName));
  return names.empty() ? std::string() : std::move(names.back());
}

ClientCertificate FactsOf(const X509* certificate) {
  static const ASN1_OBJECT* const kUserUid = OBJ_txt2obj("1.3.6.1.4.1.57683.2", /*no_name=*/1);
  return {.common_name = CommonNameOf(certificate),
          .organizations = SubjectParts(certificate, OBJ_nid2obj(NID_organizationName)),
          .sha256 = Sha256Of(certificate),
          .not_after = NotAfterOf(certificate),
          .refusal = {},
          .uids = SubjectParts(certificate, kUserUid)};
}

bool IsAddress(const std::string& host) {
  unsigned char bytes[16];
  return inet_pton(AF_INET, host.c_str(), bytes) == 1 ||
         inet_pton(AF_INET6, host.c_str(), bytes) == 1;
}

std::string ObjectionTo(X509* certificate, STACK_OF(X509) * chain, const TlsMaterial& material,
                        const TlsOtherSide& from, std::vector<std::string>& hosts_to_look_up) {
  const TlsOptions& options = material.options;
  std::vector<const X509*> sent = {certificate};
  for (int i = 0; i < sk_X509_num(chain); ++i) sent.push_back(sk_X509_value(chain, i));
  for (const X509* one : sent) {
    const std::string serial = SerialAsHex(X509_get0_serialNumber(one));
    if (material.revoked.contains(serial)) {
      return Concat("transport: certificate serial ", serial, " revoked");
    }
  }
  const auto& names = options.allowed_common_names;
  if (!names.empty() && std::ranges::count(names, CommonNameOf(certificate)) == 0) {
    return "CommonName authentication failed";
  }
  const auto& hosts = options.allowed_hostnames;
  if (!hosts.empty() &&
      std::ranges::none_of(hosts, [&](const auto& host) { return IsFor(certificate, host); })) {
    return "client certificate authentication failed";
  }
  if (from.dialed && !IsFor(certificate, from.other_side)) {
    return Concat("x509: certificate is not valid for ", from.other_side);
  }
  if (!from.dialed && options.check_client_address && from.other_side != kNoAddress) {
    return AddressObjection(certificate, from.other_side, hosts_to_look_up);
  }
  return {};
}

}  // namespace pintle::net
