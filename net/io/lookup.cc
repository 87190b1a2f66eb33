#include "net/io/lookup.h"

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <cerrno>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "base/mutex.h"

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

  base::Mutex mutex;
  std::map<std::string, std::set<PendingLookup*>> by_name ABSL_GUARDED_BY(mutex);
};

class PendingLookup final : public Lookup {
 public:
  PendingLookup(asio::any_io_executor executor, std::string host, LookedUp done)
      : executor_(std::move(executor)),
        host_(std::move(host)),
        done_(std::make_shared<LookedUp>(std::move(done))) {}
  ~PendingLookup() override {
    LookupTable& table = LookupTable::Get();
    const base::MutexLock lock(table.mutex);
    if (const auto name = table.by_name.find(host_); name != table.by_name.end())
      name->second.erase(this);
  }
  PendingLookup(const PendingLookup&) = delete;
  PendingLookup& operator=(const PendingLookup&) = delete;

  void Deliver(const LookupResult& addresses) const {
    asio::post(executor_, [weak = std::weak_ptr(done_), addresses] {
      if (const auto done = weak.lock()) (*done)(addresses);
    });
  }

 private:
  const asio::any_io_executor executor_;
  const std::string host_;
  const std::shared_ptr<LookedUp> done_;
};

LookupResult ResolveName(const std::string& host) {
  asio::io_context io;
  asio::ip::tcp::resolver resolver(io);
  asio::error_code error;
  errno = 0;
  const auto entries = resolver.resolve(host, "0", error);
  // getaddrinfo may report an unknown name when it could not open its files or sockets.
  if (error && (IsOutOfResources(errno) || IsOutOfResources(error.value())))
    return absl::ResourceExhaustedError("out of file descriptors or memory");
  if (entries.empty()) return absl::UnavailableError("no such host");
  Addresses addresses;
  for (const auto& entry : entries) addresses.push_back(entry.endpoint().address());
  return addresses;
}

void ResolveAndDeliver(const std::string& host) {
  const LookupResult addresses = ResolveName(host);
  LookupTable& table = LookupTable::Get();
  const base::MutexLock lock(table.mutex);
  for (const PendingLookup* lookup : table.by_name[host]) lookup->Deliver(addresses);
  table.by_name.erase(host);
}

}  // namespace

std::unique_ptr<Lookup> LookUp(const asio::any_io_executor& executor, const std::string& host,
                               LookedUp done) {
  auto lookup = std::make_unique<PendingLookup>(executor, host, std::move(done));
  asio::error_code is_name;
  if (const asio::ip::address address = asio::ip::make_address(host, is_name); !is_name) {
    lookup->Deliver(Addresses{address});
    return lookup;
  }
  LookupTable& table = LookupTable::Get();
  const base::MutexLock lock(table.mutex);
  if (!table.by_name.contains(host)) {
    if (table.by_name.size() == kMaxNamesAtOnce) {
      lookup->Deliver(absl::ResourceExhaustedError("too many names are being resolved"));
      return lookup;
    }
    std::thread(ResolveAndDeliver, host).detach();
  }
  table.by_name[host].insert(lookup.get());
  return lookup;
}

bool IsOutOfResources(int error_number) {
  return error_number == EMFILE || error_number == ENFILE || error_number == ENOBUFS ||
         error_number == ENOMEM;
}

}  // namespace pintle::net
