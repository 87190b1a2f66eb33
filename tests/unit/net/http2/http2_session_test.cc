// Http2Session, its HTTP exchanges and the traps, on bytes alone (through ServerSession, which
// detects the preface).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/http2/session.h"
#include "net/server_session.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

std::string HttpHead(std::string_view method, std::string_view path, std::string_view more = {}) {
  return Field(":method", method) + Field(":scheme", "http") + Field(":path", path) +
         Field(":authority", "h:1") + std::string(more);
}

class Http2SessionTest : public ::testing::Test {
 protected:
  Http2SessionTest() {
    router_.Unary("/t.T/Echo", [](std::string_view request, std::shared_ptr<GrpcCall> call) {
      call->Reply(std::string(request));
    });
    router_.Unary("/t.T/Hold", [this](std::string_view, std::shared_ptr<GrpcCall> call) {
      calls_.push_back(std::move(call));
    });
    options_.max_header_bytes = 4096;
    options_.max_http_body_bytes = 1000;
    options_.max_concurrent_streams = 100;
  }

  void Open() {
    context_ = std::make_unique<ServerContext>(options_, &router_, handler_);
    session_ = std::make_unique<ServerSession>(host_, *context_);
  }
  // Feeds the bytes, adds the answer's frames to frames_.
  std::vector<ReceivedFrame> Exchange(std::string_view bytes) {
    if (session_ == nullptr) Open();
    bytes_ += host_.Exchange(*session_, bytes);
    return TakeFrames(bytes_);
  }
  std::vector<ReceivedFrame> Flush() {
    bytes_ += host_.Flush(*session_);
    return TakeFrames(bytes_);
  }
  Headers Head(const std::vector<ReceivedFrame>& frames, uint32_t stream) {
    const auto heads = Select(frames, kHeadersFrame, stream);
    return heads.empty() ? Headers() : decoder_.Decode(heads[0].payload);
  }

  ServerOptions options_;
  FakeHost host_;
  GrpcRouter router_;
  std::vector<std::shared_ptr<GrpcCall>> calls_;
  std::vector<std::shared_ptr<HttpExchange>> held_;
  std::vector<HttpRequest> requests_;
  LambdaHandler handler_{[this](HttpRequest request, std::shared_ptr<HttpExchange> exchange) {
    requests_.push_back(request);
    if (request.path.starts_with("/hold")) {
      held_.push_back(std::move(exchange));
    } else {
      EchoHandler(std::move(request), std::move(exchange));
    }
  }};
  std::unique_ptr<ServerContext> context_;
  std::unique_ptr<ServerSession> session_;
  std::string bytes_;
  HeaderDecoder decoder_;
};

TEST_F(Http2SessionTest, TellsThePrefaceFromHttp1) {
  Open();
  EXPECT_EQ(host_.Exchange(*session_, "P"), "");
  EXPECT_EQ(host_.Exchange(*session_, "R"), "");
  EXPECT_THAT(host_.Exchange(*session_, "OPFIND / HTTP/1.1\r\nHost: x\r\n\r\n"),
              StartsWith("HTTP/1.1 "));
}

TEST_F(Http2SessionTest, ClosesWhoStopsInThePreface) {
  Open();
  EXPECT_EQ(host_.Exchange(*session_, "PRI * HTT"), "");
  host_.manual.Advance(absl::Seconds(9));
  EXPECT_FALSE(session_->done());
  host_.manual.Advance(absl::Seconds(2));
  EXPECT_TRUE(session_->done());
}

TEST_F(Http2SessionTest, RefusesABrokenPreface) {
  Exchange(std::string(kPreface) + Frame(kDataFrame, 0, 1, "x"));  // SETTINGS must come first
  EXPECT_TRUE(session_->done());
}

