// Http2Connection and its header blocks: both ends against each other, and what only happens with
// other clients.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "net/http2/connection.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;
using ::testing::SizeIs;

using Fields = std::vector<std::pair<std::string, std::string>>;

struct Noted final : Http2Head {
  void Add(std::string_view name, std::string_view value) override {
    fields.emplace_back(name, value);
  }
  size_t memory_bytes() const override { return 0; }
  Fields fields;
};

std::shared_ptr<Http2Head> NewHead() { return std::make_shared<Noted>(); }

const Fields& FieldsOf(const std::shared_ptr<const Http2Head>& head) {
  return static_cast<const Noted&>(*head).fields;
}

// ---- header blocks ----

TEST(Http2HeaderBlocks, WhatIsWrittenIsReadWhateverCameBefore) {
  Http2HeaderWriter writer;
  Http2HeaderReader reader;
  HeaderDecoder other;  // nghttp2 alone
  uint32_t random = 1;
  for (int i = 0; i < 5000; ++i) {
    random = random * 1664525 + 1013904223;
    // Most blocks come again and again; some are new, and push out what the table held.
    const std::string path = "/t.T/" + std::to_string((random >> 8) % 3);
    const std::string more = std::to_string((random >> 12) % 40 == 0 ? random : 7);
    const std::vector<Http2Field> fields = {{":path", path}, {"x-more", more}, {"te", "trailers"}};
    if (i % 1000 == 999) writer.LimitTable(i % 2000 == 999 ? 0 : 4096);
    const std::string block(writer.Write(fields));
    const auto head = reader.Read(block, NewHead);
    ASSERT_NE(head, nullptr);
    ASSERT_THAT(FieldsOf(head),
                ElementsAre(Pair(":path", path), Pair("x-more", more), Pair("te", "trailers")));
    ASSERT_EQ(other.Decode(block).Get("x-more"), more);
  }
}

TEST(Http2HeaderBlocks, TheSameBytesAreReadOnce) {
  Http2HeaderReader reader;
  const std::string block = Field("a", "b");
  const auto first = reader.Read(block, NewHead);
  EXPECT_EQ(reader.Read(block, NewHead), first);
  // "a: c" joins the table, and is the first that blocks may refer to.
  const auto added = reader.Read(std::string("\x40\x01", 2) + "a" + "\x01" + "c", NewHead);
  const std::string reference = "\xbe";
  EXPECT_THAT(FieldsOf(reader.Read(reference, NewHead)), ElementsAre(Pair("a", "c")));
  reader.Read(std::string("\x40\x01", 2) + "a" + "\x01" + "d", NewHead);
  EXPECT_THAT(FieldsOf(reader.Read(reference, NewHead)), ElementsAre(Pair("a", "d")));
}

// ---- the two ends ----

// An end that answers nothing by itself.
struct End final : Http2Connection::User {
  explicit End(bool is_server, int32_t window = 1 << 20)
      : connection(*this, {.is_server = is_server,
                           .stream_window_bytes = window,
                           .connection_window_bytes = 4 << 20}) {}

  std::shared_ptr<Http2Head> MakeHead() override { return NewHead(); }
  std::unique_ptr<Http2Connection::Stream> MakeStream() override {
    return std::make_unique<Http2Connection::Stream>();
  }
  void OnHead(Http2Connection::Stream& stream, std::shared_ptr<const Http2Head> head) override {
    heads[stream.id()].push_back(FieldsOf(head));
  }
  void OnData(Http2Connection::Stream& stream, std::string_view bytes) override {
    data[stream.id()] += bytes;
    if (consumes) connection.Consume(stream, bytes.size());
  }
  void OnPeerEnd(Http2Connection::Stream& stream) override { ended.push_back(stream.id()); }

  std::string Say() {
    std::string out;
    connection.Produce(out, SIZE_MAX);
    return out;
  }

  Http2Connection connection;
  std::map<uint32_t, std::vector<Fields>> heads;
  std::map<uint32_t, std::string> data;
  std::vector<uint32_t> ended;
  bool consumes = true;
};

