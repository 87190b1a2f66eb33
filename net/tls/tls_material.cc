#include "net/tls/tls_material.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "base/line_ends.h"
#include "base/log.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "base/system_cas.h"
#include "net/io/concat.h"
#include "net/tls/memory_file.h"
#include "net/tls/own_issuer.h"

namespace pintle::net {
namespace {

constexpr size_t kMaxTlsFileBytes = size_t{64} << 20;
// What Go offers by default, but for what is broken.
constexpr char kDefaultCiphers[] = "ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES:!aNULL:!eNULL";
constexpr std::string_view kAlpnOffer = "\x02h2\x08http/1.1";
constexpr std::string_view kAlpnOfferOfOld = "\x08http/1.1";

absl::Status Bad(const std::string& text) { return absl::InvalidArgumentError(text); }

int NoPassword(char*, int, int, void*) { return 0; }  // instead of asking at the terminal

template <const std::string_view& kOffer>
int SelectAlpn(SSL*, const unsigned char** out, unsigned char* out_size,
               const unsigned char* offered, unsigned offered_size, void*) {
  unsigned char* chosen = nullptr;
  const int found = SSL_select_next_proto(
      &chosen, out_size, reinterpret_cast<const unsigned char*>(kOffer.data()),
      static_cast<unsigned>(kOffer.size()), offered, offered_size);
  *out = chosen;
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

absl::StatusOr<int> VersionOf(std::string_view name) {
  if (name.empty()) return 0;
  if (name == "TLS1.2") return TLS1_2_VERSION;
  if (name == "TLS1.3") return TLS1_3_VERSION;
  return Bad(Concat("unexpected TLS version \"", name, "\""));
}

// Names of cipher suites that Go knows and OpenSSL, as Debian builds it, does not have any more.
bool IsBrokenInOpenssl(std::string_view name) {
  return name.find("RC4") != std::string_view::npos || name.find("3DES") != std::string_view::npos;
}

// As Go, in TLS 1.3. OpenSSL begins with AES-256, which has 40% more rounds. A suite that the
// machine's configuration has turned off stays off.
void PreferAes128(SSL_CTX* context) {
  std::string first, others;
  STACK_OF(SSL_CIPHER)* ciphers = SSL_CTX_get_ciphers(context);
  for (int i = 0; i < sk_SSL_CIPHER_num(ciphers); ++i) {
    const std::string_view name = SSL_CIPHER_get_name(sk_SSL_CIPHER_value(ciphers, i));
    if (name == "TLS_AES_128_GCM_SHA256") {
      first = name;
    } else if (name.starts_with("TLS_")) {
      others += Concat(":", name);
    }
  }
  if (!first.empty()) SSL_CTX_set_ciphersuites(context, (first + others).c_str());
}

absl::Status SetCiphers(SSL_CTX* context, const std::vector<std::string>& names) {
  PreferAes128(context);
  if (names.empty()) {
    SSL_CTX_set_cipher_list(context, kDefaultCiphers);
    return absl::OkStatus();
  }
  SSL_CTX_set_cipher_list(context, "ALL:!aNULL:!eNULL");
  std::string list;
  for (const std::string& name : names) {
    bool known = IsBrokenInOpenssl(name);
    STACK_OF(SSL_CIPHER)* ciphers = SSL_CTX_get_ciphers(context);
    for (int i = 0; i < sk_SSL_CIPHER_num(ciphers); ++i) {
      const SSL_CIPHER* cipher = sk_SSL_CIPHER_value(ciphers, i);
      const char* standard = SSL_CIPHER_standard_name(cipher);
      // Go's older names of the ChaCha suites go without the hash.
      if (standard == nullptr || (name != standard && name + "_SHA256" != standard)) continue;
      known = true;
      if (name.starts_with("TLS_AES_") || name.starts_with("TLS_CHACHA20_")) continue;  // 1.3: all
      list += list.empty() ? "" : ":";
      list += SSL_CIPHER_get_name(cipher);
    }
    if (!known) return Bad(Concat("unexpected TLS cipher suite \"", name, "\""));
  }
  if (list.empty()) {  // no suite of TLS 1.2 is listed
    const bool has_1_3 = SSL_CTX_get_max_proto_version(context) != TLS1_2_VERSION;
    if (has_1_3) SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    static std::once_flag warned;
    std::call_once(warned, [has_1_3] {
      base::LogWarning("the cipher suites include none that TLS 1.2 can use, so {}",
                       has_1_3 ? "only TLS 1.3 is used" : "the default suites are used");
    });
    list = kDefaultCiphers;
  }
  if (SSL_CTX_set_cipher_list(context, list.c_str()) != 1) return Bad(TakeTlsError());
  return absl::OkStatus();
}

absl::StatusOr<SslContextPtr> NewContext(const TlsOptions& options, const SSL_METHOD* method) {
  SslContextPtr context(SSL_CTX_new(method));
  if (context == nullptr) return absl::InternalError(TakeTlsError());
  PINTLE_ASSIGN_OR_RETURN(const int lowest, VersionOf(options.min_version));
  PINTLE_ASSIGN_OR_RETURN(const int highest, VersionOf(options.max_version));
  if (highest != 0 && lowest > highest) {
    return Bad(Concat("min version (", options.min_version, ") is greater than max version (",
                      options.max_version, ")"));
  }
  SSL_CTX_set_min_proto_version(context.get(), std::max(lowest, TLS1_2_VERSION));
  SSL_CTX_set_max_proto_version(context.get(), highest);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                         SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                         SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_default_passwd_cb(context.get(), NoPassword);
  PINTLE_RETURN_IF_ERROR(SetCiphers(context.get(), options.cipher_suites));
  return context;
}

// A PEM file for OpenSSL, which does not end a line at a lone CR and would skip such a block.
class PemFile {
 public:
  explicit PemFile(const std::string& path) : path_(path) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(path, ignored)) return;  // a pipe can be read only once
    const std::string text = base::ReadSmallFile(path, kMaxTlsFileBytes).value_or("");
    if (text.find('\r') != std::string::npos) copy_ = MemoryFile::Of(base::NormalizeLineEnds(text));
  }

