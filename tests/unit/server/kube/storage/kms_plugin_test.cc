// KmsPlugin against a plugin in this process. tests/e2e/security/test_kms.py has the API's
// behaviour.
#include "server/kube/storage/encryption/kms_plugin.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/byte_codec.h"
#include "net/server.h"
#include "tests/unit/base/deadline.h"

namespace pintle::server::kube {
namespace {

// It wraps a seed by putting its key ID in front.
class FakeKms final : net::HttpHandler {
 public:
  FakeKms() {
    Serve("Status", [this](std::string_view) { return Message({"v2", "ok", key_id()}); });
    Serve("Encrypt", [this](std::string_view request) {
      const std::string id = key_id();
      return Message({id + FirstField(request), reports_other_key ? "other" : id});
    });
    Serve("Decrypt", [](std::string_view request) {
      return Message({FirstField(request).substr(kKeyIdBytes)});
    });
    EXPECT_TRUE(server_.ListenUnix(path, {}).ok());
  }
  ~FakeKms() override { server_.Stop(absl::ZeroDuration()); }

  std::string key_id() const { return std::to_string(key); }

  const std::string path = ::testing::TempDir() + "kms-" + std::to_string(getpid());
  std::atomic<int> key = 100'000;
  std::atomic<bool> fails = false, reports_other_key = false;

 private:
  static constexpr size_t kKeyIdBytes = 6;

  static std::string Message(const std::vector<std::string>& fields) {
    std::string message;
    for (uint32_t i = 0; i < fields.size(); ++i) base::AppendBytesField(message, i + 1, fields[i]);
    return message;
  }
  static std::string FirstField(std::string_view message) {
    base::ByteReader reader(message);
    base::WireField field;
    return base::NextField(reader, field) ? std::string(field.bytes) : "";
  }
  void Serve(const std::string& method,
             const std::function<std::string(std::string_view)>& respond) {
    router_.Unary(
        "/v2.KeyManagementService/" + method,
        [this, respond](std::string_view request, const std::shared_ptr<net::GrpcCall>& call) {
          fails ? call->Finish(absl::UnavailableError("down")) : call->Reply(respond(request));
        });
  }
  void Handle(net::HttpRequest, std::shared_ptr<net::HttpExchange> exchange) override {
    exchange->Respond(404, {}, "");
  }

  net::IoThreads threads_{1};
  net::GrpcRouter router_;
  net::Server server_{threads_, {}, &router_, *this};
};

class KmsPluginTest : public ::testing::Test {
 protected:
  static constexpr KmsPlugin::Timing kFast = {.poll = absl::Milliseconds(2),
                                              .poll_after_failure = absl::Milliseconds(2),
                                              .write_lifetime = absl::Milliseconds(300),
                                              .cache_lifetime = absl::Milliseconds(200),
                                              .failure_lifetime = absl::Milliseconds(1)};

  KmsPluginTest() { writer_.SetPolling(true); }

  std::string Sealed(const std::string& value) {
    absl::StatusOr<std::string> sealed;
    EXPECT_TRUE(base::Eventually([&] { return (sealed = writer_.Seal(value, "place")).ok(); }));
    return sealed.value_or("");
  }
  // As a request does.
  absl::StatusOr<KmsPlugin::Opened> Read(const std::string& sealed) {
    for (;;) {
      absl::StatusOr<KmsPlugin::Opened> opened = reader_.Open(sealed, "place");
      if (!IsSeedPending(opened.status())) return opened;
      const auto settled = std::make_shared<std::promise<void>>();
      readers_.WhenSettled([settled] { settled->set_value(); });
      settled->get_future().wait();
    }
  }

  FakeKms kms_;
  KmsPlugins writers_{kFast}, readers_{kFast};
  KmsPlugin& writer_ = writers_.FindOrAdd({"a", kms_.path, absl::Seconds(30)});
  KmsPlugin& reader_ = readers_.FindOrAdd(writer_.settings());
};

TEST_F(KmsPluginTest, WritesEndSomeTimeAfterTheLastStatusAndReadsGoOn) {
  const std::string sealed = Sealed("value");
  kms_.fails = true;
  EXPECT_TRUE(base::Eventually([&] { return !writer_.Seal("value", "place").ok(); }));
  EXPECT_TRUE(base::Eventually([&] { return !writer_.CheckHealth().ok(); }));
  EXPECT_TRUE(writer_.Open(sealed, "place").ok());
  EXPECT_TRUE(IsSeedMissing(Read(sealed).status()));
  kms_.fails = false;
  EXPECT_TRUE(base::Eventually([&] { return Read(sealed).ok() && writer_.CheckHealth().ok(); }));
}

TEST_F(KmsPluginTest, ANewKeyMakesValuesStaleOnceEncryptUsesIt) {
  const std::string sealed = Sealed("value");
  kms_.reports_other_key = true;
  ++kms_.key;
  EXPECT_TRUE(base::Eventually([&] { return !writer_.CheckHealth().ok(); }));
  EXPECT_FALSE(writer_.Open(sealed, "place")->is_stale);
  kms_.reports_other_key = false;
  EXPECT_TRUE(base::Eventually([&] {
    const absl::StatusOr<KmsPlugin::Opened> opened = writer_.Open(sealed, "place");
    return opened.ok() && opened->is_stale;
  }));
  EXPECT_EQ(KmsEnvelope::Parse(Sealed("value"))->wrapped.key_id, kms_.key_id());
}

TEST_F(KmsPluginTest, AValueOpensOnlyWholeAndInItsPlace) {
  const std::string sealed = Sealed("value");
  EXPECT_TRUE(absl::IsInvalidArgument(writer_.Open(sealed, "elsewhere").status()));
  for (size_t size = 0; size < sealed.size(); ++size)
    EXPECT_FALSE(Read(sealed.substr(0, size)).ok()) << size;
}

// The simple version is the plaintext that each thread remembers.
TEST_F(KmsPluginTest, ThreadsReadWhatWasWrittenThroughRotationsFailuresAndExpiry) {
  std::atomic<int> opened_values = 0;
  std::vector<std::jthread> threads(4);
  for (std::jthread& thread : threads) {
    thread = std::jthread([&, random = std::mt19937(std::random_device()())]() mutable {
      std::vector<std::pair<std::string, std::string>> written;
      while (opened_values < 2000 || kms_.key < 100'020) {
        if (random() % 50 == 0) ++kms_.key;
        kms_.fails = random() % 10 == 0;
        const std::string value = std::to_string(random());
        if (const auto sealed = writer_.Seal(value, "place"); sealed.ok())
          written.emplace_back(value, *sealed);
        absl::SleepFor(absl::Microseconds(random() % 1000));
        if (written.empty()) continue;
        const auto& [plain, sealed] = written[random() % written.size()];
        const absl::StatusOr<KmsPlugin::Opened> opened = Read(sealed);
        if (IsSeedMissing(opened.status())) continue;
        ++opened_values;
        ASSERT_TRUE(opened.ok()) << opened.status();
        ASSERT_EQ(opened->value, plain);
      }
    });
  }
}

}  // namespace
}  // namespace pintle::server::kube
