// CallShares: a limit on concurrent calls to another server that no client can use up.
//
// A client gets another call only while it has fewer than are free, so one alone gets half. A
// client without a call may go beyond the limit, up to twice as many. Threads: any.
#pragma once

#include <memory>
#include <string>

namespace pintle::server::kube {

class CallShares {
 public:
  // The limit is lower in a process with few file descriptors.
  explicit CallShares(int limit);

  // The call counts until the result is destroyed, which may outlive this. Null: no call is left.
  std::shared_ptr<void> Take(const std::string& client);

 private:
  struct Counts;
  const std::shared_ptr<Counts> counts_;
};

}  // namespace pintle::server::kube