TEST_F(Http2SessionTest, AnswersHttp) {
  const auto frames =
      Exchange(Hello() +
               Frame(kHeadersFrame, kEndHeaders, 1,
                     HttpHead("POST", "/p?q=1", Field("content-type", "a/b") + Field("x-y", "z"))) +
               Frame(kDataFrame, 0, 1, "hel") + Frame(kDataFrame, kEndStream, 1, "lo"));
  const Headers head = Head(frames, 1);
  EXPECT_EQ(head.Get(":status"), "200");
  EXPECT_EQ(head.Get("content-length"), "13");
  EXPECT_FALSE(head.Get("date").empty());
  const auto data = Select(frames, kDataFrame, 1);
  ASSERT_EQ(data.size(), 1u);
  EXPECT_EQ(data[0].payload, "POST /p q=1 5");
  EXPECT_EQ(data[0].flags & kEndStream, kEndStream);
  ASSERT_EQ(requests_.size(), 1u);
  EXPECT_EQ(requests_[0].headers.Get("host"), "h:1");
  EXPECT_EQ(requests_[0].headers.Get("content-type"), "a/b");
  EXPECT_EQ(requests_[0].headers.Get("x-y"), "z");
}

TEST_F(Http2SessionTest, HeadGetsLengthButNoData) {
  const auto frames =
      Exchange(Hello() + Frame(kHeadersFrame, kEndHeaders | kEndStream, 1, HttpHead("HEAD", "/x")));
  EXPECT_EQ(Head(frames, 1).Get("content-length"), "10");
  EXPECT_TRUE(Select(frames, kDataFrame, 1).empty());
  EXPECT_TRUE(Select(frames, kHeadersFrame, 1)[0].flags & kEndStream);
}

TEST_F(Http2SessionTest, StreamsAnswers) {
  Exchange(Hello() + Frame(kHeadersFrame, kEndHeaders | kEndStream, 1, HttpHead("GET", "/hold")));
  held_.at(0)->Start(200, {});
  EXPECT_EQ(Head(Flush(), 1).Get(":status"), "200");
  EXPECT_TRUE(held_[0]->Write("one"));
  EXPECT_EQ(Select(Flush(), kDataFrame, 1).at(0).payload, "one");
  held_[0]->Finish();
  EXPECT_TRUE(Select(Flush(), kDataFrame, 1).at(0).flags & kEndStream);
  EXPECT_FALSE(held_[0]->Write("late"));
}

TEST_F(Http2SessionTest, CancelledStreamTellsTheHandlerOutsideTheConnection) {
  Exchange(Hello() + Frame(kHeadersFrame, kEndHeaders | kEndStream, 1, HttpHead("GET", "/hold1")) +
           Frame(kHeadersFrame, kEndHeaders | kEndStream, 3, HttpHead("GET", "/hold2")));
  held_.at(0)->Start(200, {});
  held_.at(1)->Start(200, {});
  Flush();
  // Trap 4: what a callback queues on another stream must leave, too.
  held_[0]->OnClose([this] { held_[1]->Write("from a callback"); });
  const auto frames = Exchange(Frame(kRstStreamFrame, 0, 1, Fixed32(8)));
  EXPECT_EQ(Select(frames, kDataFrame, 3).at(0).payload, "from a callback");
}

TEST_F(Http2SessionTest, ALargeBodyMayHaveAnotherAnswer) {
  options_.answer_large_body = [](const HttpRequest& request, uint64_t bytes) {
    return LargeBodyAnswer{429, "application/json", request.path + " " + std::to_string(bytes)};
  };
  const auto frames =
      Exchange(Hello() + Frame(kHeadersFrame, kEndHeaders, 1, HttpHead("PUT", "/big")) +
               Frame(kDataFrame, kEndStream, 1, std::string(1001, 'x')));
  EXPECT_EQ(Head(frames, 1).Get(":status"), "429");
  EXPECT_EQ(Select(frames, kDataFrame, 1).at(0).payload, "/big 1001");
}

TEST_F(Http2SessionTest, LetsAClientEndABodyThatIsTooLargeBeforeItAnswers) {
  const auto early =
      Exchange(Hello() + Frame(kHeadersFrame, kEndHeaders, 1, HttpHead("PUT", "/big")) +
               Frame(kDataFrame, 0, 1, std::string(1001, 'x')));
  EXPECT_TRUE(Select(early, kHeadersFrame, 1).empty());
  const auto frames = Exchange(Frame(kDataFrame, kEndStream, 1, "the rest"));
  EXPECT_EQ(Head(frames, 1).Get(":status"), "413");
  EXPECT_TRUE(Select(frames, kRstStreamFrame, 1).empty());
  EXPECT_TRUE(requests_.empty());
}

