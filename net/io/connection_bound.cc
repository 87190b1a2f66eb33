#include "net/io/connection_bound.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "absl/container/node_hash_map.h"
#include "base/mutex.h"
#include "net/io/concat.h"
#include "net/io/connection_groups.h"

namespace pintle::net {

// The slots that can still be closed, by stage or by client, and then by source.
class ConnectionBound::Table {
 public:
  using Stage = ConnectionSlot::Stage;
  struct Entry {
    std::string source;
    Executor* loop = nullptr;
    absl::AnyInvocable<void()> close;
    Stage stage = Stage::kSilent;
    std::string client{};  // empty: it is not identified
  };

  Table(int limit, size_t max_buffering)
      : scarce_(static_cast<int>(int64_t{limit} * 85 / 100)),
        crowded_(limit - std::min(limit / 8, kMaxClosing)),
        modest_(std::max(kFew, static_cast<size_t>(limit) / 16)),
        max_buffering_(max_buffering) {}

  uint64_t Add(Entry entry) {
    const base::MutexLock lock(mutex_);
    Link(++last_number_, entry);
    entries_.emplace(last_number_, std::move(entry));
    return last_number_;
  }

  void Remove(uint64_t number) {
    const base::MutexLock lock(mutex_);
    if (!Extract(number)) --closing_;
  }

  void Move(uint64_t number, Stage stage, std::optional<std::string_view> user) {
    std::optional<Entry> victim;
    {
      const base::MutexLock lock(mutex_);
      const auto found = entries_.find(number);
      if (found == entries_.end()) return;
      Entry& entry = found->second;
      Unlink(number, entry);
      entry.stage = stage;
      if (user) entry.client = user->empty() ? Concat("s", entry.source) : Concat("u", *user);
      Link(number, entry);
      const ConnectionGroups& buffering = StrangersIn(Stage::kBuffering);
      if (buffering.size() > max_buffering_) victim = Evict(OldestOf(buffering));
    }
    Close(std::move(victim));
  }

  int scarce() const { return scarce_; }

  // `open` includes the new connection.
  void MakeRoom(int open) {
    if (open <= scarce_) return;
    std::optional<Entry> victim;
    {
      const base::MutexLock lock(mutex_);
      if (const auto number = ChooseVictim(open - closing_)) victim = Evict(*number);
    }
    Close(std::move(victim));
  }

 private:
  static constexpr size_t kFew = 16;
  // A victim is closed by its own thread. This many descriptors stay free for those who come until
  // then.
  static constexpr int kMaxClosing = 32;

  static uint64_t OldestOf(const ConnectionGroups& sources) {
    return *sources.Largest().second.begin();
  }
  static void Close(std::optional<Entry> victim) {
    if (victim) victim->loop->Post(std::move(victim->close));
  }

  // Some strangers always stay, so that a client has time to authenticate. A greedy client loses
  // its newest connection, so that one which merely needs too many keeps those that it relies on.
  std::optional<uint64_t> ChooseVictim(int staying) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const size_t strangers = entries_.size() - clients_.size();
    const auto& largest_stage = *std::ranges::max_element(strangers_, {}, &ConnectionGroups::size);
    if (staying > scarce_ && strangers > modest_) return OldestOf(largest_stage);
    if (staying <= crowded_) return std::nullopt;
    if (clients_.size() > 0 && clients_.Largest().second.size() > modest_)
      return *sources_of_.at(clients_.Largest().first).Largest().second.rbegin();
    if (strangers > kFew) return OldestOf(largest_stage);
    return std::nullopt;
  }

  std::optional<Entry> Evict(uint64_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    ++closing_;
    return Extract(number);
  }

  std::optional<Entry> Extract(uint64_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    auto node = entries_.extract(number);
    if (node.empty()) return std::nullopt;
    Unlink(number, node.mapped());
    return std::move(node.mapped());
  }

  ConnectionGroups& StrangersIn(Stage stage) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return strangers_.at(static_cast<size_t>(stage));
  }

  void Link(uint64_t number, const Entry& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (entry.client.empty()) return StrangersIn(entry.stage).Add(entry.source, number);
    clients_.Add(entry.client, number);
    sources_of_[entry.client].Add(entry.source, number);
  }

  void Unlink(uint64_t number, const Entry& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (entry.client.empty()) return StrangersIn(entry.stage).Remove(entry.source, number);
    clients_.Remove(entry.client, number);
    ConnectionGroups& sources = sources_of_.at(entry.client);
    sources.Remove(entry.source, number);
    if (sources.size() == 0) sources_of_.erase(entry.client);
  }

  const int scarce_, crowded_;
  const size_t modest_;  // the connections that a client may always keep, and all strangers
  const size_t max_buffering_;
  base::Mutex mutex_;
  absl::node_hash_map<uint64_t, Entry> entries_ ABSL_GUARDED_BY(mutex_);
  std::array<ConnectionGroups, 3> strangers_ ABSL_GUARDED_BY(mutex_);
  ConnectionGroups clients_ ABSL_GUARDED_BY(mutex_);
  absl::node_hash_map<std::string, ConnectionGroups> sources_of_ ABSL_GUARDED_BY(mutex_);
  uint64_t last_number_ ABSL_GUARDED_BY(mutex_) = 0;
  int closing_ ABSL_GUARDED_BY(mutex_) = 0;  // evicted, and not yet released
};

ConnectionBound::ConnectionBound(int most, OnTight on_tight, size_t max_buffering)
    : most_(most),
      on_tight_(std::move(on_tight)),
      table_(std::make_unique<Table>(most, max_buffering)) {}

ConnectionBound::~ConnectionBound() = default;

bool ConnectionBound::Take() {
  const int open = ++open_;
  if (open > most_ / 5 * 4) SayTight(open);
  table_->MakeRoom(open);
  if (open <= most_) return true;
  Give();
  return false;
}

bool ConnectionBound::is_scarce() const { return open_ > table_->scarce(); }

void ConnectionBound::SayTight(int open) {
  const int64_t now = std::chrono::steady_clock::now().time_since_epoch() / kBetweenWords + 1;
  if (said_in_.exchange(now) != now && on_tight_) on_tight_(open, most_);
}

ConnectionSlot::ConnectionSlot(std::shared_ptr<ConnectionBound> bound, std::string source,
                               Executor& loop, absl::AnyInvocable<void()> close)
    : bound_(std::move(bound)),
      number_(bound_->table_->Add(
          {.source = std::move(source), .loop = &loop, .close = std::move(close)})) {}

void ConnectionSlot::SetStage(Stage stage) {
  if (is_identified_ || bound_ == nullptr || std::exchange(stage_, stage) == stage) return;
  bound_->table_->Move(number_, stage, std::nullopt);
}

void ConnectionSlot::SetUser(std::string_view user) {
  is_identified_ = true;
  user_ = user;
  if (bound_ != nullptr) bound_->table_->Move(number_, stage_, user);
}

void ConnectionSlot::Release() {
  const std::shared_ptr<ConnectionBound> bound = std::exchange(bound_, nullptr);
  if (bound == nullptr) return;
  bound->Give();
  bound->table_->Remove(number_);
}

}  // namespace pintle::net
