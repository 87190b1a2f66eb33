#include "server/archive/format/encrypted_backup.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <random>
#include <string>
#include <string_view>

#include "absl/strings/escaping.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

constexpr size_t kHeader = 49;
constexpr size_t kChunk = 65536;
constexpr size_t kSealedChunk = kChunk + 28;

Keys KeysOfLetters(std::string_view letters) {
  Keys keys;
  for (const char letter : letters) keys.Add(std::string(32, letter));
  return keys;
}

std::string EncryptedInPieces(std::string_view plain, size_t piece = 1000,
                              const absl::Status& end = absl::OkStatus()) {
  std::string file;
  const auto produce = [&](WriteBytes write) {
    for (size_t at = 0; at < plain.size(); at += piece)
      PINTLE_RETURN_IF_ERROR(write(at, plain.substr(at, piece)));
    return end;
  };
  const auto append = [&](uint64_t offset, std::string_view bytes) {
    EXPECT_EQ(offset, file.size());
    file += bytes;
    return absl::OkStatus();
  };
  EXPECT_EQ(EncryptBackup(KeysOfLetters("a").all.front(), produce, append), end);
  return file;
}

absl::StatusOr<ByteSource> OpenedBackup(const std::string& file, std::string_view keys = "a") {
  const auto read = [file](uint64_t offset, size_t bytes) {
    EXPECT_LE(offset + bytes, file.size());
    return file.substr(offset, bytes);
  };
  return DecryptBackup("x.db", {file.size(), read}, KeysOfLetters(keys));
}

absl::StatusOr<std::string> PlaintextOf(const std::string& file, std::string_view keys = "a") {
  PINTLE_ASSIGN_OR_RETURN(const ByteSource plain, OpenedBackup(file, keys));
  return plain.read(0, plain.size);
}

TEST(EncryptedBackup, ReturnsEveryRangeOfWhatWasWritten) {
  std::mt19937_64 random(1);
  for (const size_t size : {size_t{0}, size_t{1}, kChunk - 1, kChunk, kChunk + 1, 3 * kChunk}) {
    std::string plain(size, '\0');
    for (char& each : plain) each = static_cast<char>(random());
    const std::string file = EncryptedInPieces(plain, 1 + random() % (2 * kChunk));
    EXPECT_EQ(file.size(), kHeader + size + 28 * (size / kChunk + 1));
    EXPECT_EQ(PlaintextOf(file).value(), plain);
    const ByteSource opened = OpenedBackup(file).value();
    for (int i = 0; i < 50; ++i) {
      const size_t offset = random() % (size + 1);
      const size_t bytes = random() % (size - offset + 1);
      EXPECT_EQ(opened.read(offset, bytes).value(), plain.substr(offset, bytes));
    }
  }
}

TEST(EncryptedBackup, OpensWithAnOlderKeyOfTheFileAndWithNoOther) {
  const std::string file = EncryptedInPieces("open-sesame");
  EXPECT_EQ(file.find("open-sesame"), std::string::npos);
  EXPECT_EQ(PlaintextOf(file, "ba").value(), "open-sesame");
  for (const char* keys : {"b", ""})
    EXPECT_TRUE(absl::IsUnauthenticated(PlaintextOf(file, keys).status()));
}

TEST(EncryptedBackup, DoesNotOpenWithoutItsEnd) {
  const std::string plain(2 * kChunk, 'x');
  const std::string file = EncryptedInPieces(plain);
  for (const size_t boundary : {size_t{0}, kHeader, kHeader + kSealedChunk, file.size() - 40}) {
    for (size_t size = boundary; size < boundary + 40; ++size)
      EXPECT_TRUE(absl::IsDataLoss(OpenedBackup(file.substr(0, size)).status())) << size;
  }
  EXPECT_TRUE(absl::IsDataLoss(OpenedBackup(file + "x").status()));
  const std::string unfinished = EncryptedInPieces(plain, 1000, absl::UnavailableError("cut"));
  EXPECT_TRUE(absl::IsDataLoss(OpenedBackup(unfinished).status()));
}

TEST(EncryptedBackup, RejectsChangedMovedAndForeignChunks) {
  const std::string plain(2 * kChunk + 5, 'x');
  const std::string file = EncryptedInPieces(plain);
  for (size_t at = 0; at < file.size(); at += at < kHeader + 30 ? 1 : 9973) {
    std::string changed = file;
    changed[at] ^= 1;
    EXPECT_FALSE(PlaintextOf(changed).ok()) << at;
  }
  const std::string second = file.substr(kHeader + kSealedChunk, kSealedChunk);
  const std::string foreign = EncryptedInPieces(plain).substr(kHeader, kSealedChunk);
  for (const std::string& first : {second, foreign, std::string()}) {
    const std::string changed = std::string(file).replace(kHeader, kSealedChunk, first);
    EXPECT_TRUE(absl::IsDataLoss(PlaintextOf(changed).status()));
  }
}

TEST(EncryptedBackup, KeepsItsBytes) {
  std::string file = absl::HexStringToBytes(
      "50494e544c45424b01ca8a620018ce602c000102030405060708090a0b0c0d0e0f101112131415161718"
      "191a1b1c1d1e1f000102030405060708090a0b0437563a43778b70c3ad7cd77c4a078a637cff375653");
  EXPECT_EQ(PlaintextOf(file).value(), "backup");
  file[8] = 2;
  EXPECT_TRUE(absl::IsUnimplemented(PlaintextOf(file).status()));
}

}  // namespace
}  // namespace pintle::server::archive