  const char* path() const { return (copy_ == nullptr ? path_ : copy_->path()).c_str(); }

 private:
  const std::string path_;
  std::shared_ptr<MemoryFile> copy_;
};

absl::Status UsePair(SSL_CTX* context, const std::string& cert_file, const std::string& key_file) {
  PINTLE_RETURN_IF_ERROR(base::CheckReadable(cert_file));
  PINTLE_RETURN_IF_ERROR(base::CheckReadable(key_file));
  ERR_clear_error();
  if (SSL_CTX_use_certificate_chain_file(context, PemFile(cert_file).path()) != 1) {
    const int reason = ERR_GET_REASON(ERR_peek_last_error());
    const bool is_weak = reason == SSL_R_EE_KEY_TOO_SMALL || reason == SSL_R_CA_KEY_TOO_SMALL ||
                         reason == SSL_R_CA_MD_TOO_WEAK;
    return Bad(Concat(cert_file,
                      is_weak ? ": the certificate is too weak; reissue it with SHA-256 and, for "
                                "RSA, at least 2048 bits: "
                              : ": not a PEM certificate: ",
                      TakeTlsError()));
  }
  if (SSL_CTX_use_PrivateKey_file(context, PemFile(key_file).path(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context) != 1) {
    return Bad(Concat(key_file, ": not an unencrypted PEM private key for ", cert_file, ": ",
                      TakeTlsError()));
  }
  return absl::OkStatus();
}

// OpenSSL takes the first CA with the issuer's name, and tries no other if its signature is wrong.
void TellNamesakesApart(X509_STORE* store) {
  STACK_OF(X509)* cas = X509_STORE_get1_all_certs(store);
  const auto is_less = [](const X509_NAME* a, const X509_NAME* b) {
    return X509_NAME_cmp(a, b) < 0;
  };
  std::set<const X509_NAME*, decltype(is_less)> names;
  for (int i = 0; i < sk_X509_num(cas); ++i)
    names.insert(X509_get_subject_name(sk_X509_value(cas, i)));
  if (std::ssize(names) < sk_X509_num(cas)) {
    X509_STORE_set_check_issued(store, [](X509_STORE_CTX*, X509* subject, X509* issuer) {
      ERR_set_mark();
      const bool has_signed = X509_check_issued(issuer, subject) == X509_V_OK &&
                              X509_verify(subject, X509_get0_pubkey(issuer)) == 1;
      ERR_pop_to_mark();
      return has_signed ? 1 : 0;
    });
  }
  sk_X509_pop_free(cas, X509_free);
}

absl::Status UseAuthorities(SSL_CTX* context, const std::string& ca_file, bool tell_clients) {
  // As Go: whatever stands in the file is believed, also when it is not its own issuer.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  if (ca_file.empty()) return absl::OkStatus();  // TrustSystem, when it is needed
  PINTLE_RETURN_IF_ERROR(base::CheckReadable(ca_file));
  ERR_clear_error();
  const PemFile bundle(ca_file);
  if (SSL_CTX_load_verify_file(context, bundle.path()) != 1) {
    return Bad(Concat(ca_file, ": no PEM CA certificates found: ", TakeTlsError()));
  }
  TellNamesakesApart(SSL_CTX_get_cert_store(context));
  if (tell_clients) SSL_CTX_set_client_CA_list(context, SSL_load_client_CA_file(bundle.path()));
  return absl::OkStatus();
}

absl::Status UseTrustedCas(SSL_CTX* context, const TlsOptions& options, bool tell_clients) {
  if (!options.trusts_only_issuer)
    return UseAuthorities(context, options.trusted_ca_file, tell_clients);
  PINTLE_ASSIGN_OR_RETURN(const std::string issuer,
                          ReadOwnIssuer(options.cert_file, options.trusted_ca_file));
  const std::shared_ptr<MemoryFile> file = MemoryFile::Of(issuer);
  if (file == nullptr) return absl::ResourceExhaustedError("cannot create a file in memory");
  return UseAuthorities(context, file->path(), tell_clients);
}

// Otherwise OpenSSL looks for our certificate's issuers, and verifies it, in every handshake.
void BuildChainOnce(SSL_CTX* context) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  const X509* own = SSL_CTX_get0_certificate(context);
  if (own == nullptr || chain != nullptr) return;
  const bool is_built = SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR) > 0;
  ERR_clear_error();
  if (!is_built) return;
  SSL_CTX_get0_chain_certs(context, &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    // The CA file may hold a renewed copy, which must take over when this one expires.
    const X509* issuer = sk_X509_value(chain, i);
    if (ASN1_TIME_compare(X509_get0_notAfter(issuer), X509_get0_notAfter(own)) < 0) {
      SSL_CTX_clear_chain_certs(context);
      return;
    }
  }
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
}

