// Who did what, as the audit log has it.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class AuditTest : public FaceTest {
 protected:
  void SetUp() override {
    KubeOptions options;
    options.now = options.monotonic_now = [this] { return now_; };
    options.authentication.enabled = true;
    options.authentication.static_tokens = "t0ken,jane,7,dev\n";
    options.audit = lines_;
    Start(std::move(options));
    Must(200, "GET", "/api/v1/namespaces");
    lines_->all.clear();
  }
  Json Last() { return Json::parse(lines_->all.back()); }

  const std::shared_ptr<Lines> lines_ = std::make_shared<Lines>();
  const HeaderList jane_ = {{"authorization", "Bearer t0ken"}, {"user-agent", "kubectl/1"}};
};

TEST_F(AuditTest, ALineIsBoundedWhateverTheClientSends) {
  HeaderList headers = jane_;
  headers.emplace_back("impersonate-user", "ann");
  for (int i = 0; i < 100; ++i) headers.emplace_back("impersonate-group", std::string(5000, 'g'));
  Must(422, "POST", kMaps, ConfigMap(std::string(1'000'000, 'n')), headers);
  EXPECT_LT(lines_->all.back().size(), 10'000U);
  EXPECT_EQ(Last()["impersonatedUser"]["username"], "ann");
}

TEST_F(AuditTest, ChangesAreWritten) {
  Must(201, "POST", std::string(kDefault) + "secrets",
       {{"metadata", {{"name", "s"}}}, {"stringData", {{"a", "pa55word"}}}}, jane_);
  ASSERT_EQ(lines_->all.size(), 1U);
  EXPECT_THAT(lines_->all[0], Not(HasSubstr("pa55word")));
  const Json line = Last();
  EXPECT_EQ(line["verb"], "create");
  EXPECT_EQ(line["user"]["username"], "jane");
  EXPECT_EQ(line["userAgent"], "kubectl/1");
  EXPECT_EQ(line["responseStatus"]["code"], 201);
  EXPECT_EQ(line["objectRef"], Json({{"resource", "secrets"},
                                     {"namespace", "default"},
                                     {"name", "s"},
                                     {"apiVersion", "v1"}}));
  EXPECT_EQ(line["requestReceivedTimestamp"], "2023-11-14T22:13:20.000000Z");

  HeaderList as_ann = jane_;
  as_ann.emplace_back("impersonate-user", "ann");
  const auto exchange = Do("DELETE", std::string(kDefault) + "secrets/s", nullptr, as_ann);
  EXPECT_EQ(Last()["impersonatedUser"]["username"], "ann");
  EXPECT_EQ(Last()["objectRef"]["name"], "s");
  EXPECT_EQ(Last()["auditID"], exchange->headers().Get("audit-id"));
}

TEST_F(AuditTest, WhoIsRefusedIsWrittenAndWhoReadsSecrets) {
  Do("GET", kMaps, nullptr, {{"authorization", "Bearer wrong"}});
  ASSERT_EQ(lines_->all.size(), 1U);
  EXPECT_EQ(Last()["responseStatus"]["code"], 401);
  EXPECT_EQ(Last()["user"], Json::object());
  EXPECT_THAT(lines_->all[0], Not(HasSubstr("wrong")));
  Do("GET", kMaps, nullptr, jane_);
  Do("GET", "/version", nullptr, jane_);
  EXPECT_EQ(lines_->all.size(), 1U);
  Do("GET", std::string(kDefault) + "secrets", nullptr, jane_);
  EXPECT_EQ(Last()["verb"], "list");
  Watch(std::string(kDefault) + "secrets?watch=true", jane_);
  EXPECT_EQ(Last()["stage"], "ResponseStarted");
  EXPECT_EQ(lines_->all.size(), 3U);
}

}  // namespace
}  // namespace pintle::server::kube::testing
