#include "kv/shared_map.h"

#include <gtest/gtest.h>

#include <cmath>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace pintle::kv {
namespace {

using NameModel = std::map<std::string, int>;

void ExpectSameEntries(const SharedMap<int>& map, const NameModel& model) {
  using Entries = std::vector<SharedMap<int>::Entry>;
  Entries entries;
  for (const auto& entry : map) entries.push_back(entry);
  EXPECT_EQ(entries, Entries(model.begin(), model.end()));
  EXPECT_EQ(map.size(), model.size());
  EXPECT_LE(map.height(), 1.45 * std::log2(model.size() + 2)) << "the bound of an AVL tree";
}

TEST(SharedMap, AgreesWithAMapWhileItsCopiesStayAsTheyWere) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    SharedMap<int> map;
    NameModel model;
    std::vector<std::pair<SharedMap<int>, NameModel>> copies;
    for (int step = 0; step < 2000; ++step) {
      const std::string name = std::to_string(random() % (seed * 20));
      ASSERT_EQ(map.Find(name) != nullptr, model.contains(name));
      if (model.contains(name)) {
        ASSERT_EQ(*map.Find(name), model[name]);
      }
      if (random() % 4 < (step < 1000 ? 3u : 1u)) {
        map.Put(name, step);
        model[name] = step;
      } else {
        map.Erase(name);
        model.erase(name);
      }
      if (step % 50 == 0) copies.emplace_back(map, model);
    }
    for (const auto& [copy, expected] : copies) ExpectSameEntries(copy, expected);
  }
}

TEST(SharedMap, StaysShallowWhenNamesComeInOrder) {
  for (const int direction : {1, -1}) {
    SharedMap<int> map;
    NameModel model;
    for (int i = 0; i < 2000; ++i) {
      const std::string name = std::to_string(50'000 + direction * i);
      map.Put(name, i);
      model[name] = i;
    }
    ExpectSameEntries(map, model);
  }
}

TEST(SharedMap, AChangeCopiesNoOtherEntry) {
  SharedMap<int> map;
  for (int i = 0; i < 100; ++i) map.Put(std::to_string(i), i);
  SharedMap<int> changed = map;
  changed.Put("new", 0);
  for (const auto& [name, value] : map) EXPECT_EQ(changed.Find(name), &value);
}

}  // namespace
}  // namespace pintle::kv
