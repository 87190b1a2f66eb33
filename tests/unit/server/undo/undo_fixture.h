// UndoTest: a FakeCluster with the namespace "shop".
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "object/text.h"
#include "tests/unit/server/undo/fake_cluster.h"

namespace pintle::server::undo {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class UndoTest : public testing::Test {
 protected:
  UndoTest() { cluster_.Create("Namespace/shop"); }

  // These are about the ConfigMaps of "shop", which have one value.
  void AddConfig(std::string_view name, std::string_view owner = "") {
    cluster_.Create(StrCat("shop/ConfigMap/", name), R"({"data": {"a": "old"}})", owner);
  }
  void SetConfig(std::string_view name, std::string_view value) {
    cluster_.Patch(StrCat("shop/ConfigMap/", name), StrCat(R"({"data": {"a": ")", value, R"("}})"));
  }
  // "null": it does not exist.
  std::string Config(std::string_view name) {
    return cluster_.Field(StrCat("shop/ConfigMap/", name), "data.a");
  }

  void DeleteAs(std::string_view user, std::string_view path) {
    cluster_.As(user);
    cluster_.Delete(path);
  }
  // Flags for what is written from now on.
  std::string Since() const { return StrCat(" --since=", cluster_.revision() + 1); }
  std::string AtNow() const { return StrCat(" --at=", cluster_.revision()); }

  // It expects the exit status, and returns the output.
  std::string Succeeds(const std::string& words) { return Expect(words, /*succeeds=*/true); }
  std::string Fails(const std::string& words) { return Expect(words, /*succeeds=*/false); }

  FakeCluster cluster_;

 private:
  std::string Expect(const std::string& words, bool succeeds) {
    const UndoResult result = cluster_.Undo(words);
    EXPECT_EQ(result.status.ok(), succeeds) << words << "\n" << result.text;
    return result.text;
  }
};

}  // namespace pintle::server::undo
