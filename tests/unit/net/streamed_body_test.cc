// Request bodies that stream to their handler, over HTTP/1.1 and HTTP/2, on bytes alone.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "net/io/concat.h"
#include "net/server_session.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

class StreamedBodyTest : public ::testing::Test {
 protected:
  static ServerOptions StreamingOptions() {
    ServerOptions options;
    options.max_http_body_bytes = 4;
    options.streams_body = [](const HttpRequest& head) { return head.path == "/up"; };
    return options;
  }
  ~StreamedBodyTest() override { session_.Closed(); }

  std::string Send(std::string_view bytes) { return host_.Exchange(session_, bytes); }
  std::string Flush() { return Send(""); }
  std::string SendHead(std::string_view fields) {
    return Send(Concat("PUT /up HTTP/1.1\r\nHost: x\r\n", fields, "\r\n\r\n"));
  }
  void OpenStream(std::string_view fields = {}, uint8_t flags = kEndHeaders) {
    Send(Hello() + Frame(kHeadersFrame, flags, 1,
                         Concat(Field(":method", "PUT"), Field(":scheme", "http"),
                                Field(":path", "/up"), fields)));
  }
  void Read() {
    exchange_->ReadBody({.on_piece = [this](const std::string& piece) { body_ += piece; },
                         .on_end = [this] { body_ += "<end>"; }});
    exchange_->OnClose([this] { is_closed_ = true; });
  }
  static size_t CountFrames(std::string bytes, FrameType type) {
    return Select(TakeFrames(bytes), type, 1).size();
  }

  FakeHost host_;
  HttpRequest request_;
  std::shared_ptr<HttpExchange> exchange_;
  std::string body_;
  bool is_closed_ = false;
  LambdaHandler handler_{[this](HttpRequest request, std::shared_ptr<HttpExchange> exchange) {
    request_ = std::move(request);
    exchange_ = std::move(exchange);
  }};
  ServerContext context_{StreamingOptions(), nullptr, handler_};
  ServerSession session_{host_, context_};
};