TEST_F(Http2SessionTest, RefusesEndlessBodiesAndKeepsTheConnection) {
  const auto frames =
      Exchange(Hello() + Frame(kHeadersFrame, kEndHeaders, 1, HttpHead("PUT", "/big")) +
               Frame(kDataFrame, 0, 1, std::string(16001, 'x')));
  EXPECT_EQ(Head(frames, 1).Get(":status"), "413");
  // Trap 6: the client is still sending, so it is told that nobody needs the rest, and that this is
  // no error.
  const auto resets = Select(frames, kRstStreamFrame, 1);
  ASSERT_EQ(resets.size(), 1u);
  EXPECT_EQ(ErrorCode(resets[0]), 0u);
  const auto more =
      Exchange(Frame(kDataFrame, 0, 1, "late") +
               Frame(kHeadersFrame, kEndHeaders | kEndStream, 3, HttpHead("GET", "/ok")));
  EXPECT_EQ(Head(more, 3).Get(":status"), "200");
  EXPECT_TRUE(requests_.size() == 1 && requests_[0].path == "/ok");
}

// Trap 1.
TEST_F(Http2SessionTest, ResetOfAnIdleStreamKeepsTheConnection) {
  auto frames = Exchange(Hello() + Frame(kRstStreamFrame, 0, 1, Fixed32(8)) +
                         UnaryCall(3, "/t.T/Echo", "hi"));
  EXPECT_TRUE(Select(frames, kGoawayFrame, 0).empty());
  EXPECT_EQ(Select(frames, kDataFrame, 3).at(0).payload, GrpcMessage("hi"));
}

TEST_F(Http2SessionTest, ResetOfAnIdleStreamIsAnErrorWithoutTheOption) {
  Open();
  ServerSession application(host_, *context_);
  Backlog backlog(std::make_shared<Account>(), host_);
  Http2Session session(host_, application, backlog, {.overlook_idle_resets = false});
  std::string bytes = host_.Exchange(session, Hello() + Frame(kRstStreamFrame, 0, 1, Fixed32(8)));
  EXPECT_EQ(Select(TakeFrames(bytes), kGoawayFrame, 0).size(), 1u);
  EXPECT_TRUE(session.done());
}

// Trap 2: a busy client cancels a great many.
TEST_F(Http2SessionTest, ManyHonestCancelsAreFineAndAFloodIsNot) {
  Exchange(Hello());
  uint32_t stream = 1;
  const auto cancel = [&] {
    const auto frames =
        Exchange(Frame(kHeadersFrame, kEndHeaders | kEndStream, stream, GrpcHead("/t.T/Hold")) +
                 Frame(kRstStreamFrame, 0, stream, Fixed32(8)));
    stream += 2;
    return !Select(frames, kGoawayFrame, 0).empty();
  };
  for (int i = 0; i < 5000; ++i) ASSERT_FALSE(cancel()) << i;
  bool refused = false;
  // 10 000 at once and 1000 more per second: even a slow machine gets there.
  for (int i = 0; i < 200000 && !refused; ++i) refused = cancel();
  EXPECT_TRUE(refused);
}

// RFC 9113 §5.1.2: as many as SETTINGS say, then a stream's error that says "try again".
TEST_F(Http2SessionTest, AsManyStreamsAsAdvertisedAndTheNextIsRefused) {
  std::string bytes = Hello() + Frame(kSettingsFrame, kAck, 0, "");
  uint32_t stream = 1;
  for (int i = 0; i < 100; ++i, stream += 2) bytes += UnaryCall(stream, "/t.T/Hold", "");
  auto frames = Exchange(bytes);
  ASSERT_EQ(calls_.size(), 100u);
  frames = Exchange(UnaryCall(stream, "/t.T/Echo", ""));
  constexpr std::string_view kRefused("\0\0\0\7", 4);
  EXPECT_EQ(Select(frames, kRstStreamFrame, stream).at(0).payload, kRefused);
  stream += 2;
  frames = Exchange(Frame(kHeadersFrame, kEndHeaders | kEndStream, stream, HttpHead("GET", "/")));
  EXPECT_EQ(Select(frames, kRstStreamFrame, stream).at(0).payload, kRefused);
  stream += 2;
  calls_[0]->Reply("");
  Flush();
  frames = Exchange(UnaryCall(stream, "/t.T/Echo", "free again"));
  EXPECT_EQ(Select(frames, kDataFrame, stream).at(0).payload, GrpcMessage("free again"));
}

