#include "base/shell_word.h"

#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>

#include "base/subprocess.h"

namespace pintle::base {
namespace {

TEST(ShellWord, QuotesOnlyWhatNeedsIt) {
  EXPECT_EQ(ShellWord("m1=https://10.0.0.1:2380"), "m1=https://10.0.0.1:2380");
  EXPECT_EQ(ShellWord(""), "''");
  EXPECT_EQ(ShellWord("/home/José/it's"), R"('/home/José/it'\''s')");
  EXPECT_EQ(ShellWord("a\x1b[2J"), R"($'a\033[2J')");
}

TEST(ShellWord, IsReadBackByTheShell) {
  constexpr std::array kPieces = {"a", "7", " ", "'", "\"", "\\", "$x", "`",  "*", "~",     "#",
                                  ";", "!", "é", "{", ",",  "}",  "\n", "\t", "[", "\u200b"};
  std::mt19937 random(1);
  std::string command = "printf '<%s>'";
  std::string expected;
  for (int i = 0; i < 1000; ++i) {
    std::string text;
    for (auto left = random() % 6; left > 0; --left) text += kPieces[random() % kPieces.size()];
    command += " " + ShellWord(text);
    expected += "<" + text + ">";
  }
  EXPECT_EQ(RunProgram({.arguments = {"bash", "-c", command}}).value_or("failed"), expected);
}

}  // namespace
}  // namespace pintle::base
