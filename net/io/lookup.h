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
#include "absl/status/statusor.h"

namespace pintle::net {

// Destroying it, on the executor's thread, cancels the callback.
class Lookup {
 public:
  virtual ~Lookup() = default;
};

// At least one address. UNAVAILABLE: there is no such host. RESOURCE_EXHAUSTED: too many other
// names are being resolved, or this process is out of file descriptors or memory.
using LookupResult = absl::StatusOr<std::vector<asio::ip::address>>;
using LookedUp = absl::AnyInvocable<void(const LookupResult&)>;
// `done` runs later.
[[nodiscard]] std::unique_ptr<Lookup> LookUp(const asio::any_io_executor& executor,
                                             const std::string& host, LookedUp done);

// Whether a socket call failed for lack of file descriptors or memory on this machine.
bool IsOutOfResources(int error_number);

}  // namespace pintle::net
