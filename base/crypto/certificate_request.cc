#include "base/crypto/certificate_request.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "base/crypto/openssl_objects.h"

namespace pintle::crypto {
namespace {

using Request = OpensslPointer<X509_REQ, X509_REQ_free>;

constexpr std::string_view kBlock = "-----BEGIN";
constexpr char kNoRequest[] = "PEM block type must be CERTIFICATE REQUEST";
constexpr size_t kMostPemBytes = size_t{64} << 10;

Request ParseRequest(std::string_view pem) {
  const size_t first = pem.find(kBlock);
  const bool is_one = first != std::string_view::npos &&
                      pem.find(kBlock, first + kBlock.size()) == std::string_view::npos;
  if (!is_one || pem.size() > kMostPemBytes) return nullptr;
  const Bio text = BioOf(pem);
  char* name = nullptr;
  char* header = nullptr;
  unsigned char* bytes = nullptr;
  long size = 0;
  if (PEM_read_bio(text.get(), &name, &header, &bytes, &size) != 1) return nullptr;
  const unsigned char* end = bytes;
  Request request;
  if (std::string_view(name) == PEM_STRING_X509_REQ)
    request.reset(d2i_X509_REQ(nullptr, &end, size));
  if (end != bytes + size) request.reset();
  OPENSSL_free(name);
  OPENSSL_free(header);
  OPENSSL_free(bytes);
  return request;
}

}  // namespace

absl::StatusOr<CertificateRequest> ReadCertificateRequest(std::string_view pem) {
  const Request request = ParseRequest(pem);
  std::optional<std::vector<std::string>> organizations, names;
  if (request != nullptr) {
    const X509_NAME* subject = X509_REQ_get_subject_name(request.get());
    organizations = SubjectValues(subject, OBJ_nid2obj(NID_organizationName));
    names = SubjectValues(subject, OBJ_nid2obj(NID_commonName));
  }
  ERR_clear_error();
  if (!organizations || !names) return absl::InvalidArgumentError(kNoRequest);
  CertificateRequest read;
  read.organizations = *std::move(organizations);
  if (!names->empty()) read.common_name = names->back();
  return read;
}

absl::Status VerifyCertificateRequest(std::string_view pem) {
  const Request request = ParseRequest(pem.substr(0, pem.find(kBlock, pem.find(kBlock) + 1)));
  EVP_PKEY* key = request == nullptr ? nullptr : X509_REQ_get0_pubkey(request.get());
  const bool is_signed = key != nullptr && X509_REQ_verify(request.get(), key) == 1;
  ERR_clear_error();
  if (is_signed) return absl::OkStatus();
  if (request == nullptr) return absl::InvalidArgumentError(kNoRequest);
  if (key == nullptr) return absl::InvalidArgumentError("x509: unknown public key algorithm");
  const int type = EVP_PKEY_get_base_id(key);
  return absl::InvalidArgumentError(type == EVP_PKEY_EC ? "x509: ECDSA verification failure"
                                    : type == EVP_PKEY_ED25519
                                        ? "x509: Ed25519 verification failure"
                                        : "crypto/rsa: verification error");
}

}  // namespace pintle::crypto
