// LookUp: resolves a host name without holding up other names. Asio's resolver has one thread for
// all of them, so one name server that does not respond would stop every lookup.
//
// Each name that is being resolved has a thread; lookups of the same name share it.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/ip/address.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace pintle::net {

// Destroying it, on the executor's thread, cancels the callback.
class Lookup {
 public:
  virtual ~Lookup() = default;
};

// Empty: there is no such host, or too many other names are being resolved. `done` runs later.
using LookedUp = absl::AnyInvocable<void(const std::vector<asio::ip::address>&)>;
[[nodiscard]] std::unique_ptr<Lookup> LookUp(const asio::any_io_executor& executor,
                                             const std::string& host, LookedUp done);

}  // namespace pintle::net
