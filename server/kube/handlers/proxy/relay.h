// Relay: sends a request to another server and copies its response to the client. After a 101 it
// copies bytes both ways without reading them, so SPDY and WebSocket need no code here.
//
// Connections are reused (net/client/http_pool.h), except that of an upgrade: a client never gets
// to send a second request with this member's identity. The slower side pauses the faster one, also
// while a request's body streams. That is read only once the backend has accepted the connection.
// Thread: the exchange's. Limits: the connection and the buffers are charged to the user.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "net/client/http_client.h"
#include "net/client/http_pool.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// What differs between backends. The defaults pass the response's body on unchanged.
class RelayPolicy {
 public:
  // A larger body is streamed after all.
  static constexpr size_t kMaxCollectedBytes = size_t{4} << 20;
  enum class Body { kStream, kCollect };

  virtual ~RelayPolicy() = default;

  // For a backend that gave no response.
  virtual StatusError Unreachable(std::string_view why) const;
  // `headers` are the backend's, to be filtered or changed. An error is sent instead.
  virtual Result<Body> OnHead(int status, net::Headers& headers);
  // True only if a browser cannot get the response on the web UI's origin.
  virtual bool SkipsSandbox() const { return false; }

  // kStream. Start returns false if it has sent an error instead.
  virtual bool Start(const Reply& reply, int status, net::Headers headers);
  virtual std::string Encode(std::string piece) const { return piece; }
  // kCollect.
  virtual void Respond(const Reply& reply, int status, net::Headers headers, std::string body);
};

void Relay(const Call& call, net::HttpOrigin backend, net::HttpClientRequest request,
           std::unique_ptr<RelayPolicy> policy);

bool IsRedirect(int status, const net::Headers& headers);

}  // namespace pintle::server::kube
