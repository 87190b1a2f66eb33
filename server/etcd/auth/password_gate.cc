#include "server/etcd/auth/password_gate.h"

#include <utility>

#include "server/etcd/http/http_replies.h"

namespace pintle::server::etcd {
namespace {

constexpr char kAwaitsAuthentication[] =
    "etcdserver: clients without a certificate are rejected until authentication is enabled";

}  // namespace

PasswordGate::PasswordGate(const replica::LocalMember& member, net::GrpcRouter& router,
                           net::HttpHandler& inner)
    : member_(member), inner_(inner) {
  for (const auto& [path, entry] : router.unary()) {
    router.Unary(path, [this, method = entry.method](std::string_view request, auto call) {
      if (Admit(*call)) method(request, std::move(call));
    });
  }
  for (const auto& [path, entry] : router.stream()) {
    router.Stream(path, [this, method = entry.method](auto call) {
      return Admit(*call) ? method(std::move(call)) : nullptr;
    });
  }
}

void PasswordGate::Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) {
  if (!Admits(request.peer, request.certificate != nullptr && request.certificate->refusal.empty()))
    return RespondError(*exchange, 503, kAwaitsAuthentication);
  inner_.Handle(std::move(request), std::move(exchange));
}

bool PasswordGate::Admits(std::string_view peer, bool has_certificate) const {
  return member_.auth_enabled() || has_certificate || peer.starts_with("127.0.0.1:");
}

bool PasswordGate::Admit(net::GrpcCall& call) const {
  if (Admits(call.peer(), !call.certificate_name().empty())) return true;
  call.Finish(absl::UnavailableError(kAwaitsAuthentication));
  return false;
}

}  // namespace pintle::server::etcd
