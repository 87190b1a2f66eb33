// Turns: how many pieces of a kind of work go on at once; the others wait, and hold nothing
// meanwhile. Whoever names a flow (a user, say) waits in a line of its own, and the lines take
// turns: somebody with a thousand requests does not keep others from their one.
//
// Several kinds of work need it. Requests as a whole, so that no client takes all there is.
// Collections that are read whole, to do something with each object: as documents they take ten
// times their text. And writes that all change the same object, too (what addresses of Services are
// taken; what a namespace has used of its quotas): of many at once one succeeds and the others are
// planned again, each time.
//
// Owner: FaceContext. Threads: any; `go` runs on the executor that was given. Limits: as many at
// once as the constructor says; kMostWaiting, and kMostOfOneFlow of them with the same name.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "net/io/executor.h"

namespace pintle::server::kube {

class Turns {
 public:
  static constexpr size_t kMostWaiting = 4000;
  static constexpr size_t kMostOfOneFlow = 1000;

  explicit Turns(size_t most_at_once = 1) : most_at_once_(most_at_once) {}

  // The right to go on, until it is destroyed.
  class Turn {
   public:
    explicit Turn(Turns& turns) : turns_(turns) {}
    ~Turn() { turns_.Leave(); }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

   private:
    Turns& turns_;
  };
  using TurnPtr = std::unique_ptr<Turn>;

  // A turn that is free at once; else null.
  TurnPtr TryEnter();
  // Runs `go` with a turn, later. False: too many wait.
  bool Enter(net::Executor& executor, absl::AnyInvocable<void(TurnPtr)> go,
             const std::string& flow = {});
  // For a shutdown: destroys the waiting work without running it.
  void DropWaiting();

 private:
  struct Waiting {
    net::Executor* executor;
    absl::AnyInvocable<void(TurnPtr)> go;
  };
  using Line = std::deque<Waiting>;

  void Leave();
  void Post(Waiting next);

  const size_t most_at_once_;
  std::mutex mutex_;  // requests come on every I/O thread
  size_t under_way_ = 0;
  size_t waiting_ = 0;
  std::map<std::string, Line> lines_;                        // none is empty
  std::deque<std::map<std::string, Line>::iterator> order_;  // whose line is next
};

// One turn at a time for each of many names; a few names share theirs.
class NamedTurns {
 public:
  Turns& Of(std::string_view name) {
    return turns_[std::hash<std::string_view>()(name) % turns_.size()];
  }
  void DropWaiting() {
    for (Turns& each : turns_) each.DropWaiting();
  }

 private:
  std::array<Turns, 64> turns_;
};

}  // namespace pintle::server::kube
