// CustomKinds: keeps the Registry in step with the CustomResourceDefinitions in the store, and
// removes the objects of those that are deleted.
//
// The next request after a change takes it in (store_follower.h): only what has changed is parsed.
// What a deleted definition leaves behind is removed on the member's background thread, a batch at
// a time, first by the member that took the request. Every member resumes it
// (definition_cleanup.h); each batch is guarded, so several may run at once.
//
// Owner: KubeFace. Threads: any.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/kube/request/registry.h"
#include "server/kube/storage/store.h"
#include "server/kube/storage/store_follower.h"

namespace pintle::server::kube {

class CustomKinds {
 public:
  // `store` outlives this.
  CustomKinds(Store& store, std::vector<const Resource*> built_in);

  // The kinds as of now: a definition that this member has applied is in it.
  RegistryPtr registry();

  // After a write went through: a definition may have been deleted, or the last object of one.
  void AfterWrite(const Resource& resource, const std::string& name);

  // For the background tasks.
  std::vector<std::string> TerminatingCrds();
  void RetryRejectedNames();

 private:
  void Take(const kv::KeyValueView& pair);
  void Remove(std::string_view name);
  void OfferFreedNames();

  struct Definition {
    std::vector<CustomResources::Entry> served;
    bool is_ending = false;
  };

  Store& store_;
  const std::vector<const Resource*> built_in_;  // that are served
  std::mutex mutex_;  // guards what follows; held while definitions are parsed
  std::map<std::string, Definition, std::less<>> definitions_;
  std::set<std::string, std::less<>> waiting_for_names_;
  CustomResources served_;
  bool changed_ = false;
  StoreFollower follower_;
  RegistryPtr registry_;
};

}  // namespace pintle::server::kube