// As grpc-go has it: no limit is no entry.
TEST_F(Http2SessionTest, ALimitIsAdvertisedAndNoneNotAtAll) {
  constexpr char kId = 3;
  const auto advertised = [&](uint32_t most) -> std::optional<uint32_t> {
    options_.max_concurrent_streams = most;
    bytes_.clear();
    Open();
    const auto settings = Select(Exchange(Hello()), kSettingsFrame, 0);
    std::optional<uint32_t> value;
    for (const ReceivedFrame& frame : settings) {
      for (size_t at = 0; at + 6 <= frame.payload.size(); at += 6) {
        if (frame.payload[at + 1] != kId) continue;
        value = 0;
        for (size_t i = 2; i < 6; ++i)
          value = *value << 8 | static_cast<uint8_t>(frame.payload[at + i]);
      }
    }
    return value;
  };
  EXPECT_EQ(advertised(100), 100u);
  EXPECT_EQ(advertised(5), 5u);
  EXPECT_EQ(advertised(0x12345678), 0x12345678u);
  EXPECT_EQ(advertised(UINT32_MAX), std::nullopt);
}

// Trap 5: a small block that names much is stopped where the limit is.
TEST_F(Http2SessionTest, HpackBombIsBounded) {
  Exchange(Hello());
  const std::string large(3000, 'v');
  // Literal with incremental indexing puts it into the dynamic table; 0xbe names it again (RFC 7541
  // §6.1, §6.2.1).
  std::string indexed = Field("x", large);
  indexed[0] = 0x40;
  auto frames = Exchange(
      Frame(kHeadersFrame, kEndHeaders | kEndStream, 1, HttpHead("GET", "/hold") + indexed));
  ASSERT_EQ(held_.size(), 1u);
  frames = Exchange(Frame(kHeadersFrame, kEndHeaders | kEndStream, 3,
                          HttpHead("GET", "/hold") + std::string(16000, '\xbe')));
  EXPECT_EQ(Select(frames, kRstStreamFrame, 3).size(), 1u);
  EXPECT_EQ(held_.size(), 1u);
  frames = Exchange(UnaryCall(5, "/t.T/Echo", "alive"));
  EXPECT_EQ(Select(frames, kDataFrame, 5).size(), 1u);
}

TEST_F(Http2SessionTest, ALargeHeadIsTakenAndOneThatIsTooLargeIsSpokenOf) {
  std::vector<std::string> refused;
  options_.max_header_bytes = kMostHeadBytes;
  options_.on_refused = [&](const std::string& address, const std::string& why) {
    refused.push_back(address + ": " + why);
  };
  const auto ask = [&](uint32_t stream, size_t fields, size_t bytes) {
    std::string sent = Frame(kHeadersFrame, kEndStream, stream, HttpHead("GET", "/"));
    for (size_t i = 1; i <= fields; ++i) {
      sent += Frame(kContinuationFrame, i == fields ? kEndHeaders : 0, stream,
                    Field("x-" + std::to_string(i), std::string(bytes, 'v')));
    }
    return Exchange(sent);
  };
  Exchange(Hello());
  EXPECT_EQ(Head(ask(1, 60, 16000), 1).Get(":status"), "200");
  ASSERT_EQ(requests_.size(), 1u);
  EXPECT_EQ(requests_[0].headers.Get("x-60").size(), 16000u);
  EXPECT_TRUE(refused.empty());
  // Bytes that name it again, as of the table.
  std::string indexed = Field("x", std::string(4000, 'v'));
  indexed[0] = 0x40;
  const auto frames = Exchange(Frame(kHeadersFrame, kEndHeaders | kEndStream, 3,
                                     HttpHead("GET", "/") + indexed + std::string(300, '\xbe')));
  EXPECT_EQ(Select(frames, kRstStreamFrame, 3).size(), 1u);
  EXPECT_THAT(refused, ElementsAre(EndsWith("larger than 1048576 bytes")));
  EXPECT_EQ(Select(Exchange(UnaryCall(5, "/t.T/Echo", "alive")), kDataFrame, 5).size(), 1u);
}

