#include "server/activity/client_table.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "server/activity/printable.h"

namespace pintle::server::activity {
namespace {

// In small requests.
int64_t WeightOf(const Usage& usage) {
  return usage[kRequests] + usage[kBytes] / kBytesPerRequest + usage[kCpuNanoseconds] / 100'000;
}

void AddUsage(Usage& sum, const Usage& more) {
  for (size_t i = 0; i < kMeasures; ++i) sum[i] += more[i];
}

void RaiseUsage(Usage& most, const Usage& other) {
  for (size_t i = 0; i < kMeasures; ++i) most[i] = std::max(most[i], other[i]);
}

}  // namespace

void Client::SetSample(Sample sample) {
  const base::MutexLock lock(mutex_);
  sample_ = std::move(sample);
}

Usage Client::Total() const {
  Usage total = previous_;
  for (size_t i = 0; i < kMeasures; ++i) total[i] += current_[i].load(std::memory_order_relaxed);
  return total;
}

ClientPtr ClientTable::Find(Api api, std::string_view user, std::string_view host) {
  user = user.substr(0, kMaxNameBytes);
  host = host.substr(0, kMaxNameBytes);
  const base::MutexLock lock(mutex_);
  if (const auto found = clients_.find(Key(api, user, host)); found != clients_.end())
    return found->second;
  if (clients_.size() >= limit_ && !is_full_) DropLightClients();
  if (clients_.size() >= limit_) return overflow_;
  const ClientPtr client = std::make_shared<Client>(api, user, host);
  client->may_have_been_dropped_ = dropped_ != Usage{} || dropped_before_ != Usage{};
  clients_.emplace(Key(api, client->user_, client->host_), client);
  return client;
}

void ClientTable::DropLightClients() {
  std::vector<std::pair<int64_t, Client*>> unused;
  for (const auto& [key, client] : clients_) {
    if (client.use_count() == 1) unused.emplace_back(WeightOf(client->Total()), client.get());
  }
  // Or every new client would search the table again.
  is_full_ = unused.size() <= limit_ / 16;
  if (is_full_) return;
  const auto half = unused.begin() + static_cast<ptrdiff_t>((unused.size() + 1) / 2);
  std::ranges::nth_element(unused, half - 1);
  Usage most{};
  for (auto each = unused.begin(); each != half; ++each) {
    const Client& client = *each->second;
    RaiseUsage(most, client.Total());
    AddUsage(overflow_->previous_, client.previous_);
    for (size_t i = 0; i < kMeasures; ++i) overflow_->current_[i] += client.current_[i];
    clients_.erase(clients_.find(Key(client.api_, client.user_, client.host_)));
  }
  AddUsage(dropped_, most);
}

void ClientTable::NotePeaks(Time now) {
  constexpr size_t kPeaksPerPeriod = 10;
  constexpr int64_t kLeastWeight = 50;  // more than one command takes
  while (!peaks_.empty() && now - peaks_.front().ended > kBurstsKept) peaks_.pop_front();
  std::vector<const Client*> heavy;
  for (const auto& [key, client] : clients_) {
    // One request that took much CPU time is no burst.
    const Usage traffic{client->previous_[kRequests], client->previous_[kBytes]};
    if (WeightOf(traffic) >= kLeastWeight) heavy.push_back(client.get());
  }
  const auto end = heavy.begin() + static_cast<ptrdiff_t>(std::min(kPeaksPerPeriod, heavy.size()));
  std::ranges::partial_sort(heavy, end, std::greater(),
                            [](const Client* each) { return WeightOf(each->previous_); });
  heavy.erase(end, heavy.end());
  for (const Client* client : heavy) {
    const base::MutexLock sample_lock(client->mutex_);
    peaks_.push_back(
        {client->api_, client->user_, client->host_, client->previous_, client->sample_, now});
  }
}

std::vector<ClientTable::Burst> ClientTable::Bursts(size_t count) const {
  const base::MutexLock lock(mutex_);
  std::vector<const Peak*> peaks;
  peaks.reserve(peaks_.size());
  for (const Peak& peak : peaks_) peaks.push_back(&peak);
  std::ranges::sort(peaks, std::greater(), [](const Peak* each) { return WeightOf(each->usage); });
  std::set<Key> seen;
  std::vector<Burst> bursts;
  for (const Peak* peak : peaks) {
    const Key key(peak->api, peak->user, peak->host);
    if (bursts.size() == count || !seen.insert(key).second) continue;
    const auto client = clients_.find(key);
    if (client != clients_.end() && 2 * WeightOf(client->second->Total()) > WeightOf(peak->usage))
      continue;
    bursts.push_back(
        {{peak->api, Printable(peak->user), Printable(peak->host), peak->usage, {}, peak->sample},
         peak->ended});
  }
  return bursts;
}

void ClientTable::Rotate(Time now) {
  const auto rotate = [](Client& client) {
    for (const Measure measure : {kRequests, kBytes, kCpuNanoseconds})
      client.previous_[measure] = client.current_[measure].exchange(0, std::memory_order_relaxed);
  };
  const base::MutexLock lock(mutex_);
  rotate(*overflow_);
  absl::erase_if(clients_, [&](const auto& entry) {
    const bool is_unused = entry.second.use_count() == 1;
    rotate(*entry.second);
    return is_unused && entry.second->Total() == Usage{};
  });
  NotePeaks(now);
  dropped_before_ = std::exchange(dropped_, {});
  is_full_ = false;
}

ClientTable::Busiest ClientTable::Read(size_t count) const {
  struct Candidate {
    Usage usage;
    const Client* client;
    bool is_listed = false;
  };
  const base::MutexLock lock(mutex_);
  std::vector<Candidate> all;
  all.reserve(clients_.size());
  for (const auto& [key, client] : clients_) all.push_back({client->Total(), client.get()});
  const auto end = all.begin() + static_cast<ptrdiff_t>(std::min(count, all.size()));
  for (size_t i = 0; i < kMeasures; ++i) {
    std::ranges::partial_sort(all, end, std::greater(),
                              [i](const Candidate& each) { return each.usage[i]; });
    for (auto each = all.begin(); each != end; ++each) each->is_listed |= each->usage[i] > 0;
  }
  Usage dropped = dropped_;
  AddUsage(dropped, dropped_before_);
  Busiest busiest{.others = overflow_->Total()};
  for (const auto& [usage, client, is_listed] : all) {
    if (!is_listed) {
      AddUsage(busiest.others, usage);
      RaiseUsage(busiest.unlisted, usage);
      continue;
    }
    const base::MutexLock sample_lock(client->mutex_);
    busiest.rows.push_back({client->api_, Printable(client->user_), Printable(client->host_), usage,
                            client->may_have_been_dropped_ ? dropped : Usage{}, client->sample_});
  }
  AddUsage(busiest.unlisted, dropped);
  return busiest;
}

}  // namespace pintle::server::activity
