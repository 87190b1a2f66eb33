// PasswordGate: for --client-cert-optional. Until authentication is enabled, etcd serves every
// client, so the gate then admits only those with a verified certificate, and those on 127.0.0.1.
// The others get UNAVAILABLE, or status 503, and retry.
//
// Owner: Server. Threads: the connections'. The member and the handler behind it outlive it.
#pragma once

#include <memory>
#include <string_view>

#include "net/grpc/grpc.h"
#include "net/http/http.h"
#include "server/replica/local_member.h"

namespace pintle::server::etcd {

class PasswordGate final : public net::HttpHandler {
 public:
  // Wraps every method that the router has by now.
  PasswordGate(const replica::LocalMember& member, net::GrpcRouter& router,
               net::HttpHandler& inner);

  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override;

 private:
  bool Admits(std::string_view peer, bool has_certificate) const;
  // Ends the call if it is not admitted.
  bool Admit(net::GrpcCall& call) const;

  const replica::LocalMember& member_;
  net::HttpHandler& inner_;
};

}  // namespace pintle::server::etcd
