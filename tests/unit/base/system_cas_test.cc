#include "base/system_cas.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace pintle::base {
namespace {

TEST(SystemCas, FindsTheBundleOfEachDistributionUnlessOneIsNamed) {
  const std::string root = testing::TempDir() + "system_cas." + std::to_string(getpid());
  unsetenv("SSL_CERT_FILE");
  EXPECT_EQ(SystemCaBundle(root), "");
  for (const char* path : {"/etc/ssl/cert.pem", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                           "/etc/ssl/ca-bundle.pem", "/etc/pki/tls/certs/ca-bundle.crt",
                           "/etc/ssl/certs/ca-certificates.crt"}) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << "CAs";
    EXPECT_EQ(SystemCaBundle(root), root + path);
  }
  setenv("SSL_CERT_FILE", "/missing.pem", 1);
  EXPECT_EQ(SystemCaBundle(root), "/missing.pem");
  unsetenv("SSL_CERT_FILE");
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace pintle::base
