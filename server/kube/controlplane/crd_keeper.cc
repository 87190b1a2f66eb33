#include "server/kube/controlplane/crd_keeper.h"

#include "server/kube/apiextensions/definition_cleanup.h"

namespace pintle::server::kube {

void CrdKeeper::Start(net::Executor& executor) {
  executor_ = &executor;
  executor.Post([this] { Run(); });
}

void CrdKeeper::Run() {
  timer_ = executor_->After(kInterval, [this] { Run(); });
  if (!member_.Serves(replica::Access::kObjects)) return;
  std::erase_if(cleanups_, [](const auto& cleanup) { return cleanup.second.expired(); });
  for (const std::string& name : kinds_.TerminatingCrds()) {
    if (!cleanups_.contains(name)) cleanups_[name] = CleanUpDefinition(member_, name);
  }
  kinds_.RetryRejectedNames();
}

}  // namespace pintle::server::kube
