// CrdKeeper: resumes, from the stored CRDs, the work that a write to one of them began on some
// member: the cleanup of a deleted CRD, and the acceptance of a name that has become free.
//
// Thread: the executor's.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "net/io/executor.h"
#include "server/kube/apiextensions/custom_kinds.h"

namespace pintle::server::kube {

class CrdKeeper {
 public:
  static constexpr absl::Duration kInterval = absl::Seconds(5);

  CrdKeeper(replica::LocalMember& member, CustomKinds& kinds) : member_(member), kinds_(kinds) {}
  // Once. The executor stops before this is destroyed.
  void Start(net::Executor& executor);

 private:
  void Run();

  replica::LocalMember& member_;
  CustomKinds& kinds_;
  net::Executor* executor_ = nullptr;
  std::unique_ptr<net::Executor::Timer> timer_;
  std::map<std::string, std::weak_ptr<const void>> cleanups_;  // by CRD; expired once it has ended
};

}  // namespace pintle::server::kube
