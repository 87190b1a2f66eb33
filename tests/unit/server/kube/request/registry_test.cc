#include "server/kube/request/registry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>

#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

using RowList = std::vector<const Resource*>;
using EntriesByCrd = std::map<std::string, std::vector<CustomResources::Entry>>;

// Few names, so that many collide.
Resource RandomNamedResource(std::mt19937& random) {
  Resource row;
  row.group = StrCat("g", random() % 3);
  row.version = StrCat("v", random() % 2);
  row.plural = StrCat("p", random() % 4);
  row.kind = StrCat("K", random() % 3);
  return row;
}

RowList ListedByScan(RowList listed, const EntriesByCrd& crds) {
  std::vector<CustomResources::Entry> all;
  for (const auto& [key, entries] : crds) all.insert(all.end(), entries.begin(), entries.end());
  std::ranges::stable_sort(all, {}, [](const CustomResources::Entry& each) {
    return std::pair(each.resource->group, each.create_revision);
  });
  for (const CustomResources::Entry& each : all) {
    const Resource& row = *each.resource;
    const auto has_its_name = [&row](const Resource* other) {
      return other->group_version() == row.group_version() && other->plural == row.plural;
    };
    if (std::ranges::none_of(listed, has_its_name)) listed.push_back(&row);
  }
  return listed;
}

void CompareLookups(const Registry& registry, RowList listed, const Resource& wanted) {
  ASSERT_EQ(registry.resources(), listed);
  std::erase_if(listed, [&](const Resource* row) { return row->group != wanted.group; });
  ASSERT_EQ(registry.ResourcesOf(wanted.group), listed);
  RowList visited;
  registry.ForEachOf(wanted.group, [&](const Resource& row) { visited.push_back(&row); });
  ASSERT_THAT(visited, ::testing::UnorderedElementsAreArray(listed));
  const auto first_with = [&](std::string Resource::*name) -> const Resource* {
    for (const Resource* row : listed) {
      if (row->version == wanted.version && row->*name == wanted.*name) return row;
    }
    return nullptr;
  };
  ASSERT_EQ(registry.Find(wanted.group, wanted.version, wanted.plural),
            first_with(&Resource::plural));
  ASSERT_EQ(registry.FindKind(wanted.group_version(), wanted.kind), first_with(&Resource::kind));
}

TEST(Registry, ListsAndFindsAsAScanDoes) {
  for (unsigned seed = 0; seed < 10 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const Resource built_in = RandomNamedResource(random);
    CustomResources custom;
    EntriesByCrd crds;
    for (int step = 0; step < 300 && !HasFailure(); ++step) {
      const auto crd = std::make_shared<CustomDefinition>();
      crd->key = StrCat("crd", random() % 12);
      std::vector<CustomResources::Entry>& entries = crds[crd->key];
      for (const auto& entry : std::exchange(entries, {})) custom.Remove(entry);
      const auto created = static_cast<int64_t>(random() % 5);
      for (size_t versions = random() % 3; versions > 0; --versions) {
        const auto row = std::make_shared<Resource>(RandomNamedResource(random));
        row->crd = crd;
        entries.push_back({row, created, entries.size()});
        custom.Add(entries.back());
      }
      CompareLookups(Registry({&built_in}, custom), ListedByScan({&built_in}, crds),
                     RandomNamedResource(random));
    }
  }
}

}  // namespace
}  // namespace pintle::server::kube
