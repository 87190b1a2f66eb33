// Registry: the kinds that are served at one moment: those that are built in, and custom ones.
//
// Custom kinds come and go while the server runs (custom_kinds.h), so a request holds the registry
// by shared pointer, and with it every Resource that it was told of. Immutable; any thread.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/functional/function_ref.h"
#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"
#include "server/kube/meta/needs.h"
#include "server/kube/request/custom_resources.h"

namespace pintle::server::kube {

class Registry {
 public:
  // A built-in resource hides a custom one of its name, and an older CRD a newer one.
  Registry(std::vector<const Resource*> built_in, CustomResources custom, Gap gap = nullptr);
  Registry(const Registry&) = delete;
  Registry& operator=(const Registry&) = delete;

  // In discovery order. These note the gap as a need, as does a lookup that finds nothing.
  const std::vector<const Resource*>& resources() const;
  std::vector<const Resource*> ResourcesOf(std::string_view group) const;
  // The same in any order, which costs less.
  void ForEachOf(std::string_view group, absl::FunctionRef<void(const Resource&)> visit) const;

  const Resource* Find(std::string_view group, std::string_view version,
                       std::string_view plural) const;
  const Resource* FindKind(std::string_view group_version, std::string_view kind) const;
  // Keeps one of its resources alive without all others. Null: it is built in.
  std::shared_ptr<const Resource> Share(const Resource& resource) const;
  size_t custom_count() const { return custom_.all().size(); }
  const Gap& gap() const { return gap_; }  // a CRD that cannot be read
  bool is_complete() const { return gap_ == nullptr; }

 private:
  using Entry = CustomResources::Entry;

  // `entries`: whole groups of custom_. Skips the hidden ones.
  void VisitServed(std::span<const Entry> entries,
                   absl::FunctionRef<void(const Entry&)> visit) const;
  void AppendInOrder(std::span<const Entry> entries, std::vector<const Resource*>& out) const;

  const CustomResources custom_;
  const Gap gap_;
  std::vector<const Resource*> built_in_;
  std::map<std::tuple<std::string_view, std::string_view, std::string_view>, const Resource*>
      built_in_by_name_;
  // While CRDs are installed, most registries are replaced before anything lists them.
  mutable std::once_flag is_listed_;
  mutable std::vector<const Resource*> listed_;
};
using RegistryPtr = std::shared_ptr<const Registry>;

}  // namespace pintle::server::kube