absl::Status UseProxyCa(TlsMaterial& material) {
  const std::string& path = material.options.proxy_ca_file;
  if (path.empty()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(material.proxy_ca, NewContext(material.options, TLS_server_method()));
  PINTLE_RETURN_IF_ERROR(UseAuthorities(material.proxy_ca.get(), path, true));
  // Clients choose their certificate by the issuers that the server names.
  STACK_OF(X509_NAME)* names = SSL_CTX_get_client_CA_list(material.server.get());
  STACK_OF(X509_NAME)* all = names == nullptr ? sk_X509_NAME_new_null() : SSL_dup_CA_list(names);
  SSL_add_file_cert_subjects_to_stack(all, PemFile(path).path());
  SSL_CTX_set_client_CA_list(material.server.get(), all);
  return absl::OkStatus();
}

absl::Status ReadRevoked(const std::string& path, std::set<std::string>& revoked) {
  if (std::error_code ignored; std::filesystem::is_other(path, ignored))
    return Bad(Concat(path, ": not a regular file"));  // it is read more than once
  PINTLE_ASSIGN_OR_RETURN(std::string bytes, base::ReadSmallFile(path, kMaxTlsFileBytes));
  const bool is_pem = bytes.find("-----BEGIN") != std::string::npos;
  if (is_pem) bytes = base::NormalizeLineEnds(bytes);
  BIO* bio = BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size()));
  size_t lists = 0;
  const auto take = [&](X509_CRL* list) {
    if (list == nullptr) return false;
    ++lists;
    STACK_OF(X509_REVOKED)* entries = X509_CRL_get_REVOKED(list);
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
      revoked.insert(
          SerialAsHex(X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i))));
    }
    X509_CRL_free(list);
    return true;
  };
  if (is_pem) {
    while (take(PEM_read_bio_X509_CRL(bio, nullptr, nullptr, nullptr))) {
    }
  } else {
    take(d2i_X509_CRL_bio(bio, nullptr));
  }
  BIO_free(bio);
  ERR_clear_error();
  if (lists == 0) return Bad(Concat(path, ": no certificate revocation list found"));
  return absl::OkStatus();
}

absl::Status CheckTogether(const TlsOptions& options) {
  if (options.cert_file.empty() != options.key_file.empty()) {
    return Bad(Concat("KeyFile and CertFile must both be present[key: ", options.key_file,
                      ", cert: ", options.cert_file, "]"));
  }
  if (options.client_cert_file.empty() != options.client_key_file.empty()) {
    return Bad(Concat("ClientKeyFile and ClientCertFile must both be present or both absent: key: ",
                      options.client_key_file, ", cert: ", options.client_cert_file, "]"));
  }
  if (options.trusts_only_issuer && (options.cert_file.empty() || options.trusted_ca_file.empty()))
    return Bad("trusting only the issuer needs a certificate and a trusted CA file");
  if (!options.allowed_common_names.empty() && !options.allowed_hostnames.empty()) {
    return Bad(Concat("AllowedCN and AllowedHostname are mutually exclusive (cn=\"",
                      options.allowed_common_names.front(), "\", hostname=\"",
                      options.allowed_hostnames.front(), "\")"));
  }
  return absl::OkStatus();
}

}  // namespace