// nghttp2 takes no larger one, and grpc-go does.
TEST_F(Http2SessionTest, AFieldOfMoreThan64KiBEndsTheConnectionAndIsSpokenOf) {
  std::vector<std::string> refused;
  options_.max_header_bytes = kMostHeadBytes;
  options_.on_refused = [&](const std::string&, const std::string& why) { refused.push_back(why); };
  const std::string one(70000, 'v');
  std::string literal("\x00\x01x\x7f", 4);
  for (size_t left = one.size() - 127;; left >>= 7) {
    literal.push_back(static_cast<char>(left < 128 ? left : left % 128 + 128));
    if (left < 128) break;
  }
  literal += one;
  std::string sent = Hello() + Frame(kHeadersFrame, kEndStream, 1, HttpHead("GET", "/"));
  for (size_t at = 0; at < literal.size(); at += 16000) {
    sent += Frame(kContinuationFrame, at + 16000 < literal.size() ? 0 : kEndHeaders, 1,
                  literal.substr(at, 16000));
  }
  Exchange(sent);
  EXPECT_TRUE(session_->done());
  EXPECT_THAT(refused, ElementsAre(HasSubstr("larger than 64 KiB")));
}

TEST_F(Http2SessionTest, ContinuationFloodEndsTheConnection) {
  Exchange(Hello() + Frame(kHeadersFrame, kEndStream, 1, HttpHead("GET", "/")));
  for (int i = 0; i < 70; ++i) Exchange(Frame(kContinuationFrame, 0, 1, Field("a", "b")));
  EXPECT_TRUE(session_->done());
}

TEST_F(Http2SessionTest, PingsAreAnsweredAndAFloodThatReadsNothingIsNot) {
  EXPECT_EQ(
      Select(Exchange(Hello() + Frame(kPingFrame, 0, 0, "12345678")), kPingFrame, 0).at(0).payload,
      "12345678");
  for (int i = 0; i < 1100; ++i) session_->Receive(Frame(kPingFrame, 0, 0, "12345678"));
  host_.RequestFlush();
  Flush();
  EXPECT_TRUE(session_->done());
}

// Trap 7: what the peer's window does not take stays with the exchange, which is told when it
// shrinks.
TEST_F(Http2SessionTest, AnswersWaitForTheWindowAndDrain) {
  Exchange(Hello() + Frame(kHeadersFrame, kEndHeaders | kEndStream, 1, HttpHead("GET", "/hold")));
  int drains = 0;
  held_.at(0)->OnDrain([&drains] { ++drains; });
  held_[0]->Start(200, {});
  held_[0]->Write(std::string(300000, 'x'));
  size_t sent = 0;
  for (const auto& frame : Select(Flush(), kDataFrame, 1)) sent += frame.payload.size();
  EXPECT_EQ(sent, 65535u);  // the initial window, RFC 9113 §6.9.2
  EXPECT_EQ(held_[0]->unsent_bytes(), 300000u - 65535u);
  EXPECT_EQ(drains, 0);
  const std::string open = Fixed32(200000);
  for (const auto& frame : Select(
           Exchange(Frame(kWindowUpdateFrame, 0, 0, open) + Frame(kWindowUpdateFrame, 0, 1, open)),
           kDataFrame, 1)) {
    sent += frame.payload.size();
  }
  EXPECT_EQ(sent, 265535u);
  EXPECT_EQ(drains, 1);
}

TEST_F(Http2SessionTest, BrokenFramesEndTheConnectionOnly) {
  const std::vector<std::string> attacks = {
      Frame(kDataFrame, 0, 1, std::string(17000, 'x')),      // above MAX_FRAME_SIZE
      Frame(kDataFrame, 0, 1, "idle"),                       // DATA on an idle stream
      Frame(kWindowUpdateFrame, 0, 0, Fixed32(0x7fffffff)),  // overflow
      Frame(kWindowUpdateFrame, 0, 0, Fixed32(0)),
      Frame(kHeadersFrame, kEndHeaders | kEndStream, 2, HttpHead("GET", "/")),  // even stream
      Frame(kHeadersFrame, kEndHeaders | kEndStream, 1,
            "\xff\xff\xff\xff\xff\xff"),  // broken HPACK
      Frame(kPingFrame, 0, 0, "short"),
  };
  for (const std::string& attack : attacks) {
    session_.reset();
    bytes_.clear();
    const auto frames = Exchange(Hello() + attack);
    EXPECT_EQ(Select(frames, kGoawayFrame, 0).size(), 1u);
    EXPECT_TRUE(session_->done());
  }
}

