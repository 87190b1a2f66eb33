#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "server/archive/bucket/location.h"
#include "server/archive/format/keys.h"

namespace pintle::server::archive {
namespace {

class SettingsFiles : public testing::Test {
 protected:
  SettingsFiles() { EXPECT_NE(mkdtemp(directory_.data()), nullptr); }
  ~SettingsFiles() override { std::filesystem::remove_all(directory_); }

  std::string FileWith(const std::string& text) {
    std::ofstream(directory_ + "/file") << text;
    return directory_ + "/file";
  }

  std::string directory_ = testing::TempDir() + "archive-XXXXXX";
};

TEST(Location, RejectsMalformedUrlsWithoutRepeatingThem) {
  for (const char* url :
       {"s3://", "s3:///prefix", "s3:/bucket", "host:/export", "file://", "s3://b/../x",
        "s3://key:hunter2@b", "s3://b?endpoint=host", "s3://b?region",
        "s3://b?endpoint=https://key:hunter2@host", "s3://b?region=a/b", "s3://b?sse=yes",
        "s3://b?sse=AES256&sse-kms-key-id=k", "s3://b?sse-kms-key-id=a%0Ab",
        "s3://b?addressing=host", "s3://b?addressing=virtual&endpoint=http://127.0.0.1:1"}) {
    const absl::Status error = OpenBucket({url}).status();
    EXPECT_TRUE(absl::IsInvalidArgument(error)) << url;
    EXPECT_THAT(error.ToString(), testing::Not(testing::HasSubstr("hunter2")));
  }
}

TEST_F(SettingsFiles, KeysMayHaveCommentsButMustBeWhole) {
  const std::string key = absl::Base64Escape(std::string(32, 'k'));
  EXPECT_EQ(Keys::Read(FileWith("# new\r\n" + key + "  # May\r\n\r\n" + key)).value().all.size(),
            2);
  for (const std::string& text : {std::string("# none"), key.substr(4), key + "\npassword"})
    EXPECT_FALSE(Keys::Read(FileWith(text)).ok()) << text;
}

TEST_F(SettingsFiles, ADirectoryBehavesAsS3Does) {
  const std::unique_ptr<Bucket> bucket = OpenBucket({"file://" + directory_ + "/new/"}).value();
  EXPECT_TRUE(bucket->List("").value().directories.empty());
  ASSERT_EQ(bucket->Put("a/b/c", "text"), absl::OkStatus());
  EXPECT_THAT(bucket->List("a").value().directories, testing::ElementsAre("b"));
  EXPECT_EQ(bucket->List("a/b").value().files.at(0).bytes, 4);
  EXPECT_EQ(bucket->Get("a/b/c").value(), "text");
  for (int i = 0; i < 2; ++i) EXPECT_EQ(bucket->Remove("a/b/c"), absl::OkStatus());
  EXPECT_TRUE(absl::IsNotFound(bucket->Get("a/b/c").status()));
  EXPECT_FALSE(bucket->Put("a/b/" + std::string(300, 'c'), "text").ok());
  EXPECT_TRUE(bucket->List("").value().directories.empty());
}

}  // namespace
}  // namespace pintle::server::archive