std::string SerialAsHex(const ASN1_INTEGER* serial) {
  BIGNUM* number = ASN1_INTEGER_to_BN(serial, nullptr);
  char* hex = BN_bn2hex(number);
  std::string out(hex == nullptr ? "" : hex);
  OPENSSL_free(hex);
  BN_free(number);
  return out;
}

absl::StatusOr<std::shared_ptr<const TlsMaterial>> LoadTlsMaterial(const TlsOptions& options,
                                                                   int (*verify)(X509_STORE_CTX*,
                                                                                 void*)) {
  PINTLE_RETURN_IF_ERROR(CheckTogether(options));
  auto material = std::make_shared<TlsMaterial>();
  material->options = options;
  if (!options.crl_file.empty()) {
    PINTLE_RETURN_IF_ERROR(ReadRevoked(options.crl_file, material->revoked));
  }
  if (!options.cert_file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(material->server, NewContext(options, TLS_server_method()));
    SSL_CTX* server = material->server.get();
    PINTLE_RETURN_IF_ERROR(UsePair(server, options.cert_file, options.key_file));
    SSL_CTX_set_alpn_select_cb(
        server, options.http2 ? SelectAlpn<kAlpnOffer> : SelectAlpn<kAlpnOfferOfOld>, nullptr);
    if (options.client_cert_auth || !options.trusted_ca_file.empty() ||
        !options.proxy_ca_file.empty()) {
      PINTLE_RETURN_IF_ERROR(UseTrustedCas(server, options, true));
      PINTLE_RETURN_IF_ERROR(UseProxyCa(*material));
      const int wanted = options.ask_for_certificate ? 0 : SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
      SSL_CTX_set_verify(server, SSL_VERIFY_PEER | wanted, nullptr);
      SSL_CTX_set_cert_verify_callback(server, verify, nullptr);
    }
    BuildChainOnce(server);
  }
  PINTLE_ASSIGN_OR_RETURN(material->client, NewContext(options, TLS_client_method()));
  SSL_CTX* client = material->client.get();
  const bool own_pair = options.client_cert_file.empty();
  const std::string& cert_file = own_pair ? options.cert_file : options.client_cert_file;
  const std::string& key_file = own_pair ? options.key_file : options.client_key_file;
  if (!cert_file.empty()) PINTLE_RETURN_IF_ERROR(UsePair(client, cert_file, key_file));
  PINTLE_RETURN_IF_ERROR(UseTrustedCas(client, options, false));
  SSL_CTX_set_verify(client, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(client, verify, nullptr);
  return material;
}

void TlsMaterial::TrustSystem(X509_STORE* store, bool dialed) const {
  if (!options.trusted_ca_file.empty()) return;
  std::call_once(dialed ? client_trusts_ : server_trusts_, [store] {
    X509_STORE_set_default_paths(store);
    X509_STORE_load_path(store, base::SystemCaDirectory());
    const std::string bundle = base::SystemCaBundle();
    const char* const named = std::getenv("SSL_CERT_FILE");
    const char* const loaded = named != nullptr ? named : X509_get_default_cert_file();
    std::error_code ignored;
    // Parsing a bundle takes about 100 ms, so not twice.
    if (!bundle.empty() && !std::filesystem::equivalent(bundle, loaded, ignored))
      X509_STORE_load_file(store, bundle.c_str());
  });
}

std::vector<std::string> StampsOf(const TlsOptions& options) {
  std::vector<std::string> stamps;
  for (const std::string* path :
       {&options.cert_file, &options.key_file, &options.client_cert_file, &options.client_key_file,
        &options.trusted_ca_file, &options.proxy_ca_file, &options.crl_file}) {
    struct stat facts {};
    if (path->empty() || stat(path->c_str(), &facts) != 0) {
      stamps.emplace_back();
    } else {
      stamps.push_back(Concat(facts.st_dev, " ", facts.st_ino, " ", facts.st_size, " ",
                              facts.st_mtim.tv_sec, " ", facts.st_mtim.tv_nsec));
    }
  }
  return stamps;
}

}  // namespace pintle::net
