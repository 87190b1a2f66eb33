// An exception fails its own request, wherever the request's code runs, and nothing else.
#include "net/io/guarded_executor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <thread>

#include "net/client/http_client.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

using ::testing::EndsWith;
using ::testing::StartsWith;

void ThrowNow() { throw std::runtime_error("thrown by the test"); }

// `request` is a gRPC call or an HTTP exchange.
template <typename Request>
void ThrowFrom(std::string_view place, Request& request, uint16_t other_server) {
  Executor& executor = request.executor();
  if (place == "handler") ThrowNow();
  if (place == "unknown_type") throw 1;
  if (place == "post") executor.Post([&executor] { executor.Post(ThrowNow); });
  if (place == "worker") std::thread([&executor] { executor.Invoke(ThrowNow); }).join();
  if (place == "timer") request.OnClose([timer = executor.After({}, ThrowNow)] {});
  if (place == "backpressure") request.OnRoom(0, ThrowNow);
  if (place == "webhook") {
    auto client = std::make_shared<HttpClient>(executor, "127.0.0.1", other_server);
    std::shared_ptr handle = client->Send({.target = "/"}, [](const auto&) { ThrowNow(); });
    request.OnClose([&executor, client, handle] { executor.Post([client, handle] {}); });
  }
}

class GuardedRequest : public ::testing::TestWithParam<const char*> {
 protected:
  void AddMethods(GrpcRouter& router) {
    router.Unary("/t.T/Throw", [this](std::string_view place, const auto& call) {
      ThrowFrom(place, *call, other_.port());
    });
    router.Stream("/t.T/ThrowInStream", [this](const std::shared_ptr<GrpcCall>& call) {
      auto stream = std::make_unique<LambdaStream>();
      stream->on_message = [this, call](const std::string& place) {
        ThrowFrom(place, *call, other_.port());
      };
      return stream;
    });
  }

  void Handle(const HttpRequest& request, HttpExchange& exchange) {
    if (request.path == "/fine") return exchange.Respond(200, {}, "fine");
    if (request.path == "/started") {
      exchange.Start(200, {});
      exchange.Write("part");
    }
    ThrowFrom(request.query, exchange, other_.port());
  }

  static std::string Target(const std::string& path) { return path + "?" + GetParam(); }

  static std::string Http2Get(uint32_t stream, const std::string& target) {
    return Frame(kHeadersFrame, kEndHeaders | kEndStream, stream,
                 Field(":method", "GET") + Field(":scheme", "http") + Field(":path", target) +
                     Field(":authority", "x"));
  }

  // Headers and trailers of the stream, and "reset" with its code if it ended that way.
  std::map<std::string, std::string> Outcome(uint32_t stream) {
    std::map<std::string, std::string> fields;
    const auto is_last = [stream](const ReceivedFrame& frame) {
      return frame.stream == stream && (frame.type == kRstStreamFrame || frame.flags & kEndStream);
    };
    for (const ReceivedFrame& frame : socket_.ReadFrames(is_last)) {
      if (frame.type == kRstStreamFrame) fields["reset"] = std::to_string(ErrorCode(frame));
      if (frame.type != kHeadersFrame) continue;
      const Headers headers = decoder_.Decode(frame.payload);
      fields.insert(headers.fields().begin(), headers.fields().end());
    }
    return fields;
  }

  const uint64_t contained_before_ = ContainedExceptions();
  TestServer other_;
  TestServer server_{{},
                     [this](GrpcRouter& router) { AddMethods(router); },
                     [this](const auto& request, const auto& to) { Handle(request, *to); }};
  RawSocket socket_{server_.port()};
  HeaderDecoder decoder_;
};

TEST_P(GuardedRequest, Http1Gets500OrAnIncompleteBody) {
  socket_.Send(Get(Target("/")) + Get("/fine"));
  EXPECT_THAT(socket_.ReadUntil("fine"), AllOf(StartsWith("HTTP/1.1 500"), EndsWith("fine")));
  socket_.Send(Get(Target("/started")));
  EXPECT_THAT(socket_.ReadToEnd(), EndsWith("part\r\n"));
  EXPECT_TRUE(socket_.AtEnd());
  EXPECT_EQ(ContainedExceptions() - contained_before_, 2);
}

TEST_P(GuardedRequest, Http2Gets500OrAReset) {
  socket_.Send(Hello() + Http2Get(1, Target("/")));
  EXPECT_EQ(Outcome(1)[":status"], "500");
  socket_.Send(Http2Get(3, Target("/started")));
  EXPECT_EQ(Outcome(3)["reset"], "2");
  socket_.Send(Http2Get(5, "/fine"));
  EXPECT_EQ(Outcome(5)[":status"], "200");
  EXPECT_EQ(ContainedExceptions() - contained_before_, 2);
}

TEST_P(GuardedRequest, GrpcGetsInternal) {
  socket_.Send(Hello() + UnaryCall(1, "/t.T/Throw", GetParam()));
  EXPECT_EQ(Outcome(1)["grpc-status"], "13");
  socket_.Send(UnaryCall(3, "/t.T/ThrowInStream", GetParam()));
  EXPECT_EQ(Outcome(3)["grpc-status"], "13");
  socket_.Send(UnaryCall(5, "/t.T/Echo", "x"));
  EXPECT_EQ(Outcome(5)["grpc-status"], "0");
  EXPECT_EQ(ContainedExceptions() - contained_before_, 2);
}

INSTANTIATE_TEST_SUITE_P(Places, GuardedRequest,
                         ::testing::Values("handler", "unknown_type", "post", "worker", "timer",
                                           "backpressure", "webhook"));

TEST(BackgroundExecutor, ContinuesAfterAnException) {
  ManualExecutor loop;
  const auto tasks = std::make_shared<BackgroundExecutor>(loop, "a task");
  bool continued = false;
  tasks->Post(ThrowNow);
  tasks->Post([&continued] { continued = true; });
  loop.RunPosted();
  EXPECT_TRUE(continued);
}

// Raft, apply and watch publishing run on the bare loop.
TEST(EventLoopDeathTest, AnExceptionOutsideARequestEndsTheProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_DEATH(RunOn(IoThreads(1).executor(0), ThrowNow), "thrown by the test");
}

}  // namespace
}  // namespace pintle::net
