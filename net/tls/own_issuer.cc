#include "net/tls/own_issuer.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <vector>

#include "base/crypto/openssl_objects.h"
#include "base/line_ends.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/io/concat.h"

namespace pintle::net {

absl::StatusOr<std::string> ReadOwnIssuer(const std::string& cert_file,
                                          const std::string& ca_file) {
  std::vector<crypto::Certificate> all;
  for (const std::string& path : {cert_file, ca_file}) {
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes, base::ReadSmallFile(path));
    const std::string text = base::NormalizeLineEnds(bytes);
    const crypto::Bio pem = crypto::BioOf(text);
    while (X509* read = PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr))
      all.emplace_back(read);
    if (all.empty()) break;  // a CA must not pass for the certificate
  }
  const crypto::Bio issuers(BIO_new(BIO_s_mem()));
  for (const crypto::Certificate& each : all) {
    // The name alone proves nothing, since another issuer may have the same.
    if (X509_NAME_cmp(X509_get_subject_name(each.get()), X509_get_issuer_name(all[0].get())) == 0 &&
        X509_verify(all[0].get(), X509_get0_pubkey(each.get())) == 1)
      PEM_write_bio_X509(issuers.get(), each.get());
  }
  ERR_clear_error();
  if (BIO_pending(issuers.get()) > 0) return crypto::TextOf(issuers.get());
  return absl::InvalidArgumentError(
      Concat(cert_file, ": the certificate of its issuer is neither in it nor in ", ca_file));
}

}  // namespace pintle::net
