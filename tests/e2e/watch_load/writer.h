// Writer: one request at a time of puts, deletes, large transactions, leases and compactions.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tests/e2e/watch_load/run.h"

namespace pintle::tests {

class Writer {
 public:
  explicit Writer(Run& run) : run_(run) {}

  void Tick();
  // Its last put is acknowledged. That one follows the stop, and so every other client's writes.
  bool finished() const { return finished_; }

 private:
  template <typename Response>
  void Call(const std::string& method, const google::protobuf::MessageLite& request,
            std::function<void(const Response&)> then = nullptr);
  std::string HotKey() { return "k/" + std::to_string(run_.Below(4)); }
  void Put(const std::string& key, int64_t lease, const std::function<void()>& then = nullptr);
  void Delete(const std::string& key, const std::string& range_end);
  void LargeTxn();
  void LeasedPut();
  void Compact();

  Run& run_;
  bool busy_ = false;
  bool reconnect_ = true;
  bool finished_ = false;
  std::unique_ptr<net::GrpcChannel> channel_;
};

}  // namespace pintle::tests
