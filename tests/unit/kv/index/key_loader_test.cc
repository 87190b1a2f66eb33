// The index that is loaded at once against one that was built change by change.
#include "kv/index/key_loader.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

namespace pintle::kv {
namespace {

std::vector<std::string> AllOf(const KeyIndex& index) {
  std::vector<std::string> all;
  KeyTree::Walk<Visiting::kAll>(index.root(), {}, [&](const KeyEntry& entry) {
    std::string text(entry.key());
    for (const OldVersion& old : entry.past().items()) {
      text += " " + std::to_string(old.main) + (old.tombstone != 0 ? "t" : "");
    }
    text += " " + std::to_string(entry.mod_revision()) + "/" + std::to_string(entry.version());
    all.push_back(std::move(text));
    return true;
  });
  return all;
}

TEST(KeyLoader, MakesWhatChangesMake) {
  std::mt19937 random(3);
  Reclaimer reclaimer;
  KeyIndex changed(reclaimer);
  KeyIndex loaded(reclaimer);
  KeyLoader loader;
  for (int64_t revision = 1; revision <= 20'000; ++revision) {
    std::string key = "/registry/" + std::string(random() % 20, 'x');
    key += std::string_view("\0ab", 3)[random() % 3];
    key += std::to_string(random() % 200);
    key.append(random() % 9, '\0');
    const int64_t version = random() % 5 == 0 ? 0 : revision % 7 + 1;
    const NewVersion newest{.revision = {revision, 0}, .version = version, .record_bytes = 10};
    changed.Add(key, changed.Find(key), newest);
    ASSERT_TRUE(loader.Add(key, newest));
    EXPECT_FALSE(loader.Add(key, newest)) << "one version twice";
  }
  loader.Finish(loaded);
  KeyTree::CheckInvariants(loaded.root());
  EXPECT_EQ(AllOf(loaded), AllOf(changed));
}

TEST(KeyLoader, FreesWhatItHasNotHandedOver) {  // which the sanitizer sees
  KeyLoader loader;
  for (int64_t revision = 1; revision < 10; ++revision) {
    ASSERT_TRUE(loader.Add("a", {.revision = {revision, 0}, .version = revision}));
  }
}

}  // namespace
}  // namespace pintle::kv
