// A few whole requests, through the real API server over a real store. Nothing catches exceptions
// here, and one that the server contains itself is a finding, too.
#include <spdlog/spdlog.h>

#include <memory>
#include <utility>
#include <vector>

#include "base/check.h"
#include "net/io/guarded_executor.h"
#include "object/text.h"
#include "tests/fuzz/kube_api/cost.h"
#include "tests/fuzz/kube_api/requests.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::fuzz {
namespace {

constexpr int kMaxRequests = 6;

class Server {
 public:
  explicit Server(const std::vector<kv::Command>& content) {
    if (!content.empty()) member_.loop.Apply(content);
    KubeOptions options;
    options.connections = std::make_shared<net::ConnectionBound>(0);  // no kubelet or pod is dialed
    options.now = options.monotonic_now = [] { return absl::FromUnixSeconds(1'700'000'000); };
    face_ = *KubeFace::Create(member_, std::move(options));
  }
  ~Server() {
    for (const auto& exchange : exchanges_) exchange->Close();
    executor_.Run();
  }

  const testing::Exchange& Send(net::HttpRequest request) {
    const auto exchange = exchanges_.emplace_back(std::make_shared<testing::Exchange>(executor_));
    face_->Handle(std::move(request), exchange);
    executor_.Run();
    return *exchange;
  }

  std::vector<kv::Command> Content() const {
    kv::RangeRequest everything;
    everything.range = {"/", "0"};
    std::vector<kv::Command> puts;
    const absl::StatusOr<kv::RangeResult> found = member_.view()->Range(everything);
    for (const kv::EncodedKeyValue& each : found->kvs) {
      kv::KeyValueView pair;
      PINTLE_CHECK(kv::ParseKeyValue(*each, pair), "a pair of the store");
      puts.emplace_back(
          kv::PutRequest{.key = std::string(pair.key), .value = std::string(pair.value)});
    }
    return puts;
  }

 private:
  etcd::testing::FakeExecutor executor_;
  etcd::testing::FakeMember member_;
  std::unique_ptr<KubeFace> face_;
  std::vector<std::shared_ptr<testing::Exchange>> exchanges_;  // watches stay open
};

std::vector<kv::Command> StoredSamples() {
  spdlog::set_level(spdlog::level::off);
  Server server({});
  for (const Sample& sample : Samples()) {
    const testing::Exchange& created =
        server.Send({.method = "POST", .path = sample.collection, .body = sample.object.dump()});
    PINTLE_CHECK(created.status() == 201, created.body().c_str());
  }
  return server.Content();
}

// Webhooks and APIServices would make the server dial what the input names.
bool MayDial(const net::HttpRequest& request) {
  return Contains(request.path, "webhook") || Contains(request.path, "apiservices") ||
         Contains(request.body, "Webhook");
}

void Run(Choices choices) {
  static const std::vector<kv::Command> content = StoredSamples();
  Server server(content);
  Cost cost;
  for (int i = 0; i < kMaxRequests && !choices.empty(); ++i) {
    net::HttpRequest request = AnyRequest(choices);
    if (MayDial(request)) continue;
    const Cost::Mark start = cost.Begin(request);
    const testing::Exchange& exchange = server.Send(std::move(request));
    PINTLE_CHECK(exchange.status() != 0, "a request got no response");
    cost.Check(start, exchange.body().size());
  }
  PINTLE_CHECK(net::ContainedExceptions() == 0, "an exception was contained");
  PINTLE_CHECK(!::testing::UnitTest::GetInstance()->ad_hoc_test_result().Failed(),
               "the fakes saw a fault");
}

}  // namespace
}  // namespace pintle::server::kube::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  pintle::server::kube::fuzz::Run(pintle::server::kube::fuzz::Choices({data, size}));
  return 0;
}
