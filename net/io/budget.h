// Budget: a limit on bytes or connections that many share, and the shares of it that clients get.
//
// A share has no fixed size: it is a multiple of what its parent has left. A lone client can use
// much, several greedy ones get less each, and something is always left for a client that uses
// little. Threads: any. Reason: docs/decisions/0013-memory-limits.md.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace pintle::net {

class Budget {
 public:
  static constexpr int64_t kBlamelessBytes = int64_t{1} << 20;
  static constexpr size_t kUnlimited = size_t{1} << 60;

  explicit Budget(size_t limit) : limit_(static_cast<int64_t>(limit)) {}
  // May use `share` times what `parent` has left: with 1, half of it. `parent` outlives this.
  Budget(Budget& parent, double share, size_t limit = kUnlimited)
      : parent_(&parent), share_(share), limit_(static_cast<int64_t>(limit)) {}

  int64_t limit() const { return limit_; }
  int64_t used() const { return used_.load(std::memory_order_relaxed); }
  bool is_share() const { return parent_ != nullptr; }
  bool full() const { return Left(0) <= 0; }
  // Full through its own use: a client that holds little is not to blame for a full parent.
  bool over_share() const { return is_share() && used() > kBlamelessBytes && full(); }
  bool Fits(size_t more) const { return Left(static_cast<int64_t>(more)) >= 0; }
  // Four fifths are used of the parent, or of any budget above it. Never true for the whole.
  bool is_parent_scarce() const;

  void Add(int64_t amount);

 private:
  int64_t Left(int64_t after) const;

  Budget* const parent_ = nullptr;
  const double share_ = 0;
  const int64_t limit_ = 0;
  std::atomic<int64_t> used_ = 0;  // signed: parts are added in any order
  std::atomic<int64_t> peak_ = 0;  // since memory was last returned
};

// All that one client, or a group of them, makes the process keep. The kinds are apart, so that a
// flood of requests holds up no response.
struct Account {
  static constexpr size_t kDefaultBytes = size_t{256} << 20;
  static constexpr int64_t kBlamelessConnections = 16;
  struct Limits {
    size_t responses = kDefaultBytes;
    size_t requests = kDefaultBytes;
    size_t heads = kDefaultBytes;
    size_t work = 4 * kDefaultBytes;
    size_t connections = 10'000;
  };

  Account() : Account(Limits{}) {}
  explicit Account(const Limits& limits);
  Account(std::shared_ptr<Account> group, double share, size_t max_work = Budget::kUnlimited);

  // Only while connections are scarce: a DaemonSet's user has one for each node. A client with
  // kBlamelessConnections or fewer is not to blame for a full parent.
  bool has_too_many_connections() const;

  const std::shared_ptr<Account> parent;  // null: this is the whole
  bool is_one_client = false;             // one client can create any number of its shares
  Budget responses;                       // unsent
  Budget requests;                        // incomplete, or waiting for room
  Budget heads;          // of open streams, and cached ones: nobody is closed for them
  Budget partial_heads;  // still arriving: large ones are rejected while it is full
  Budget work;         // what handlers keep: bodies, documents, selectors, other servers' responses
  Budget connections;  // from the client, and to the backends that it proxies to
};

// An amount that is charged to one budget of an account until this is destroyed. One thread at a
// time.
class Charge {
 public:
  // `account` may be null: everything fits then.
  explicit Charge(std::shared_ptr<Account> account = nullptr,
                  Budget Account::*kind = &Account::work)
      : account_(std::move(account)), kind_(kind) {}
  ~Charge() { Set(0); }
  Charge(const Charge&) = delete;
  Charge& operator=(const Charge&) = delete;

  // False, and nothing is added, if it does not fit.
  [[nodiscard]] bool TryAdd(size_t more);
  // For what exists already.
  void Add(size_t more) { Set(amount_ + more); }
  void Set(size_t amount);
  void MoveTo(std::shared_ptr<Account> account);
  const std::shared_ptr<Account>& account() const { return account_; }
  size_t amount() const { return amount_; }
  const Budget& budget() const { return *account_.*kind_; }  // needs an account

 private:
  std::shared_ptr<Account> account_;
  Budget Account::*const kind_;
  size_t amount_ = 0;
};

}  // namespace pintle::net
