// Room: whether a connection has taken enough of its answers for another one to be made.
//
// A client that asks and does not read must not make us keep all that it asked for. So requests
// wait for room before they reach their handler, and a handler that comes back with what was read
// or applied meanwhile asks again before it puts the answer together. A handler with a large
// answer asks with its size, and reserves that if another thread is to build it: many clients with
// one large answer each are too much, too (net/io/backlog.h). With room, which there nearly always
// is, all this is comparisons.
//
// Small pieces of streams do not wait here: their producers ask WantsMore before each piece, so
// that a stream which nobody reads holds up no call beside it. Thread: the connection's. Limits:
// Http2Session::kMaxUnsentAnswerBytes and kMaxUnsentStreamBytes; net/io/budget.h for all.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "absl/functional/any_invocable.h"

namespace pintle::net {

class Room {
 public:
  // An answer up to this size need not ask with its size.
  static constexpr size_t kSmallAnswerBytes = size_t{64} << 10;
  // OnDrain is called each time that fewer are unsent.
  static constexpr size_t kDrainBytes = size_t{64} << 10;

  virtual ~Room() = default;

  // Whether there is room for an answer of that size; 0: it is not known yet. The default is for
  // what no connection with a bound stands behind: there is always room.
  virtual bool HasRoom(size_t /*answer_bytes*/) const { return true; }
  // Runs `work` once there is room for that much; drops it when the client goes first. One at a
  // time.
  virtual void OnRoom(size_t /*answer_bytes*/, absl::AnyInvocable<void()> work) { work(); }
  // Takes room for an answer that is being built, until the result is dropped, on any thread. Only
  // large answers wait for what is reserved.
  using Reservation = std::shared_ptr<void>;
  virtual Reservation Reserve(size_t /*answer_bytes*/) { return nullptr; }

  // Of a stream: fewer than `most_unsent_bytes` (kDrainBytes or more) are unsent, and all streams
  // of the connection together have not too much. False: OnDrain will call.
  virtual bool WantsMore(size_t most_unsent_bytes) = 0;

  // The client has authenticated as `user`; empty: it needs no credentials. Until then, its
  // connection is among the first to be closed when connections are scarce (connection_bound.h).
  virtual void IdentifyClient(std::string_view /*user*/) const {}
};

}  // namespace pintle::net