class Http2ConnectionTest : public ::testing::Test {
 protected:
  // Until neither has more to say, in pieces that cut frames.
  void Talk() {
    for (bool said = true; said;) {
      said = false;
      for (const auto& [from, to] :
           {std::pair(&client_, &server_), std::pair(&server_, &client_)}) {
        const std::string bytes = from->Say();
        for (size_t at = 0; at < bytes.size(); at += 1001) {
          to->connection.Receive(std::string_view(bytes).substr(at, 1001));
        }
        said = said || !bytes.empty();
      }
    }
  }
  Http2Connection::Stream& Ask(std::string body) {
    const Http2Field head[] = {{":method", "POST"}, {":path", "/"}};
    Http2Connection::Stream& stream =
        *client_.connection.Open(std::make_unique<Http2Connection::Stream>(), head);
    client_.connection.Write(stream, std::move(body));
    client_.connection.End(stream);
    return stream;
  }
  void Answer(uint32_t id, std::string body) {
    Http2Connection::Stream& stream = *server_.connection.Find(id);
    const Http2Field head[] = {{":status", "200"}};
    server_.connection.SendHead(stream, head, /*last=*/false);
    server_.connection.Write(stream, std::move(body));
    server_.connection.End(stream, {{"grpc-status", "0"}});
  }

  End client_{false};
  End server_{true};
};

TEST_F(Http2ConnectionTest, ManyLargeOnesBothWaysThroughTheWindows) {
  constexpr uint32_t kStreams = 40;
  std::string body(3'000'000, 'x');
  for (uint32_t i = 0; i < kStreams; ++i) Ask(body + std::to_string(2 * i + 1));
  Talk();
  ASSERT_THAT(server_.ended, SizeIs(kStreams));
  for (const uint32_t id : server_.ended) {
    ASSERT_EQ(server_.data[id], body + std::to_string(id));
    Answer(id, std::exchange(server_.data[id], {}));
  }
  Talk();
  ASSERT_THAT(client_.ended, SizeIs(kStreams));
  for (const uint32_t id : client_.ended) {
    ASSERT_EQ(client_.data[id], body + std::to_string(id));
    EXPECT_THAT(client_.heads[id], ElementsAre(ElementsAre(Pair(":status", "200")),
                                               ElementsAre(Pair("grpc-status", "0"))));
  }
  for (End* end : {&client_, &server_}) {
    EXPECT_EQ(end->connection.stream_count(), 0U);
    const auto over = end->connection.TakeEnded();
    ASSERT_THAT(over, SizeIs(kStreams));
    for (const auto& each : over) EXPECT_EQ(each.error, Http2Error::kNoError);
  }
}

TEST_F(Http2ConnectionTest, AnswersTakeTurnsAndTheConnectionsWindowStopsNoneThatNeedsNone) {
  for (int i = 0; i < 3; ++i) Ask("");
  Talk();
  client_.consumes = false;
  // The first two fill the connection's window of 4 MiB with a MiB each, as far as they may.
  for (const uint32_t id : {1, 3}) Answer(id, std::string(2 << 20, 'x'));
  Answer(5, "small");
  Talk();
  EXPECT_EQ(client_.data[5], "small");
  EXPECT_THAT(client_.ended, ElementsAre(5U));
  EXPECT_EQ(client_.data[1].size(), 1U << 20);
  EXPECT_EQ(client_.data[3].size(), 1U << 20);
  for (const uint32_t id : {1, 3}) {
    client_.connection.Consume(*client_.connection.Find(id), 1 << 20);
  }
  Talk();
  EXPECT_EQ(client_.data[1].size(), 2U << 20);
  EXPECT_EQ(client_.data[3].size(), 2U << 20);
}

