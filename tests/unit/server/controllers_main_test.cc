#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "server/cli/run.h"

namespace pintle::server::cli {
namespace {

int RunMain(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "controllers");
  return RunCommandLine(std::move(arguments));
}

TEST(ControllersMain, WrongFlagsAreOneLineAndAnExitCode) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> table = {
      {{"--sever=http://a:1"}, "--sever"},
      {{}, "--kubeconfig or --server is required"},
      {{"--kubeconfig=/no/such/file"}, "/no/such/file"},
      {{"--server=ftp://a:1"}, "URL scheme must be"},
      {{"--server=http://a"}, "host:port"},
      {{"--server=http://a:1", "--no-such-flag"}, "--no-such-flag"},
      {{"--server=http://a:1", "--node-monitor-grace-period=soon"}, "is not a positive duration"},
      {{"--server=http://a:1", "--node-monitor-grace-period=-1s"}, "is not a positive duration"},
      {{"--server=http://a:1", "--simulated-nodes=-1"}, "--simulated-nodes"},
      {{"--server=http://a:1", "--log-level=loud"}, "--log-level"},
      {{"--server=http://a:1", "--leader-elect-renew-deadline=20s"}, "must be longer than"}};
  for (const auto& [arguments, expected] : table) {
    ::testing::internal::CaptureStderr();
    EXPECT_EQ(RunMain(arguments), 2) << expected;
    const std::string told = ::testing::internal::GetCapturedStderr();
    EXPECT_THAT(told, ::testing::HasSubstr(expected));
    EXPECT_EQ(std::count(told.begin(), told.end(), '\n'), 1) << told;
  }
}

TEST(ControllersMain, HelpNamesEveryFlag) {
  ::testing::internal::CaptureStdout();
  EXPECT_EQ(RunMain({"--help"}), 0);
  const std::string help = ::testing::internal::GetCapturedStdout();
  for (const char* flag :
       {"--kubeconfig", "--server", "--simulated-nodes", "--leader-elect", "--kube-api-qps",
        "--node-monitor-grace-period", "--pod-eviction-timeout"}) {
    EXPECT_THAT(help, ::testing::HasSubstr(flag));
  }
}

}  // namespace
}  // namespace pintle::server::cli
