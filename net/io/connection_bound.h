// ConnectionBound: how many connections may be open, over all servers that share it, and which
// connection is closed to make room for a new one.
//
// Above 85% of the limit, a new connection replaces one whose client has not authenticated. Just
// below the limit, it replaces the newest connection of a client that holds over a sixteenth of
// all. If there is neither, a connection beyond the limit is closed at once, so that its client
// goes to another member instead of waiting. Threads: any. Reason:
// docs/decisions/0013-memory-limits.md.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "net/io/executor.h"

namespace pintle::net {

class ConnectionBound {
 public:
  // Four fifths are open, or more; so often at most.
  using OnTight = std::function<void(int open, int most)>;
  static constexpr std::chrono::seconds kBetweenWords{60};

  // `max_buffering`: connections in ConnectionSlot::Stage::kBuffering, however few are open.
  explicit ConnectionBound(int most, OnTight on_tight = nullptr, size_t max_buffering = SIZE_MAX);
  ~ConnectionBound();
  ConnectionBound(const ConnectionBound&) = delete;
  ConnectionBound& operator=(const ConnectionBound&) = delete;

  // False: there are enough. Either way, it may have another connection closed.
  bool Take();
  void Give() { --open_; }
  int most() const { return most_; }
  // Beyond OnTight's threshold, so that the warning comes first.
  bool is_scarce() const;

 private:
  friend class ConnectionSlot;
  class Table;

  void SayTight(int open);

  const int most_;
  const OnTight on_tight_;
  const std::unique_ptr<Table> table_;
  std::atomic<int> open_ = 0;
  std::atomic<int64_t> said_in_ = 0;
};

// A connection that has been taken of a bound, and that the bound may close. Thread: the loop's;
// it may be destroyed on any.
class ConnectionSlot {
 public:
  // Of a connection whose client is not identified. The stages lose their connections separately,
  // so that a flood in one stage leaves the clients that pass through another alone.
  enum class Stage : uint8_t {
    kSilent,
    kBuffering,  // it holds memory: a TLS handshake, or part of a request or of a response
    kAnonymous,
  };

  // `source`: the client's host, and whatever else sets a flood from there apart. `close` is posted
  // to `loop`, at most once, and may run after this has been destroyed.
  ConnectionSlot(std::shared_ptr<ConnectionBound> bound, std::string source, Executor& loop,
                 absl::AnyInvocable<void()> close);
  ~ConnectionSlot() { Release(); }
  ConnectionSlot(const ConnectionSlot&) = delete;
  ConnectionSlot& operator=(const ConnectionSlot&) = delete;

  bool is_identified() const { return is_identified_; }
  void SetStage(Stage stage);  // ignored once the client is identified
  // The connection counts for the last user that is named. An empty name is for a client that needs
  // no credentials: it counts for its source, unless it has a user.
  void Identify(std::string_view user) {
    if (!is_identified_ || (!user.empty() && user != user_)) SetUser(user);
  }
  // Gives the connection back to the bound. Idempotent.
  void Release();

 private:
  void SetUser(std::string_view user);

  std::shared_ptr<ConnectionBound> bound_;  // null: released
  uint64_t number_;
  std::string user_;
  Stage stage_ = Stage::kSilent;
  bool is_identified_ = false;
};

}  // namespace pintle::net
