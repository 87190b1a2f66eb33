// EdgeWait: waits in Asio's loop for new input on a descriptor, without a system call.
//
// Each of Asio's own waits costs an epoll_ctl, and each of its reads begins with a recv, although
// the descriptor stays registered and edge-triggered (epoll(7)). This is the only code that uses
// Asio's internal reactor. Thread: the context's. The context outlives it.
#pragma once

#include <asio/io_context.hpp>
#include <memory>

#include "absl/functional/any_invocable.h"

namespace pintle::net {

class EdgeWait {
 public:
  // Asio must not know `descriptor` yet, and it stays open for as long as this exists.
  EdgeWait(asio::io_context& io, int descriptor);
  ~EdgeWait();
  EdgeWait(const EdgeWait&) = delete;
  EdgeWait& operator=(const EdgeWait&) = delete;

  // False: the kernel has no room for it, and it must not wait.
  bool is_registered() const;
  // Calls `done` from the loop once input has arrived since the last such call, or after Wake or
  // the destruction. It may be a false alarm. One at a time.
  void Wait(absl::AnyInvocable<void()> done);
  // Ends the present wait, if there is one.
  void Wake();

 private:
  struct Registration;
  const std::unique_ptr<Registration> registration_;
};

}  // namespace pintle::net
