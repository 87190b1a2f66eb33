// Who calls, and what follows: from the token, or the client certificate's name, of a call to a
// kv::auth::Caller.
//
// Thread: the call's. With authentication off all of this is one relaxed load. An error ends the
// call: "etcdserver: invalid auth token" for a token that nobody has, and what the checks of
// kv/auth_state.h say.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/auth_types.h"
#include "kv/read_view.h"
#include "net/grpc/grpc.h"
#include "server/etcd/auth/auth_rules.h"
#include "server/etcd/service.h"

namespace pintle::server::etcd {

// `auth_revision`: of the state that will be asked what the caller may; a token that names one
// itself keeps to it.
absl::StatusOr<kv::auth::Caller> CallerOf(const Service& service, const net::GrpcCall& call,
                                          uint64_t auth_revision);

// The same by the view's own auth state; nobody, if authentication is off there.
absl::StatusOr<kv::auth::Caller> CallerIn(const kv::ReadView& view, const Service& service,
                                          const net::GrpcCall& call);

// The HTTP endpoints that change something: the caller of a request with these headers is root.
absl::Status CheckHttpRoot(const Service& service, const net::Headers& headers);

// The token says that it was issued in an entry that is not applied here yet.
bool TokenIsAhead(const Service& service, const net::GrpcCall& call);

// Waits for a token that is ahead.
using UseCaller = absl::AnyInvocable<void(const kv::auth::Caller&)>;
void WithCaller(const Service& service, std::shared_ptr<net::GrpcCall> call, UseCaller use);

// WithView for a read on behalf of the caller: `use` asks the view's own auth state, and
// `Recheck` when it has read.
template <typename Use>  // void(const kv::ReadView&, const kv::auth::Caller&)
void ReadAs(const Service& service, bool serializable, std::shared_ptr<net::GrpcCall> call,
            Use use) {
  net::GrpcCall& called = *call;
  const bool newest =
      serializable && !(service.member.auth_enabled() && TokenIsAhead(service, called));
  WithView(service, newest, std::move(call),
           [&service, &called, use = std::move(use)](const kv::ReadView& view) mutable {
             const auto caller = CallerIn(view, service, called);
             if (!caller.ok()) return called.Finish(caller.status());
             use(view, *caller);
           });
}

// ErrAuthOldRevision: users, roles or permissions have changed since the caller was let.
absl::Status Recheck(const Service& service, const kv::auth::Caller& caller);

}  // namespace pintle::server::etcd