TEST_F(Http2SessionTest, ShutdownSaysGoawayAndFinishesWhatRuns) {
  Exchange(Hello() + UnaryCall(1, "/t.T/Hold", ""));
  session_->Shutdown();
  host_.RequestFlush();
  const auto first = Flush();
  EXPECT_EQ(Select(first, kGoawayFrame, 0).at(0).payload, Fixed32(0x7fffffff) + Fixed32(0));
  EXPECT_TRUE(Exchange(Frame(kPingFrame, kAck, 0, "12345678")).empty()) << "another PING's";
  EXPECT_EQ(Select(Exchange(UnaryCall(3, "/t.T/Echo", "in flight")), kDataFrame, 3).size(), 1u);
  const auto second =
      Exchange(Frame(kPingFrame, kAck, 0, Select(first, kPingFrame, 0).at(0).payload));
  EXPECT_EQ(Select(second, kGoawayFrame, 0).at(0).payload, Fixed32(3) + Fixed32(0));
  EXPECT_FALSE(session_->done());
  EXPECT_TRUE(Exchange(UnaryCall(5, "/t.T/Echo", "late")).empty());
  calls_.at(0)->Reply("last");
  EXPECT_EQ(Select(Flush(), kDataFrame, 1).at(0).payload, GrpcMessage("last"));
  EXPECT_TRUE(session_->done());
}

TEST_F(Http2SessionTest, LostConnectionEndsEveryCallOnce) {
  Exchange(Hello() + UnaryCall(1, "/t.T/Hold", "") +
           Frame(kHeadersFrame, kEndHeaders | kEndStream, 3, HttpHead("GET", "/hold")));
  int closed = 0;
  calls_.at(0)->OnClose([&closed] { ++closed; });
  held_.at(0)->OnClose([&closed] { ++closed; });
  session_->Closed();
  EXPECT_EQ(closed, 2);
  calls_[0]->Reply("late");
  held_[0]->Respond(200, {}, "late");
  session_.reset();
  calls_[0]->Finish(absl::OkStatus());
  EXPECT_EQ(calls_[0]->unsent_bytes(), 0u);
}

TEST_F(Http2SessionTest, ShutdownServesANewConnectionAndEndsWithoutAPingAck) {
  Open();
  session_->Shutdown();
  const auto frames = Exchange(Hello() + UnaryCall(1, "/t.T/Echo", "in flight"));
  EXPECT_EQ(Select(frames, kDataFrame, 1).size(), 1u);
  EXPECT_EQ(Select(frames, kGoawayFrame, 0).size(), 1u);
  EXPECT_FALSE(session_->done());
  host_.manual.Advance(Session::kShutdownWait);
  EXPECT_EQ(Select(Flush(), kGoawayFrame, 0).at(0).payload, Fixed32(1) + Fixed32(0));
  EXPECT_TRUE(session_->done());
}

TEST_F(Http2SessionTest, MalformedRequestsAreResetAndNeverExecuted) {
  const std::string target = Field(":method", "POST") + Field(":path", "/t.T/Hold");
  const std::string valid = target + Field(":scheme", "https");
  const std::string length = Field("content-length", "7");
  std::vector<std::string> heads = {target,
                                    target + Field(":scheme", ""),
                                    target + Field(":scheme", "http://"),
                                    valid + Field(":scheme", "https"),
                                    valid + Field("content-length", "8") + length,
                                    valid + Field("transfer-encoding", "chunked"),
                                    valid + Field("connection", "close"),
                                    valid + Field("te", "gzip")};
  for (const char* wrong : {"0", "6", "8", "", "+7", "-7", "7x", "18446744073709551623"}) {
    heads.push_back(valid + Field("content-length", wrong));
  }
  Exchange(Hello());
  uint32_t stream = 1;
  const auto reset_code = [&](const std::string& head, const std::string& trailers) {
    stream += 2;
    const auto frames = Exchange(Frame(kHeadersFrame, kEndHeaders, stream, head) +
                                 Frame(kDataFrame, 0, stream, GrpcMessage("hi")) +
                                 Frame(kHeadersFrame, kEndHeaders | kEndStream, stream, trailers));
    const auto resets = Select(frames, kRstStreamFrame, stream);
    return resets.empty() ? 0 : ErrorCode(resets[0]);
  };
  const std::string with_length = valid + length;
  for (const char* type : {"text/plain", "application/grpc"}) {
    const std::string content_type = Field("content-type", type);
    for (const std::string& head : heads)
      EXPECT_EQ(reset_code(head + content_type, ""), 1u) << head;
    EXPECT_EQ(reset_code(with_length + content_type, Field(":path", "/")), 1u);
    EXPECT_EQ(reset_code(with_length + content_type, Field("x", "y")), 0u);
  }
  EXPECT_EQ(requests_.size(), 1u);
  EXPECT_EQ(calls_.size(), 1u);
}

