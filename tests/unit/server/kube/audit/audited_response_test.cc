// The copies of streamed responses that wait for the audit log.
#include "net/http/forwarding_exchange.h"
#include "net/io/budget.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

class AccountedExchange final : public net::ForwardingExchange {
 public:
  using ForwardingExchange::ForwardingExchange;
  std::shared_ptr<net::Account> account() const override { return own; }

  std::shared_ptr<net::Account> own;
};

class AuditedResponseTest : public ::testing::Test {
 protected:
  std::shared_ptr<net::HttpExchange> Stream(const char* type, const std::string& body) {
    const auto inner = std::make_shared<AccountedExchange>(std::make_shared<Exchange>(executor_));
    inner->own = account_;
    const auto record = BeginAudit({}, &policy_, absl::UnixEpoch());
    record->rule = &rule_;
    auto exchange = Audited(inner, record, lines_, [] { return absl::UnixEpoch(); });
    net::Headers headers;
    headers.Add("content-type", type);
    exchange->Start(200, std::move(headers));
    for (size_t at = 0; at < body.size(); at += 3000) exchange->Write(body.substr(at, 3000));
    return exchange;
  }

  bool LogsBody(net::HttpExchange& exchange) {
    exchange.Finish();
    const Json event = Json::parse(lines_->all.back());
    EXPECT_NE(event.contains("responseObject"), event.contains("annotations"));  // "truncated"
    return event.contains("responseObject");
  }

  etcd::testing::FakeExecutor executor_;
  const AuditPolicy policy_{};
  const AuditRule rule_{AuditLevel::kRequestResponse};
  const std::shared_ptr<Lines> lines_ = std::make_shared<Lines>();
  const std::shared_ptr<net::Account> account_ =
      std::make_shared<net::Account>(net::Account::Limits{.work = 150'000});
};

TEST_F(AuditedResponseTest, IsLeftOutWhileOthersUseTheMemory) {
  const std::string body = R"({"a":")" + std::string(100'000, 'x') + "\"}";
  const auto first = Stream("application/json", body), second = Stream("application/json", body);
  EXPECT_FALSE(account_->work.full());
  EXPECT_FALSE(LogsBody(*second));
  EXPECT_TRUE(LogsBody(*first));
  EXPECT_EQ(account_->work.used(), 0);
}

TEST_F(AuditedResponseTest, IsLeftOutWhenItsDocumentDoesNotFit) {
  EXPECT_TRUE(LogsBody(*Stream("application/yaml", "a: b")));
  EXPECT_FALSE(LogsBody(*Stream("application/yaml", "a: " + std::string(100'000, 'x'))));
}

}  // namespace
}  // namespace pintle::server::kube::testing
