#include "net/io/edge_wait.h"

#include <asio/detail/reactor.hpp>
#include <asio/detail/reactor_op.hpp>
#include <asio/error_code.hpp>
#include <cstddef>
#include <utility>

namespace pintle::net {
namespace {

using Reactor = asio::detail::reactor;

// After an operation that has exhausted the descriptor, the reactor starts the next one only when
// the kernel has reported an event.
class EdgeOperation final : public asio::detail::reactor_op {
 public:
  explicit EdgeOperation(absl::AnyInvocable<void()> callback)
      : reactor_op(asio::error_code(), Perform, Complete), callback_(std::move(callback)) {}

 private:
  static status Perform(reactor_op* /*self*/) { return done_and_exhausted; }
  // Without an owner, the context is being destroyed.
  static void Complete(void* owner, asio::detail::operation* base, const asio::error_code&,
                       size_t) {
    // NOLINTNEXTLINE(*-static-cast-downcast): Asio's operations have no virtual functions
    const std::unique_ptr<EdgeOperation> self(static_cast<EdgeOperation*>(base));
    if (owner != nullptr) self->callback_();
  }

  absl::AnyInvocable<void()> callback_;
};

}  // namespace

struct EdgeWait::Registration {
  Reactor& reactor;
  int descriptor;
  Reactor::per_descriptor_data state = nullptr;
  int error = 0;
};

EdgeWait::EdgeWait(asio::io_context& io, int descriptor)
    : registration_(new Registration{asio::use_service<Reactor>(io), descriptor}) {
  Registration& own = *registration_;
  own.reactor.init_task();
  own.error = own.reactor.register_descriptor(descriptor, own.state);
}

EdgeWait::~EdgeWait() {
  Registration& own = *registration_;
  own.reactor.deregister_descriptor(own.descriptor, own.state, /*closing=*/false);
  own.reactor.cleanup_descriptor_data(own.state);
}

bool EdgeWait::is_registered() const { return registration_->error == 0; }

void EdgeWait::Wait(absl::AnyInvocable<void()> done) {
  Registration& own = *registration_;
  own.reactor.start_op(Reactor::read_op, own.descriptor, own.state,
                       new EdgeOperation(std::move(done)), /*is_continuation=*/false,
                       /*allow_speculative=*/true);
}

void EdgeWait::Wake() {
  Registration& own = *registration_;
  own.reactor.cancel_ops(own.descriptor, own.state);
}

}  // namespace pintle::net
