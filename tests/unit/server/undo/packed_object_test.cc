#include "server/undo/plan/packed_object.h"

#include <gtest/gtest.h>

#include <string>

namespace pintle::server::undo {
namespace {

TEST(OutlineOfText, EqualsTheOutlineOfTheDocument) {
  const std::string text = R"( { "data": {"kind": "no", "a": "\\\"},[:\\"}, "kind": "ConfigMap",
      "metadata": {"labels": {"name": "no"}, "name": "a\"b", "finalizers": ["x", "y"], "uid": null},
      "apiVersion" : "v1" } )";
  EXPECT_EQ(OutlineOfText(text).dump(), OutlineOf(nlohmann::json::parse(text)).dump());
  EXPECT_EQ(OutlineOfText(text).size(), 3);
  for (size_t size = 0; size < text.find("ConfigMap"); ++size)
    EXPECT_TRUE(OutlineOfText(text.substr(0, size)).is_null()) << size;
}

}  // namespace
}  // namespace pintle::server::undo
