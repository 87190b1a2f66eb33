#include "net/tls/pre_shared_key.h"

#include <openssl/ssl.h>

#include <array>

namespace pintle::net {
namespace {

int KeyDataIndex() {
  static const int kIndex = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return kIndex;
}

const unsigned char* UnsignedBytesOf(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// Null if it cannot be made. The handshake then uses no key.
SSL_SESSION* SessionWith(SSL* ssl, const std::string& secret) {
  constexpr std::array<unsigned char, 2> kAes128GcmSha256 = {0x13, 0x01};
  const SSL_CIPHER* const cipher = SSL_CIPHER_find(ssl, kAes128GcmSha256.data());
  SSL_SESSION* const session = SSL_SESSION_new();
  if (session != nullptr && cipher != nullptr && SSL_SESSION_set_cipher(session, cipher) == 1 &&
      SSL_SESSION_set1_master_key(session, UnsignedBytesOf(secret), secret.size()) == 1 &&
      SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1)
    return session;
  SSL_SESSION_free(session);
  return nullptr;
}

int UseSession(SSL* ssl, const EVP_MD* /*digest*/, const unsigned char** id, size_t* id_size,
               SSL_SESSION** session) {
  const auto& key = *static_cast<const PreSharedKey*>(SSL_get_ex_data(ssl, KeyDataIndex()));
  *id = UnsignedBytesOf(key.id);
  *id_size = key.id.size();
  *session = SessionWith(ssl, key.secret);
  return 1;
}

int FindSession(SSL* ssl, const unsigned char* id, size_t id_size, SSL_SESSION** session) {
  const auto& find = *static_cast<const FindSecret*>(SSL_get_ex_data(ssl, KeyDataIndex()));
  const std::optional<std::string> secret = find({reinterpret_cast<const char*>(id), id_size});
  *session = secret ? SessionWith(ssl, *secret) : nullptr;
  return 1;
}

}  // namespace

void OfferPreSharedKey(TlsConnection& client, const PreSharedKey& key) {
  // A server ignores the key if it chooses a suite with another hash.
  SSL_set_ciphersuites(client.ssl(), "TLS_AES_128_GCM_SHA256");
  SSL_set_min_proto_version(client.ssl(), TLS1_3_VERSION);
  SSL_set_ex_data(client.ssl(), KeyDataIndex(), const_cast<PreSharedKey*>(&key));
  SSL_set_psk_use_session_callback(client.ssl(), UseSession);
}

void AcceptPreSharedKeys(TlsConnection& server, const FindSecret& find) {
  // Without one, OpenSSL fails such a handshake on a port that verifies certificates.
  constexpr std::string_view kContext = "pintle";
  SSL_set_session_id_context(server.ssl(), UnsignedBytesOf(kContext), kContext.size());
  SSL_set_ex_data(server.ssl(), KeyDataIndex(), const_cast<FindSecret*>(&find));
  SSL_set_psk_find_session_callback(server.ssl(), FindSession);
}

// No policy resumes sessions, so only such a key can be the reason.
bool UsedPreSharedKey(const TlsConnection& connection) {
  return SSL_session_reused(connection.ssl()) == 1;
}

}  // namespace pintle::net