TEST_F(StreamedBodyTest, WaitsForTheHandlerAndKeepsTheConnection) {
  EXPECT_EQ(SendHead("Content-Length: 10\r\nExpect: 100-continue"), "");
  ASSERT_TRUE(request_.streamed_body.has_value());
  EXPECT_EQ(request_.streamed_body->length, 10);
  Send("012");
  Read();
  EXPECT_EQ(Flush(), "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_EQ(body_, "012");
  exchange_->SetReadingPaused(true);
  EXPECT_FALSE(session_.WantsRead());
  Send("3456789" + Get("/next"));
  EXPECT_EQ(body_, "012");
  exchange_->SetReadingPaused(false);
  Flush();
  EXPECT_EQ(body_, "0123456789<end>");
  EXPECT_EQ(request_.path, "/up");
  exchange_->Respond(200, {}, "");
  EXPECT_THAT(Flush(), ::testing::Not(::testing::HasSubstr("close")));
  EXPECT_EQ(request_.path, "/next");
}

TEST_F(StreamedBodyTest, OtherRequestsKeepTheirLimit) {
  EXPECT_THAT(Send("PUT /object HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n"),
              ::testing::StartsWith("HTTP/1.1 413"));
}

TEST_F(StreamedBodyTest, LittleIsReadBeforeTheHandlerAsks) {
  SendHead("Content-Length: 1000000000");
  size_t sent = 0;
  for (; session_.WantsRead() && sent < (1 << 20); sent += 1000) Send(std::string(1000, 'a'));
  EXPECT_LT(sent, 100'000);
}

TEST_F(StreamedBodyTest, TheRestOfABodyIsNeverTakenForARequest) {
  SendHead(Concat("Expect: 100-continue\r\nContent-Length: ", Get("/inner").size()));
  exchange_->Respond(403, {}, "");
  const std::string response = Send(Get("/inner"));
  EXPECT_THAT(response, ::testing::StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(response, ::testing::HasSubstr("Connection: close"));
  EXPECT_EQ(request_.path, "/up");
  EXPECT_TRUE(session_.done());
}

TEST_F(StreamedBodyTest, ABadChunkIsRejectedAndIsNoEnd) {
  SendHead("Transfer-Encoding: chunked");
  EXPECT_EQ(request_.streamed_body.value().length, std::nullopt);
  Read();
  EXPECT_THAT(Send("5\r\nhello\r\nx\r\n"), ::testing::StartsWith("HTTP/1.1 400"));
  EXPECT_EQ(body_, "hello");
  EXPECT_TRUE(is_closed_ && session_.done());
}

TEST_F(StreamedBodyTest, ABadChunkCutsOffAResponseThatHasBegun) {
  SendHead("Transfer-Encoding: chunked");
  Read();
  exchange_->Start(200, {});
  exchange_->Write("a");
  EXPECT_THAT(Send("x\r\n"), ::testing::EndsWith("\r\n\r\n1\r\na\r\n"));
  EXPECT_TRUE(is_closed_ && session_.done());
}

TEST_F(StreamedBodyTest, Http2OpensTheWindowOnlyAsTheHandlerReads) {
  OpenStream();
  EXPECT_EQ(request_.streamed_body.value().length, std::nullopt);
  constexpr size_t kFrames = 60, kFrameBytes = 16384;  // nearly all of the stream's window
  const auto send_window = [this] {
    std::string out;
    for (size_t i = 0; i < kFrames; ++i)
      out += Send(Frame(kDataFrame, 0, 1, std::string(kFrameBytes, 'a')));
    return out;
  };
  EXPECT_EQ(CountFrames(send_window(), kWindowUpdateFrame), 0);
  Read();
  EXPECT_EQ(CountFrames(Flush(), kWindowUpdateFrame), 1);
  exchange_->SetReadingPaused(true);
  EXPECT_EQ(CountFrames(send_window(), kWindowUpdateFrame), 0);
  Send(Frame(kDataFrame, kEndStream, 1, "z"));
  EXPECT_EQ(body_.size(), kFrames * kFrameBytes);
  exchange_->SetReadingPaused(false);
  Flush();
  EXPECT_EQ(body_, std::string(2 * kFrames * kFrameBytes, 'a') + "z<end>");
}

TEST_F(StreamedBodyTest, Http2BodyThatIsShorterThanItsLengthIsNoEnd) {
  OpenStream(Field("content-length", "10"));
  Read();
  EXPECT_EQ(CountFrames(Send(Frame(kDataFrame, kEndStream, 1, "short")), kRstStreamFrame), 1);
  EXPECT_THAT(body_, ::testing::Not(::testing::HasSubstr("<end>")));
  EXPECT_TRUE(is_closed_);
}

TEST_F(StreamedBodyTest, Http2ClientThatExpectsItIsToldToContinue) {
  OpenStream(Field("expect", "100-continue"));
  Read();
  // The second request's body does not stream.
  std::string out = Send(Frame(kHeadersFrame, kEndHeaders, 3,
                               Concat(Field(":method", "PUT"), Field(":scheme", "http"),
                                      Field(":path", "/object"), Field("expect", "100-continue"))));
  const std::vector<ReceivedFrame> frames = TakeFrames(out);
  HeaderDecoder decoder;
  for (const uint32_t stream : {1, 3})
    EXPECT_EQ(decoder.Decode(Select(frames, kHeadersFrame, stream).at(0).payload).Get(":status"),
              "100");
}

TEST_F(StreamedBodyTest, Http2RequestWithoutABodyHasNoneToStream) {
  OpenStream({}, kEndHeaders | kEndStream);
  EXPECT_EQ(request_.path, "/up");
  EXPECT_FALSE(request_.streamed_body.has_value());
}

}  // namespace
}  // namespace pintle::net
