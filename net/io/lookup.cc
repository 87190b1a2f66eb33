#include "net/io/lookup.h"

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

namespace pintle::net {
namespace {

constexpr size_t kMaxNamesAtOnce = 256;

using Addresses = std::vector<asio::ip::address>;
class PendingLookup;

// Never destroyed: getaddrinfo cannot be interrupted, so its threads may outlast main.
struct LookupTable {
  static LookupTable& Get() {
    static LookupTable& table = *new LookupTable;
    return table;
  }

  std::mutex mutex;
  std::map<std::string, std::set<PendingLookup*>> by_name;
};

class PendingLookup final : public Lookup {
 public:
  PendingLookup(asio::any_io_executor executor, std::string host, LookedUp done)
      : executor_(std::move(executor)),
        host_(std::move(host)),
        done_(std::make_shared<LookedUp>(std::move(done))) {}
  ~PendingLookup() override {
    LookupTable& table = LookupTable::Get();
    const std::lock_guard lock(table.mutex);
    if (const auto name = table.by_name.find(host_); name != table.by_name.end())
      name->second.erase(this);
  }
  PendingLookup(const PendingLookup&) = delete;
  PendingLookup& operator=(const PendingLookup&) = delete;

  void Deliver(const Addresses& addresses) const {
    asio::post(executor_, [weak = std::weak_ptr(done_), addresses] {
      if (const auto done = weak.lock()) (*done)(addresses);
    });
  }

 private:
  const asio::any_io_executor executor_;
  const std::string host_;
  const std::shared_ptr<LookedUp> done_;
};

void ResolveAndDeliver(const std::string& host) {
  asio::io_context io;
  asio::error_code error;
  Addresses addresses;
  for (const auto& entry : asio::ip::tcp::resolver(io).resolve(host, "0", error))
    addresses.push_back(entry.endpoint().address());
  LookupTable& table = LookupTable::Get();
  const std::lock_guard lock(table.mutex);
  for (const PendingLookup* lookup : table.by_name[host]) lookup->Deliver(addresses);
  table.by_name.erase(host);
}

}  // namespace

std::unique_ptr<Lookup> LookUp(const asio::any_io_executor& executor, const std::string& host,
                               LookedUp done) {
  auto lookup = std::make_unique<PendingLookup>(executor, host, std::move(done));
  asio::error_code is_name;
  if (const asio::ip::address address = asio::ip::make_address(host, is_name); !is_name) {
    lookup->Deliver({address});
    return lookup;
  }
  LookupTable& table = LookupTable::Get();
  const std::lock_guard lock(table.mutex);
  if (!table.by_name.contains(host)) {
    if (table.by_name.size() == kMaxNamesAtOnce) {
      lookup->Deliver({});
      return lookup;
    }
    std::thread(ResolveAndDeliver, host).detach();
  }
  table.by_name[host].insert(lookup.get());
  return lookup;
}

}  // namespace pintle::net
