// InformerSet: one Informer per collection, shared by everything in a process that reads it.
//
// Thread: the Loop's. Informers asked for after Start() start at once. Owner: the program; outlives
// its users.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "client/informer.h"

namespace pintle::client {

class InformerSet {
 public:
  InformerSet(Loop& loop, KubeClient& client) : loop_(loop), client_(client) {}

  Informer& Of(const ResourceType& type) { return Find(full_, type, {}); }
  // Only the objects in a namespace, or those that match selectors.
  Informer& Filtered(const ResourceType& type, const InformerOptions& options) {
    const std::string filter = "\n" + options.name_space + "\n" + options.label_selector + "\n" +
                               options.field_selector + (options.metadata_only ? "\nmetadata" : "");
    return Find(filtered_, type, options, filter);
  }
  // Only the objects of that name, one in each namespace.
  Informer& Named(const ResourceType& type, const std::string& name) {
    InformerOptions options;
    options.field_selector = "metadata.name=" + name;
    return Filtered(type, options);
  }
  // Metadata is enough: the whole-object informer if there is one already, else one of metadata
  // only.
  Informer& MetadataOf(const ResourceType& type) {
    if (const auto found = full_.find(type.Id()); found != full_.end()) return *found->second;
    InformerOptions options;
    options.metadata_only = true;
    return Find(metadata_, type, options);
  }
  // Ends it. Nobody may hold it any longer.
  void ForgetMetadataOf(const ResourceType& type) { metadata_.erase(type.Id()); }
  void Start() {
    started_ = true;
    for (auto& [id, informer] : full_) informer->Start();
    for (auto& [id, informer] : metadata_) informer->Start();
    for (auto& [id, informer] : filtered_) informer->Start();
  }

 private:
  using Map = std::map<std::string, std::unique_ptr<Informer>>;
  Informer& Find(Map& map, const ResourceType& type, const InformerOptions& options,
                 const std::string& filter = {}) {
    auto& slot = map[type.Id() + filter];
    if (slot == nullptr) {
      slot = std::make_unique<Informer>(loop_, client_, type, options);
      if (started_) slot->Start();
    }
    return *slot;
  }

  Loop& loop_;
  KubeClient& client_;
  bool started_ = false;
  Map full_;
  Map metadata_;
  Map filtered_;
};

}  // namespace pintle::client
