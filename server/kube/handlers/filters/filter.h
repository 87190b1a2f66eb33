// A filter is one step before a request's handler; server/kube/filters.cc lists them. It ends by
// calling Continue, now or later, or by failing the call. Thread: the call's.
#pragma once

#include <memory>
#include <span>

#include "absl/functional/any_invocable.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

struct FilterPass;
using PassPtr = std::shared_ptr<FilterPass>;
using Filter = void (*)(const PassPtr& pass);

// One run through a list of filters. A call may have several rechecks under way at once.
struct FilterPass {
  CallPtr call;
  std::span<const Filter> rest;
  absl::AnyInvocable<void()> done;
  UserPtr user{};  // as far as it is known
  bool began_in_step = call->face.store.in_step();
};

inline void Continue(const PassPtr& pass) {
  if (pass->rest.empty()) return pass->done();
  const Filter next = pass->rest.front();
  pass->rest = pass->rest.subspan(1);
  next(pass);
}

}  // namespace pintle::server::kube
