// What a request costs a member, counted and not timed: production's Member alone in one thread,
// with a disk that is never synced.
//
//   member_cost put|get|event COUNT FOLDER     one line of JSON: allocations and bytes written
//
// cost_test.py runs it, also under callgrind, which counts the instructions of Measured().
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/member/member.h"
#include "server/storage/store/segment_store.h"
#include "tests/replica/virtual_member.h"

namespace {

std::atomic<int64_t> allocations{0};

void* Allocate(size_t size) {
  allocations.fetch_add(1, std::memory_order_relaxed);
  void* const memory = std::malloc(size);  // NOLINT(cppcoreguidelines-no-malloc)
  if (memory == nullptr) std::abort();
  return memory;
}

}  // namespace

void* operator new(size_t size) { return Allocate(size); }
void* operator new[](size_t size) { return Allocate(size); }
// NOLINTBEGIN(cppcoreguidelines-no-malloc)
void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete[](void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, size_t) noexcept { std::free(memory); }
void operator delete[](void* memory, size_t) noexcept { std::free(memory); }
// NOLINTEND(cppcoreguidelines-no-malloc)

namespace pintle::server::replica {
namespace {

constexpr int kKeys = 1000;
constexpr size_t kValueBytes = 256;

class Bench {
 public:
  explicit Bench(const std::string& data_dir) {
    MemberOptions options;
    options.cluster_id = 1;
    options.member_id = 1;
    options.members = {{.id = 1}};
    options.data_dir = data_dir;
    options.wal.prepare_inline = true;
    host_.open_backend =
        [this](const std::string& folder) -> absl::StatusOr<std::unique_ptr<kv::Backend>> {
      auto opened = storage::SegmentStore::Open(
          {.directory = folder, .files = disk_.get(), .flush_on_close = false});
      if (!opened.ok()) return opened.status();
      return *std::move(opened);
    };
    auto opened = Member::Open(
        std::move(options),
        {.files = *disk_, .clock = clock_, .random = random_, .transport = outbox_, .host = host_});
    PINTLE_CHECK(opened.ok(), opened.status().ToString());
    member_ = *std::move(opened);
    member_->apply_worker().SetQuickHere(true);
    Settle();
    for (int i = 0; i < kKeys; ++i) Put(i);
  }

  void Put(int i) {
    etcdserverpb::PutRequest request;
    request.set_key(absl::StrCat("/registry/pods/default/pod-", 100000 + i % kKeys));
    request.set_value(std::string(kValueBytes, static_cast<char>(i)));
    bool applied = false;
    member_->Propose(RequestKind::kPut, request.SerializeAsString(),
                     [&](const absl::StatusOr<Applied>& result) { applied = result.ok(); });
    Settle();
    PINTLE_CHECK(applied, "a put that was not applied");
  }

  void Get(int i) {
    size_t found = 0;
    member_->LinearizableRead([&](const auto& view) {
      const std::string key = absl::StrCat("/registry/pods/default/pod-", 100000 + i % kKeys);
      found = (*view)->Range({.range = {key, ""}})->kvs.size();
    });
    Settle();
    PINTLE_CHECK(found == 1, "a key that is not there");
  }

  // A put, and what one watcher is given of it.
  void Event(int i) {
    if (watch_ == nullptr) {
      int64_t revision = 0;
      watch_ = member_->hub().Subscribe(
          {.range = {"/registry/", "/registry0"}}, [] {}, revision);
    }
    Put(i);
    PINTLE_CHECK(watch_->Next(size_t{1} << 20).events.size() == 1, "an event for each put");
  }

  uint64_t bytes_written() const { return member_->wal_stats().bytes_written; }

 private:
  void Settle() {
    Driver& driver = member_->driver();
    for (int i = 0; i < 3 || !driver.events().empty(); ++i) {
      driver.TakeEvents();
      driver.DispatchAll();
      member_->log_writer().Step();
    }
  }

  const std::unique_ptr<storage::FileSystem> disk_ =
      storage::MakePosixFileSystem(storage::Syncs::kNever);
  StandingClock clock_;
  SeededRandom random_{1};
  Outbox outbox_;
  TestHost host_;
  std::unique_ptr<Member> member_;
  std::unique_ptr<watch::Subscription> watch_;
};

}  // namespace
}  // namespace pintle::server::replica

using pintle::server::replica::Bench;

// A name that callgrind can be told.
extern "C" __attribute__((noinline)) void Measured(Bench& bench, void (Bench::*work)(int),
                                                   int count) {
  for (int i = 0; i < count; ++i) (bench.*work)(i);
}

int main(int argc, char** argv) {
  int count = 0;
  if (argc != 4 || !absl::SimpleAtoi(argv[2], &count) || count <= 0) {
    std::fputs("usage: member_cost put|get|event COUNT FOLDER\n", stderr);
    return 2;
  }
  const std::string_view name = argv[1];
  void (Bench::*const work)(int) = name == "get"     ? &Bench::Get
                                   : name == "event" ? &Bench::Event
                                                     : &Bench::Put;
  Bench bench(argv[3]);
  (bench.*work)(0);
  const int64_t allocated = allocations;
  const uint64_t written = bench.bytes_written();
  Measured(bench, work, count);
  std::printf("{\"allocations\":%.2f,\"bytes_written\":%.1f}\n",
              static_cast<double>(allocations - allocated) / count,
              static_cast<double>(bench.bytes_written() - written) / count);
  return 0;
}
