// e2e_watch_load SEED PORT… -- PAUSING_PORT…: writes to a new cluster on loopback and checks what
// its watches deliver, until standard input ends. Then every watch must catch up. Violations go to
// standard error; the last line of standard output is a JSON object of counts.
#include <unistd.h>

#include <cstdlib>
#include <deque>
#include <iostream>
#include <string_view>

#include "net/server.h"
#include "tests/e2e/watch_load/watchers.h"
#include "tests/e2e/watch_load/writer.h"

namespace pintle::tests {
namespace {

class WatchLoad {
 public:
  WatchLoad(net::Executor& executor, std::vector<uint16_t> ports,
            std::vector<uint16_t> pausing_ports, uint64_t seed)
      : run_{executor, std::move(ports), std::move(pausing_ports), std::mt19937_64(seed)} {
    streams_.push_back(ReferenceWatcher(run_));
    for (int i = 0; i < 2; ++i) streams_.push_back(PausingWatcher(run_));
    for (int i = 0; i < 8; ++i) {
      streams_.push_back(ChurningWatcher(run_));
      streams_.push_back(BallastWatcher(run_));
      writers_.emplace_back(run_);
    }
  }

  void Tick() {
    bool done = true;
    for (Writer& writer : writers_) {
      writer.Tick();
      done = done && writer.finished();
    }
    for (const auto& stream : streams_) {
      stream->Tick();
      done = done && stream->caught_up();
    }
    if (done) Exit();
    tick_ = run_.executor.After(absl::Milliseconds(2), [this] { Tick(); });
  }

  void Stop() {
    run_.stopping = true;
    deadline_ = run_.executor.After(absl::Seconds(60), [this] {
      run_.Violation("some watch never caught up");
      Exit();
    });
  }

 private:
  [[noreturn]] void Exit() {
    const bool violated = run_.counts["violations"] > 0;
    std::cout << "{\"revisions\":" << run_.history.revision();
    for (const auto& [name, count] : run_.counts) std::cout << ",\"" << name << "\":" << count;
    std::cout << "}\n" << std::flush;
    std::_Exit(violated ? 1 : 0);
  }

  Run run_;
  std::vector<std::unique_ptr<StreamClient>> streams_;
  std::deque<Writer> writers_;
  std::unique_ptr<net::Executor::Timer> tick_, deadline_;
};

}  // namespace
}  // namespace pintle::tests

int main(int argc, char** argv) {
  std::vector<uint16_t> ports, pausing_ports;
  std::vector<uint16_t>* list = &ports;
  for (int i = 2; i < argc; ++i) {
    if (std::string_view(argv[i]) == "--") {
      list = &pausing_ports;
    } else {
      list->push_back(static_cast<uint16_t>(std::stoi(argv[i])));
    }
  }
  if (ports.empty() || pausing_ports.empty()) {
    std::cerr << "usage: e2e_watch_load SEED PORT... -- PAUSING_PORT...\n";
    return 2;
  }
  pintle::net::IoThreads threads(1);
  pintle::tests::WatchLoad load(threads.executor(0), ports, pausing_ports, std::stoull(argv[1]));
  threads.executor(0).Post([&load] { load.Tick(); });
  while (std::getchar() != EOF) {
  }
  threads.executor(0).Post([&load] { load.Stop(); });
  pause();  // the load ends the process
}
