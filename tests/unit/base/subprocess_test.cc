#include "base/subprocess.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>

#include "base/old_glibc.h"

namespace pintle::base {
namespace {

TEST(RunProgram, ReturnsAllOutputAndPassesTheEnvironment) {
  EXPECT_EQ(RunProgram({{"head", "-c", "300000", "/dev/zero"}}).value().size(), 300000);
  EXPECT_EQ(RunProgram({{"env"}, std::vector<std::string>{"A=a", "A=b c"}}).value(), "A=b c\n");
}

TEST(RunProgram, QuotesErrorsButNotOutput) {
  EXPECT_EQ(RunProgram({{"sh", "-c", "echo secret; echo no login >&2; exit 3"}}).status(),
            absl::FailedPreconditionError("sh exited with status 3: no login"));
  EXPECT_TRUE(absl::IsNotFound(RunProgram({{"/no/such/program"}}).status()));
}

TEST(RunProgram, KillsAProgramAtItsLimits) {
  const std::vector<std::string> sleeper = {"sleep", "1000"};
  const std::atomic<bool> is_cancelled = true;
  EXPECT_TRUE(absl::IsDeadlineExceeded(
      RunProgram({.arguments = sleeper, .timeout = absl::Milliseconds(10)}).status()));
  EXPECT_TRUE(absl::IsCancelled(
      RunProgram({.arguments = sleeper, .is_cancelled = &is_cancelled}).status()));
  EXPECT_TRUE(absl::IsResourceExhausted(
      RunProgram({.arguments = {"yes"}, .max_output_bytes = 100}).status()));
}

TEST(RunProgram, DoesNotWaitForADaemonThatKeepsItsOutput) {
  EXPECT_EQ(kill(std::stoi(RunProgram({{"sh", "-c", "sleep 1000 & echo $!"}}).value()), SIGKILL),
            0);
}

TEST(RunProgram, GetsTheExitStatusWhenSigchldWasIgnored) {
  signal(SIGCHLD, SIG_IGN);
  EXPECT_TRUE(RunProgram({{"true"}}).ok());
}

TEST(RunProgram, PassesOnNoOtherFiles) {
  ASSERT_EQ(dup2(STDERR_FILENO, 200), 200);
  EXPECT_TRUE(RunProgram({{"test", "!", "-e", "/proc/self/fd/200"}}).ok());
  close(200);
}

TEST(CloseListedFrom, ClosesMoreThanOneReadLists) {
  for (int number = 500; number < 1000; ++number) ASSERT_EQ(dup2(STDERR_FILENO, number), number);
  EXPECT_TRUE(CloseListedFrom(501));
  for (int number = 500; number < 1000; ++number) EXPECT_EQ(close(number) == 0, number == 500);
}

TEST(RunProgram, RunsAsAnotherUserOrNotAtAll) {
  const auto output = RunProgram({.arguments = {"sh", "-c", "id -u; id -G"}, .user = 54321});
  EXPECT_EQ(output.value_or("denied"), geteuid() == 0 ? "54321\n65534\n" : "denied");
}

}  // namespace
}  // namespace pintle::base
