// Backlog: what one connection keeps for its client, charged to the client's account (budget.h).
//
// A connection reports its parts, when that is worth it, once per batch of what it reads or writes.
// While a budget is full, a connection goes on as long as its own part is small (kShareBytes), so
// that small clients notice nothing. What would make it larger waits (net/io/room.h), or is
// rejected where waiting would keep what was received. A connection that has more than that, or
// any response, and takes next to nothing for kPatience is closed, so that the sum falls again.
//
// Thread: the connection's. Reason: docs/decisions/0013-memory-limits.md.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "net/io/budget.h"
#include "net/io/connection_bound.h"
#include "net/io/room.h"
#include "net/io/session.h"

namespace pintle::net {

// One connection's part of one budget.
class BacklogPart {
 public:
  static constexpr size_t kShareBytes = Room::kSmallAnswerBytes;
  static constexpr size_t kWorthReporting = 4096;  // less is counted as nothing
  static constexpr absl::Duration kPatience = absl::Seconds(5);
  static constexpr size_t kLeastTakenBytes = size_t{128} << 10;  // in kPatience
  // Who waits for the others looks so often whether there is room: nobody tells it.
  static constexpr absl::Duration kLookAgain = absl::Milliseconds(50);

  // `host`: is closed when it takes nothing of more than `exempt_bytes`; null: is not.
  BacklogPart(std::shared_ptr<Account> account, Budget Account::*kind, SessionHost* host,
              size_t exempt_bytes = kShareBytes)
      : charge_(std::move(account), kind), host_(host), exempt_bytes_(exempt_bytes) {}

  // So much is kept now, after `taken_bytes` have gone.
  void Report(size_t bytes, size_t taken_bytes) {
    taken_bytes_ += taken_bytes;
    if (bytes < kWorthReporting) bytes = 0;
    if (bytes != charge_.amount()) ChargeBudget(bytes);
  }
  // The same, of what has grown since: only when it is worth a word before the batch ends.
  void ReportGrowth(size_t bytes) {
    if (bytes >= charge_.amount() + kShareBytes) Report(bytes, 0);
  }
  // Whether a connection that keeps so much may keep `more_bytes` beside it.
  bool MayGrow(size_t bytes, size_t more_bytes) const {
    return (bytes <= kShareBytes && more_bytes <= kShareBytes) || !charge_.budget().full();
  }
  // A stream's next piece may be large, and one client may have thousands of connections.
  bool MayStream(size_t bytes) const { return !is_over_share() && MayGrow(bytes, 0); }
  bool empty() const { return charge_.amount() == 0; }
  bool full() const { return charge_.budget().full(); }
  bool is_over_share() const { return charge_.budget().over_share(); }
  // For a request that does not fit.
  int http_status() const { return charge_.budget().is_share() ? 429 : 503; }
  void MoveTo(const std::shared_ptr<Account>& account) { charge_.MoveTo(account); }
  void End();  // the connection keeps nothing any more

 private:
  void ChargeBudget(size_t bytes);
  void WatchTaking();

  Charge charge_;
  SessionHost* const host_;
  const size_t exempt_bytes_;
  size_t taken_bytes_ = 0;                  // since timer_ began
  bool was_empty_ = false;                  // likewise
  std::unique_ptr<Executor::Timer> timer_;  // while more than exempt_bytes_ are kept
};

struct HttpRequest;
// Authenticates the head of an upload, before its body is there. `done` is called now or later on
// the executor's thread, or never.
using FindAccount = std::function<void(const HttpRequest& head, Executor& executor,
                                       std::function<void(const std::shared_ptr<Account>&)> done)>;

class Backlog {
 public:
  // `account`: that of all connections whose client is not known. `find` and `slot` may be null.
  Backlog(const std::shared_ptr<Account>& account, SessionHost& host,
          const FindAccount* find = nullptr, std::shared_ptr<ConnectionSlot> slot = nullptr);

  const std::shared_ptr<Account>& account() const { return connection_.account(); }
  // Only the first call counts: a proxy's connection stays with its first user.
  void AssignTo(const std::shared_ptr<Account>& account);
  void IdentifyClient(std::string_view user) const {
    if (slot_ != nullptr) slot_->Identify(user);
  }
  // Tells the slot whether a client that is not identified holds memory. After each batch.
  void ReportStage() const {
    if (slot_ == nullptr || slot_->is_identified()) return;
    const bool is_empty =
        responses.empty() && requests.empty() && heads.empty() && partial_head.empty();
    slot_->SetStage(is_empty ? ConnectionSlot::Stage::kAnonymous
                             : ConnectionSlot::Stage::kBuffering);
  }
  // So that anonymous uploads cannot crowd out a user's first request.
  void Identify(const HttpRequest& head);
  void End();

  // Room::Reserve. Apart from `responses`: a client is not stalled for what it cannot read yet.
  Room::Reservation Reserve(size_t bytes);
  size_t reserved_bytes() const { return reserved_bytes_ == nullptr ? 0 : reserved_bytes_->load(); }

 private:
  void WatchConnections(absl::Duration delay);

  SessionHost& host_;
  Charge connection_;
  const FindAccount* const find_;
  const std::shared_ptr<ConnectionSlot> slot_;
  std::shared_ptr<Backlog*> finding_;                    // what `find_` may still call back
  std::shared_ptr<std::atomic<size_t>> reserved_bytes_;  // reservations may outlive the connection
  bool is_assigned_ = false;
  std::unique_ptr<Executor::Timer> timer_;

 public:
  BacklogPart responses, requests, heads, partial_head;
};

}  // namespace pintle::net