// With no window at all an answer without data still ends.
TEST_F(Http2ConnectionTest, TrailersNeedNoWindow) {
  End server(true);
  server.connection.Receive(Hello() + UnaryCall(1, "/", "") + UnaryCall(3, "/", ""));
  const Http2Field head[] = {{":status", "200"}};
  for (const uint32_t id : {1, 3}) {
    server.connection.SendHead(*server.connection.Find(id), head, /*last=*/false);
  }
  server.connection.Write(*server.connection.Find(1), std::string(70'000, 'x'));
  std::string bytes = server.Say();
  server.connection.End(*server.connection.Find(3), {{"grpc-status", "0"}});
  bytes = server.Say();
  const auto frames = TakeFrames(bytes);
  ASSERT_THAT(frames, SizeIs(1));
  EXPECT_EQ(frames[0].stream, 3U);
  EXPECT_EQ(frames[0].flags & kEndStream, kEndStream);
}

TEST_F(Http2ConnectionTest, AnAnswerThatComesEarlyEndsTheRequest) {
  const Http2Field head[] = {{":method", "POST"}, {":path", "/"}};
  Http2Connection::Stream& stream =
      *client_.connection.Open(std::make_unique<Http2Connection::Stream>(), head);
  client_.connection.Write(stream, "never");
  Talk();
  Answer(1, "enough");
  Talk();
  EXPECT_EQ(client_.data[1], "enough");
  for (End* end : {&client_, &server_}) {
    EXPECT_EQ(end->connection.stream_count(), 0U);
    EXPECT_THAT(end->connection.TakeEnded(), SizeIs(1));
  }
  Ask("next");
  Talk();
  EXPECT_EQ(server_.data[3], "next");
}

TEST_F(Http2ConnectionTest, AHeadOfManyFramesIsCutAndJoined) {
  const std::string value(60'000, 'v');
  const Http2Field head[] = {{":path", "/"}, {"a", value}, {"b", value}};
  client_.connection.Open(std::make_unique<Http2Connection::Stream>(), head);
  Talk();
  EXPECT_THAT(server_.heads[1],
              ElementsAre(ElementsAre(Pair(":path", "/"), Pair("a", value), Pair("b", value))));
}

// What ends a stream only, and what the connection.
TEST_F(Http2ConnectionTest, EachFaultHasItsError) {
  const std::string open = Frame(kHeadersFrame, kEndHeaders, 1, GrpcHead("/"));
  const auto answer = [](const std::string& bytes) {
    End server(true);
    server.connection.Receive(Hello() + bytes);
    std::string out = server.Say();
    for (const ReceivedFrame& frame : TakeFrames(out)) {
      if (frame.type == kRstStreamFrame) return std::pair('S', ErrorCode(frame));
      if (frame.type == kGoawayFrame) return std::pair('C', ErrorCode(frame));
    }
    return std::pair('-', 0U);
  };
  const std::string closed = Frame(kHeadersFrame, kEndHeaders | kEndStream, 1, GrpcHead("/"));
  EXPECT_THAT(answer(closed + Frame(kDataFrame, 0, 1, "x")), Pair('S', 5));
  EXPECT_THAT(answer(closed + closed), Pair('C', 5));
  EXPECT_THAT(answer(open + Frame(kHeadersFrame, kEndHeaders, 1, Field("a", "b"))), Pair('S', 1));
  EXPECT_THAT(answer(open + Frame(kWindowUpdateFrame, 0, 1, Fixed32(0))), Pair('S', 1));
  EXPECT_THAT(answer(open + Frame(kWindowUpdateFrame, 0, 1, Fixed32(0x7fffffff))), Pair('S', 3));
  EXPECT_THAT(answer(Frame(kWindowUpdateFrame, 0, 1, Fixed32(1))), Pair('C', 1));
  EXPECT_THAT(
      answer(Frame(kHeadersFrame, 0, 1, GrpcHead("/")) + Frame(kPingFrame, 0, 0, "12345678")),
      Pair('C', 1));
  EXPECT_THAT(answer(Frame(kContinuationFrame, 0, 1, "")), Pair('C', 1));
  EXPECT_THAT(answer(open + Frame(kRstStreamFrame, 0, 1, "123")), Pair('C', 6));
  EXPECT_THAT(answer(Frame(kSettingsFrame, 0, 0, "12345")), Pair('C', 6));
  EXPECT_THAT(answer(Frame(kSettingsFrame, 0, 0, std::string("\0\4", 2) + Fixed32(0x80000000))),
              Pair('C', 3));
  // A pad length beyond the frame.
  EXPECT_THAT(answer(open + Frame(kDataFrame, 8, 1, "\x09padding")), Pair('C', 1));
  EXPECT_THAT(answer(open + Frame(kDataFrame, 8, 1, "\x07padding")), Pair('-', 0));
  EXPECT_THAT(answer(open + Frame(static_cast<FrameType>(77), 0, 1, "unknown")), Pair('-', 0));
}

}  // namespace
}  // namespace pintle::net
