#include "server/storage/peer_notes.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::storage {
namespace {

using kv::Sequence;

constexpr char kPath[] = "/disk/peers";
constexpr raft::MemberId kOne{0xa1};
constexpr raft::MemberId kTwo{0xb2};
constexpr DataDirId kFirst{.high = 0x1111222233334444, .low = 0x5555666677778888};
constexpr DataDirId kSecond{.high = 0x9999, .low = 0xaaaa};

class PeerNotesTest : public ::testing::Test {
 protected:
  PeerNotesTest() { EXPECT_TRUE(files_.MakeFolder("/disk").ok()); }
  PeerNotes Open() { return {files_, kPath}; }

  MemoryFileSystem files_;
};

TEST_F(PeerNotesTest, AreKnownAtTheNextStart) {
  PeerNotes notes = Open();
  EXPECT_EQ(notes.DataDirOf(kOne), DataDirId{});
  ASSERT_TRUE(notes.Note(Sequence(1), {{kOne, {kFirst, {"http://a:1"}}}, {kTwo, {}}}, {}).ok());
  EXPECT_EQ(Open().DataDirOf(kOne), kFirst);
  EXPECT_EQ(Open().notes().at(kOne).urls, std::vector<std::string>{"http://a:1"});
  EXPECT_EQ(Open().DataDirOf(kTwo), DataDirId{}) << "not known yet";
  ASSERT_TRUE(notes.Note(Sequence(2), {{kTwo, {kSecond, {}}}}, {kOne}).ok());
  EXPECT_FALSE(Open().notes().contains(kOne)) << "removed";
  EXPECT_EQ(Open().DataDirOf(kTwo), kSecond);
  EXPECT_EQ(Open().as_of(), Sequence(2));
}

// A store that is filled again from the log goes through all that was true before.
TEST_F(PeerNotesTest, AreNotForgottenForAListOfEarlier) {
  ASSERT_TRUE(Open().Note(Sequence(5), {{kOne, {kFirst, {"http://new:1"}}}}, {}).ok());
  ASSERT_TRUE(Open()
                  .Note(Sequence(2), {{kOne, {{}, {"http://old:1"}}}, {kTwo, {kSecond, {"x"}}}}, {})
                  .ok());
  EXPECT_EQ(Open().notes().at(kOne), (PeerNote{kFirst, {"http://new:1"}}));
  EXPECT_EQ(Open().notes().at(kTwo), (PeerNote{kSecond, {"x"}}));
  EXPECT_EQ(Open().as_of(), Sequence(5));
}

TEST_F(PeerNotesTest, GoldenFile) {
  ASSERT_TRUE(Open().Note(Sequence(26), {{kOne, {kFirst, {"http://a:1", "http://b:1"}}}}, {}).ok());
  EXPECT_EQ(files_.ReadWhole(kPath).value(),
            "pintle peers\nas-of 1a\na1 1111222233334444 5555666677778888\n"
            "a1 at http://a:1 http://b:1\ncrc32c b3751b87\n");
}

// As it was written before URLs were in it.
TEST_F(PeerNotesTest, AFileWithoutUrlsIsRead) {
  const std::string_view text =
      "pintle peers\na1 1111222233334444 5555666677778888\ncrc32c 07017e75\n";
  ASSERT_TRUE(files_.OpenForWrite(kPath).value()->WriteAt(0, {&text, 1}).ok());
  EXPECT_EQ(Open().notes(), (PeerNotes::Notes{{kOne, {kFirst, {}}}}));
}

TEST_F(PeerNotesTest, ADamagedFileIsWrittenAnew) {
  ASSERT_TRUE(Open().Note(Sequence(1), {{kOne, {kFirst, {}}}}, {}).ok());
  std::string text = files_.ReadWhole(kPath).value();
  text[20] ^= 1;
  const std::string_view piece = text;
  ASSERT_TRUE(files_.OpenForWrite(kPath).value()->WriteAt(0, {&piece, 1}).ok());
  PeerNotes notes = Open();
  EXPECT_EQ(notes.DataDirOf(kOne), DataDirId{});
  ASSERT_TRUE(notes.Note(Sequence(1), {{kOne, {kFirst, {}}}}, {}).ok());
  EXPECT_EQ(Open().DataDirOf(kOne), kFirst);
}

}  // namespace
}  // namespace pintle::server::storage