TEST_F(Http2SessionTest, AnsweredStreamsMayBeCancelledAtAnyRate) {
  Exchange(Hello());
  for (uint32_t stream = 1; stream < 22'000; stream += 2) {
    Exchange(UnaryCall(stream, "/t.T/Hold", ""));
    calls_.back()->Send("");
    Flush();
    Exchange(Frame(kRstStreamFrame, 0, stream, Fixed32(8)));
  }
  EXPECT_FALSE(session_->done());
}

TEST_F(Http2SessionTest, TooManyResetsStopNewStreamsButNotOpenOnes) {
  Exchange(Hello() + UnaryCall(1, "/t.T/Hold", ""));
  std::string flood;
  for (uint32_t stream = 3; stream < 30'000; stream += 2)
    flood += UnaryCall(stream, "/t.T/Hold", "") + Frame(kRstStreamFrame, 0, stream, Fixed32(8));
  EXPECT_EQ(Select(Exchange(flood), kGoawayFrame, 0).size(), 1u);
  EXPECT_LT(calls_.size(), 10'100u);
  EXPECT_FALSE(session_->done());
  calls_[0]->Reply("served");
  EXPECT_EQ(Select(Flush(), kDataFrame, 1).at(0).payload, GrpcMessage("served"));
  EXPECT_TRUE(session_->done());
}

TEST_F(Http2SessionTest, AllOpenStreamsMayBeCancelledAtOnce) {
  options_.max_concurrent_streams = UINT32_MAX;
  Exchange(Hello());
  std::string resets;
  for (uint32_t stream = 1; stream < 22'000; stream += 2) {
    Exchange(UnaryCall(stream, "/t.T/Hold", ""));
    resets += Frame(kRstStreamFrame, 0, stream, Fixed32(8));
  }
  Exchange(resets);
  EXPECT_FALSE(session_->done());
}

TEST_F(Http2SessionTest, PausedStreamGetsNoWindowAndLosesNoMessage) {
  std::string seen;
  router_.Stream("/t.T/Slow", [&](std::shared_ptr<GrpcCall> call) {
    calls_.push_back(std::move(call));
    auto handler = std::make_unique<LambdaStream>();
    handler->on_message = [&](const std::string& message) {
      seen += message.front();
      if (message == "P") calls_[0]->PauseRequests();
    };
    handler->on_half_close = [&] { seen += '.'; };
    return handler;
  });
  std::string bytes = Hello() + Frame(kHeadersFrame, kEndHeaders, 1, GrpcHead("/t.T/Slow")) +
                      Frame(kDataFrame, 0, 1, GrpcMessage("P") + GrpcMessage("a"));
  for (int i = 0; i < 60; ++i)
    bytes += Frame(kDataFrame, 0, 1, GrpcMessage(std::string(16000, 'b')));
  EXPECT_TRUE(Select(Exchange(bytes), kWindowUpdateFrame, 1).empty());
  EXPECT_EQ(Select(Exchange(UnaryCall(3, "/t.T/Echo", "")), kDataFrame, 3).size(), 1u);
  calls_[0]->ResumeRequests();
  session_->Receive(Frame(kDataFrame, 0, 1, GrpcMessage("c")));
  EXPECT_EQ(std::exchange(seen, ""), "P");
  host_.manual.RunPosted();
  EXPECT_EQ(std::exchange(seen, ""), "a" + std::string(60, 'b') + "c");
  EXPECT_EQ(Select(Flush(), kWindowUpdateFrame, 1).size(), 1u);
  Exchange(Frame(kDataFrame, kEndStream, 1, GrpcMessage("P") + GrpcMessage("d")));
  EXPECT_EQ(seen, "P");
  calls_[0]->ResumeRequests();
  host_.manual.RunPosted();
  EXPECT_EQ(seen, "Pd.");
}

}  // namespace
}  // namespace pintle::net
