#include "base/crypto/certificate_request.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "base/crypto/openssl_pointer.h"

namespace pintle::crypto {
namespace {

using Bio = OpensslPointer<BIO, BIO_free>;
using Request = OpensslPointer<X509_REQ, X509_REQ_free>;

constexpr std::string_view kBlock = "-----BEGIN";
constexpr char kNoRequest[] = "PEM block type must be CERTIFICATE REQUEST";
constexpr size_t kMostPemBytes = size_t{64} << 10;

Request ParseRequest(std::string_view pem) {
  const size_t first = pem.find(kBlock);
  const bool is_one = first != std::string_view::npos &&
                      pem.find(kBlock, first + kBlock.size()) == std::string_view::npos;
  if (!is_one || pem.size() > kMostPemBytes) return nullptr;
  const Bio text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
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

// All values of that attribute, in UTF-8 whatever they are written in. False: one is no text.
bool ReadValues(const X509_NAME* subject, int attribute, std::vector<std::string>& values) {
  int at = -1;
  while ((at = X509_NAME_get_index_by_NID(subject, attribute, at)) >= 0) {
    unsigned char* text = nullptr;
    const ASN1_STRING* value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
    const int size = ASN1_STRING_to_UTF8(&text, value);
    if (size < 0) return false;
    values.emplace_back(reinterpret_cast<const char*>(text), static_cast<size_t>(size));
    OPENSSL_free(text);
  }
  return true;
}

}  // namespace

absl::StatusOr<CertificateRequest> ReadCertificateRequest(std::string_view pem) {
  const Request request = ParseRequest(pem);
  CertificateRequest read;
  std::vector<std::string> names;
  const X509_NAME* subject =
      request == nullptr ? nullptr : X509_REQ_get_subject_name(request.get());
  const bool is_read = subject != nullptr &&
                       ReadValues(subject, NID_organizationName, read.organizations) &&
                       ReadValues(subject, NID_commonName, names);
  ERR_clear_error();
  if (!is_read) return absl::InvalidArgumentError(kNoRequest);
  if (!names.empty()) read.common_name = names.back();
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
