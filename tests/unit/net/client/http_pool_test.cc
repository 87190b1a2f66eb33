// SendPooled against our own server, which responds with the client's address.
#include "net/client/http_pool.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <atomic>
#include <future>

#include "net/io/guarded_executor.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

class HttpPoolTest : public ::testing::Test {
 protected:
  using Response = absl::StatusOr<HttpClientResponse>;

  ~HttpPoolTest() override {
    RunOn(server_.threads().executor(0), [this] { held_.clear(); });
  }

  void Handle(const HttpRequest& request, std::shared_ptr<HttpExchange> exchange) {
    if (request.path == "/hold") {
      held_.push_back(std::move(exchange));
      ++held_count_;
    } else if (request.path == "/cut") {
      exchange->Start(200, {});
      exchange->Write("part");
      GuardedExecutor::AbortRequest(exchange->executor());
    } else {
      exchange->Respond(200, {}, request.peer);
    }
  }

  std::future<Response> Post(const std::string& target, int thread = 0) {
    std::promise<Response> promise;
    std::future<Response> future = promise.get_future();
    Executor& executor = threads_.executor(thread);
    RunOn(executor, [&] {
      SendPooled(executor, origin_, {.method = "POST", .target = target},
                 [promise = std::move(promise)](Response response) mutable {
                   promise.set_value(std::move(response));
                 });
    });
    return future;
  }

  std::string StreamedClientAddress() {
    std::promise<std::string> ended;
    std::string body;
    std::unique_ptr<HttpClient::StreamHandle> stream;
    Executor& executor = threads_.executor(0);
    RunOn(executor, [&] {
      stream = StreamPooled(executor, origin_, {.target = "/"},
                            {.on_head = nullptr,
                             .on_piece = [&](std::string_view piece) { body += piece; },
                             .on_end = [&](const absl::Status&) { ended.set_value(body); }});
    });
    std::string address = ended.get_future().get();
    RunOn(executor, [&] { stream.reset(); });
    return address;
  }

  std::string ClientAddress(int thread = 0) { return Post("/", thread).get().value().body; }

  std::vector<std::shared_ptr<HttpExchange>> held_;  // on the server's thread
  std::atomic<size_t> held_count_ = 0;
  TestServer server_{
      {}, {}, [this](const HttpRequest& request, std::shared_ptr<HttpExchange> exchange) {
        Handle(request, std::move(exchange));
      }};
  HttpOrigin origin_{.host = "127.0.0.1", .port = server_.port(), .max_body_bytes = 1000};
  IoThreads threads_{2};
};

TEST_F(HttpPoolTest, ReusesAConnectionForTheSameThreadAndOrigin) {
  const std::string first = ClientAddress();
  EXPECT_NE(ClientAddress(1), first);
  EXPECT_EQ(ClientAddress(), first);
  origin_.server_name = "other";
  EXPECT_NE(ClientAddress(), first);
}

TEST_F(HttpPoolTest, StreamsUseTheSamePoolWithinTheirPartition) {
  const std::string first = StreamedClientAddress();
  EXPECT_EQ(ClientAddress(), first);
  EXPECT_EQ(StreamedClientAddress(), first);
  origin_.partition = "other";
  EXPECT_NE(StreamedClientAddress(), first);
}

TEST_F(HttpPoolTest, KeepsABoundedNumberOfConnectionsOverAllOrigins) {
  for (size_t i = 0; i < kMaxIdleConnections + 8; ++i) {
    origin_.partition = std::to_string(i);
    ASSERT_NE(StreamedClientAddress(), "");
  }
  EXPECT_TRUE(Eventually(
      [&] { return server_.server().counters().connections_open == kMaxIdleConnections; }));
}

TEST_F(HttpPoolTest, ClosesTheConnectionWithoutKeepAlive) {
  origin_.keep_alive = false;
  ASSERT_TRUE(Post("/").get().ok());
  EXPECT_TRUE(Eventually([&] { return server_.server().counters().connections_open == 0; }));
}

TEST_F(HttpPoolTest, RunsABurstInParallelAndKeepsOnlySomeConnections) {
  std::vector<std::future<Response>> responses;
  for (size_t i = 0; i < kMaxIdleConnectionsPerOrigin + 8; ++i) responses.push_back(Post("/hold"));
  ASSERT_TRUE(Eventually([&] { return held_count_ == responses.size(); }));
  RunOn(server_.threads().executor(0), [this] {
    for (const auto& exchange : held_) exchange->Respond(200, {}, "");
  });
  for (auto& response : responses) EXPECT_TRUE(response.get().ok());
  EXPECT_TRUE(Eventually([&] {
    return server_.server().counters().connections_open == kMaxIdleConnectionsPerOrigin;
  }));
}

TEST_F(HttpPoolTest, FailsWhenTheResponseIsCutOff) {
  const std::string first = ClientAddress();
  EXPECT_TRUE(absl::IsUnavailable(Post("/cut").get().status()));
  EXPECT_NE(ClientAddress(), first);
}

TEST_F(HttpPoolTest, TellsALackOfFileDescriptorsFromAFaultOfTheServer) {
#ifdef __has_feature
#if __has_feature(address_sanitizer)
  GTEST_SKIP() << "UBSan opens a pipe to check an object's type";
#endif
#endif
  ClientAddress();  // the loop has opened its own descriptors
  origin_.keep_alive = false;
  rlimit limit{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
  const rlimit none{.rlim_cur = 0, .rlim_max = limit.rlim_max};
  for (const char* host : {"127.0.0.1", "localhost"}) {
    origin_.host = host;
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
    const absl::Status status = Post("/cut").get().status();
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  }
}

TEST_F(HttpPoolTest, DropsRequestsInFlightWhenTheLoopStops) {
  ClientAddress(1);  // an idle connection too
  std::future<Response> response = Post("/hold");
  ASSERT_TRUE(Eventually([&] { return held_count_ == 1; }));
  threads_.Stop();
  ASSERT_EQ(response.wait_for(std::chrono::seconds(0)), std::future_status::ready);
  EXPECT_THROW(static_cast<void>(response.get()), std::future_error);
}

}  // namespace
}  // namespace pintle::net
