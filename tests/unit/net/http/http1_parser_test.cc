// Http1Parser. Every input is parsed whole and in pieces of every size, with the same result.
#include "net/http/http1_parser.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "net/io/concat.h"
#include "tests/unit/base/rounds.h"

namespace pintle::net {
namespace {

using ParserKind = Http1Parser::Kind;

// "[GET / host=x]body." for each message, and then the error, if any.
std::string ParsedInPieces(ParserKind kind, std::string_view input, size_t piece_bytes) {
  using Event = Http1Parser::Event;
  Http1Parser parser(kind, 400);
  std::string out;
  for (size_t at = 0; at < input.size(); at += piece_bytes) {
    const std::string piece(input.substr(at, piece_bytes));
    std::string_view bytes = piece;
    for (Event event = parser.Next(bytes); event != Event::kNeedMore; event = parser.Next(bytes)) {
      if (event == Event::kMalformed) return out + "malformed";
      if (event == Event::kHeadTooLarge) return out + "too large";
      if (event == Event::kBody) out += parser.body();
      if (event == Event::kEnd) out += ".";
      if (event != Event::kHead) continue;
      const Http1Head& head = parser.head();
      out +=
          head.status != 0 ? Concat("[", head.status) : Concat("[", head.method, " ", head.target);
      for (const auto& [name, value] : head.headers.fields()) out += Concat(" ", name, "=", value);
      out += head.keep_alive ? "]" : " last]";
    }
    EXPECT_EQ(bytes, "");
  }
  return parser.body_ends_at_close() ? out + "…" : out;
}

std::string ParsedMessages(std::string_view input, ParserKind kind = ParserKind::kRequests) {
  std::string whole = ParsedInPieces(kind, input, input.size());
  for (size_t piece_bytes = 1; piece_bytes < input.size(); ++piece_bytes)
    EXPECT_EQ(ParsedInPieces(kind, input, piece_bytes), whole) << piece_bytes << ": " << input;
  return whole;
}

std::string ParsedFields(std::string_view fields) {
  return ParsedMessages(Concat("GET / HTTP/1.1\r\n", fields, "\r\n"));
}

std::string ParsedChunks(std::string_view chunks) {
  const std::string out =
      ParsedMessages(Concat("PUT / HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n", chunks));
  return out.substr(out.find(']') + 1);
}

std::string ParsedResponses(std::string_view input) {
  return ParsedMessages(input, ParserKind::kResponses);
}

TEST(Http1ParserTest, RequestLines) {
  EXPECT_EQ(ParsedMessages("\r\nGET /a HTTP/1.1\r\n\r\n\r\nFROB  /ä  HTTP/1.0\n\n"),
            "[GET /a].[FROB /ä last].");
  for (const char* line :
       {"GET /", "GET HTTP/1.1", "GET  HTTP/1.1", " GET / HTTP/1.1", "GET / a HTTP/1.1",
        "GET /\ta HTTP/1.1", "GET / HTTP/1.1 ", "GET / http/1.1", "GET / HTTP/1.x",
        "GET / HTTP/1.10", "GET /\r HTTP/1.1"})
    EXPECT_EQ(ParsedMessages(Concat(line, "\r\n\r\n")), "malformed") << line;
}

TEST(Http1ParserTest, Fields) {
  EXPECT_EQ(ParsedFields("A:\t ä b \r\nA:\nB:c\r\n"), "[GET / a=ä b a= b=c].");
  EXPECT_EQ(ParsedFields("A: b\r\n \tc \r\n \r\nD:\r\n e\r\n"), "[GET / a=b c d=e].");
  EXPECT_EQ(ParsedFields("Connection: TE, Close\r\n"), "[GET / connection=TE, Close last].");
  for (const char* line :
       {" A: b", ": b", "A", "A : b", "A b: c", "Ä: b", "A: \x7f", "A: b\rc", "A: b\r"})
    EXPECT_EQ(ParsedFields(Concat(line, "\r\n")), "malformed") << line;
}

TEST(Http1ParserTest, RejectsAmbiguousFraming) {
  for (const char* lines :
       {"Content-Length: 0\r\nContent-Length: 0", "Content-Length: 0, 0", "Content-Length: 1\r\n 0",
        "Content-Length: +0", "Content-Length: 0x0",
        "Content-Length:", "Content-Length: 18446744073709551616",
        "Content-Length: 0\r\nTransfer-Encoding: chunked", "Transfer-Encoding: identity, chunked",
        "Transfer-Encoding:", "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked"})
    EXPECT_EQ(ParsedFields(Concat(lines, "\r\n")), "malformed") << lines;
  EXPECT_EQ(ParsedMessages("PUT / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n"), "malformed");
}

TEST(Http1ParserTest, Chunks) {
  EXPECT_EQ(
      ParsedChunks(
          "2;a=\"b c\"\r\n\r\n\r\n0A \r\n0123456789\r\n0\r\nA: b\r\n\r\nGET / HTTP/1.1\r\n\r\n"),
      "\r\n0123456789.[GET /].");
  for (const char* line :
       {"1\n", "1;a\n", "\r\n", " 1\r\n", "0x1\r\n", "-1\r\n", "1 1\r\n", "10000000000000000\r\n"})
    EXPECT_EQ(ParsedChunks(line), "malformed") << line;
  EXPECT_EQ(ParsedChunks("1\r\na\n"), "amalformed");
  EXPECT_EQ(ParsedChunks("1\r\nab\r\n"), "amalformed");
  EXPECT_EQ(ParsedChunks("0\r\n\n"), "malformed");
  EXPECT_EQ(ParsedChunks("0\r\nA: b\n\r\n"), "malformed");
  EXPECT_EQ(ParsedChunks("0\r\nGET / HTTP/1.1\r\n\r\n"), "malformed");
}

TEST(Http1ParserTest, EveryLineHasALimit) {
  const std::string text(400, 'a');
  EXPECT_EQ(ParsedMessages("GET /" + text), "too large");
  EXPECT_EQ(ParsedFields("A:" + std::string(400, ' ')), "too large");
  EXPECT_EQ(ParsedChunks("0\r\nA: " + text), "too large");
  std::string folds = "A: b\r\n";
  for (int i = 0; i < 400; ++i) folds += " \n";
  EXPECT_EQ(ParsedFields(folds), "too large");
  const std::string chunk = "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;";
  EXPECT_TRUE(ParsedInPieces(ParserKind::kRequests, chunk + std::string(5000, 'a'), 100)
                  .ends_with("malformed"));
  EXPECT_TRUE(ParsedInPieces(ParserKind::kRequests, chunk + text + "\r\na", 100).ends_with("]a"));
}

TEST(Http1ParserTest, Responses) {
  EXPECT_EQ(
      ParsedResponses("HTTP/1.1 200 O K\r\nContent-Length: 1\r\n\r\naHTTP/1.0 404\r\n\r\nb\r\n"),
      "[200 content-length=1]a.[404 last]b\r\n…");
  EXPECT_EQ(ParsedResponses("HTTP/1.1  200  OK\nA b: c\n d\nContent-Length : 1\nE: f\n\nab"),
            "[200 e=f]ab…");
  for (const char* line :
       {"HTTP/1.1", "HTTP/1.1 20", "HTTP/1.1 2000", "HTTP/1.1 099", "SSH-2.0-OpenSSH"})
    EXPECT_EQ(ParsedResponses(Concat(line, "\r\n\r\n")), "malformed") << line;
}

TEST(Http1ParserTest, AResponseKeepsOnlyTheFieldThatFramesIt) {
  const std::string length = "Content-Length: 1\r\n", chunked = "Transfer-Encoding: chunked\r\n";
  EXPECT_EQ(ParsedResponses(Concat("HTTP/1.1 200\r\n", length, length, "\r\na")),
            "[200 content-length=1]a.");
  EXPECT_EQ(ParsedResponses(
                Concat("HTTP/1.1 200\r\n", length, chunked, "\r\n2\r\nab\r\n0\r\nA: b\n\r\n")),
            "[200 transfer-encoding=chunked last]ab.");
  EXPECT_EQ(ParsedResponses(Concat("HTTP/1.0 200\r\n", chunked, length, "\r\na")),
            "[200 content-length=1 last]a.");
  for (const std::string& fields :
       {length + "Content-Length: 2\r\n", chunked + "Content-Length: x\r\n", chunked + chunked,
        std::string("Transfer-Encoding: gzip, chunked\r\n")})
    EXPECT_EQ(ParsedResponses(Concat("HTTP/1.1 200\r\n", fields, "\r\n")), "malformed") << fields;
}

TEST(Http1ParserTest, PiecesDoNotMatterForDamagedInput) {
  const std::string valid =
      "PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\nA: b\r\n c\r\n\r\n3;x\r\nabc\r\n0\r\nT: "
      "1\r\n\r\n"
      "PUT /b HTTP/1.1\r\nContent-Length: 2\r\n\r\nde";
  const std::string_view letters = "\r\n \t:;019af\x01";
  std::mt19937 random(1);
  for (int round = 0; round < base::Rounds(1000); ++round) {
    std::string input = valid;
    for (int edit = 0; edit < 2; ++edit)
      input.replace(random() % input.size(), random() % 3, random() % 3,
                    letters[random() % letters.size()]);
    const std::string whole = ParsedInPieces(ParserKind::kRequests, input, input.size());
    for (const size_t piece_bytes : {1, 2, 7})
      ASSERT_EQ(ParsedInPieces(ParserKind::kRequests, input, piece_bytes), whole) << input;
  }
}

}  // namespace
}  // namespace pintle::net
