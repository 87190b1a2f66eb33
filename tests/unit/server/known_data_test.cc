#include "server/process/startup/known_data.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_replace.h"
#include "base/advice.h"
#include "server/process/config/config_file.h"

namespace pintle::server {
namespace {

using ::testing::HasSubstr;

class KnownDataTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    root_ += "/";
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  std::string Write(const std::string& path, const std::string& text = "") {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
    return root_ + path;
  }
  void AddPintleData(const std::string& directory) { Write(directory + "/member/identity"); }
  void AddEtcdData(const std::string& directory) { Write(directory + "/member/snap/db"); }

  // The error and its advice, with paths from the root; empty if the member may start.
  std::string StartIn(const std::string& directory) {
    Config config = config_;
    if (config.data_dir.empty()) config.data_dir = config.name + ".etcd";
    const absl::Status status = CheckNoDataIsMissed(config, {root_, root_ + directory, volumes_});
    return absl::StrReplaceAll(std::string(status.message()) + base::AdviceOf(status),
                               {{root_, "/"}});
  }

  std::string root_ = ::testing::TempDir() + "pintle-known-data-XXXXXX";
  Config config_;
  std::vector<std::string> volumes_;
};

TEST_F(KnownDataTest, RefusesAnEmptyDirectoryBesideBitnamisData) {
  AddEtcdData("bitnami/etcd/data");
  EXPECT_THAT(StartIn("var/lib/etcd/"), HasSubstr("(ETCD_DATA_DIR) to /bitnami/etcd/data."));
  config_.data_dir = root_ + "srv/data";
  EXPECT_THAT(StartIn("var/lib/etcd/"), HasSubstr("/bitnami/etcd/data has a member's data"));
  AddPintleData("srv/data");
  EXPECT_EQ(StartIn("var/lib/etcd/"), "") << "it has data of its own";
  config_.data_dir = root_ + "bitnami/etcd/data";
  EXPECT_EQ(StartIn("var/lib/etcd/"), "");
}

TEST_F(KnownDataTest, RefusesTheDefaultDirectoryBesideBitnamisEmptyVolume) {
  Write("bitnami/etcd/lost+found/file");
  EXPECT_THAT(StartIn("var/lib/etcd/"), HasSubstr("outside the volume /bitnami/etcd/"));
  config_.data_dir = root_ + "bitnami/etcd/data";
  EXPECT_EQ(StartIn("var/lib/etcd/"), "");
}

TEST_F(KnownDataTest, KeepsTheImagesDefaultDirectoryInAVolume) {
  EXPECT_EQ(StartIn("var/lib/etcd/"), "") << "a container without volumes is meant to forget";
  volumes_ = {root_ + "etcd-data/"};
  EXPECT_THAT(StartIn("var/lib/etcd/"), HasSubstr("outside the volume /etcd-data/"));
  volumes_.push_back(root_ + "var/lib/etcd/");
  EXPECT_EQ(StartIn("var/lib/etcd/"), "");
}

TEST_F(KnownDataTest, RefusesTheDefaultDirectoryInsideAMembersDirectory) {
  AddPintleData("srv/data");
  EXPECT_THAT(StartIn("srv/data/"), HasSubstr("/srv/data/ has a member's data"));
}

TEST_F(KnownDataTest, RefusesSettingsThatLostThePackagedDirectory) {
  AddPintleData("var/lib/pintle");
  EXPECT_EQ(StartIn("home/"), "") << "a trial beside the service";
  config_.file = Write("etc/pintle/pintle.yaml", "log-level: info\n");
  for (const char* directory : {"home/", "var/lib/pintle/"})
    EXPECT_THAT(StartIn(directory), HasSubstr("/var/lib/pintle/ has a member's data"));
  config_.name = "second";
  EXPECT_EQ(StartIn("home/"), "");
}

TEST_F(KnownDataTest, RefusesSettingsThatLostTheNameOrAMigratedDirectory) {
  AddPintleData("var/lib/etcd/default/pintle");
  config_.file = Write("etc/pintle/pintle.yaml", "log-level: info\n");
  EXPECT_THAT(StartIn("var/lib/pintle/"), HasSubstr("/var/lib/etcd/default has"));
  AddPintleData("var/lib/pintle/m1.etcd");
  EXPECT_THAT(StartIn("var/lib/pintle/"), HasSubstr("/var/lib/pintle/m1.etcd has"));
}

TEST_F(KnownDataTest, RefusesTheServicesEmptiedFileWhereverTheDataIs) {
  config_.file = Write("etc/pintle/pintle.yaml", "# only a comment\n");
  ASSERT_TRUE(ApplyConfigFile(config_, config_.file).ok());
  EXPECT_THAT(StartIn("var/lib/pintle/"), HasSubstr("pintle.yaml has no settings"));
  EXPECT_EQ(StartIn("home/"), "");
  Write("etc/pintle/pintle.yaml", "name: default\n");
  ASSERT_TRUE(ApplyConfigFile(config_, config_.file).ok());
  EXPECT_EQ(StartIn("var/lib/pintle/"), "");
}

TEST_F(KnownDataTest, LetsMembersShareAWorkingDirectory) {
  AddPintleData("home/m1.etcd");
  config_.name = "m2";
  EXPECT_EQ(StartIn("home/"), "");
}

}  // namespace
}  // namespace pintle::server
