// Built-in resources by name. Every request looks up several.
#include <string>
#include <string_view>
#include <tuple>

#include "absl/container/flat_hash_map.h"
#include "object/model/kinds/resource.h"

namespace pintle::model {
namespace {

template <std::string Resource::*Field>
const Resource* FindRowBy(std::string_view group, std::string_view version, std::string_view name) {
  using Key = std::tuple<std::string_view, std::string_view, std::string_view>;
  static const auto& rows = *[] {
    auto* by_name = new absl::flat_hash_map<Key, const Resource*>;
    for (const Resource& row : AllResources())
      by_name->emplace(Key(row.group, row.version, row.*Field), &row);
    return by_name;
  }();
  const auto found = rows.find(Key(group, version, name));
  return found == rows.end() ? nullptr : found->second;
}

}  // namespace

const Resource* FindResource(std::string_view group, std::string_view version,
                             std::string_view plural) {
  return FindRowBy<&Resource::plural>(group, version, plural);
}

const Resource* FindResourceByKind(std::string_view group, std::string_view version,
                                   std::string_view kind) {
  return FindRowBy<&Resource::kind>(group, version, kind);
}

}  // namespace pintle::model
