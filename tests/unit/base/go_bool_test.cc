#include "base/go_bool.h"

#include <gtest/gtest.h>

namespace pintle::base {
namespace {

TEST(ParseGoBool, ReadsGosSpellings) {
  for (const char* text : {"1", "t", "T", "true", "TRUE", "True"})
    EXPECT_EQ(ParseGoBool(text), true) << text;
  for (const char* text : {"0", "f", "F", "false", "FALSE", "False"})
    EXPECT_EQ(ParseGoBool(text), false) << text;
}

TEST(ParseGoBool, RejectsOtherSpellings) {
  for (const char* text : {"", "tRUE", "fALSE", " true", "yes", "off", "01", "2"})
    EXPECT_FALSE(ParseGoBool(text).has_value()) << text;
}

}  // namespace
}  // namespace pintle::base
