#include "server/process/startup/file_limits.h"

#include <gtest/gtest.h>

namespace pintle::server {
namespace {

// The store's tables, twice, what peers and the log need, and the clients' connections.
uint64_t Promised(const FileLimits& limits) {
  return 192 + 2 * static_cast<uint64_t>(limits.store) + static_cast<uint64_t>(limits.connections);
}

TEST(DivideFiles, NobodyIsPromisedWhatIsNotThere) {
  for (const uint64_t all : {400u, 512u, 1024u, 2000u, 4096u, 20000u, 1u << 20}) {
    EXPECT_LE(Promised(DivideFiles(all)), all) << all;
  }
}

TEST(DivideFiles, CommonLimits) {
  EXPECT_GT(DivideFiles(524288).connections, 500'000);  // systemd's
  EXPECT_EQ(DivideFiles(524288).store, 1000);
  EXPECT_GE(DivideFiles(1024).connections, 400);
  EXPECT_GT(DivideFiles(64).connections, 0);
}

}  // namespace
}  // namespace pintle::server
