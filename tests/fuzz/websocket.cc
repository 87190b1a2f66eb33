// Whatever a client may send after a WebSocket handshake. The first byte is the size of the reads.
// The events must not depend on that size, and the reader must keep to its limit.
#include "net/http/websocket.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"

namespace pintle::net {
namespace {

using Event = WebSocketReader::Event;
// With the payload, or the close code of a broken stream.
using Events = std::vector<std::pair<Event, std::string>>;

constexpr size_t kMaxMessageBytes = 300;
constexpr size_t kMaxControlBytes = 125;

Events ReadInPieces(std::string_view bytes, size_t piece_bytes) {
  WebSocketReader reader(kMaxMessageBytes);
  Events events;
  for (size_t at = 0; at < bytes.size(); at += piece_bytes) {
    for (std::string_view piece = bytes.substr(at, piece_bytes); !piece.empty();) {
      const Event event = reader.Next(piece);
      PINTLE_CHECK(reader.buffered_bytes() <= kMaxMessageBytes, "it buffers too much");
      if (event == Event::kNothing) {
        PINTLE_CHECK(piece.empty(), "it asks for more bytes while it has some");
      } else if (event == Event::kBroken) {
        PINTLE_CHECK(reader.Next(piece) == Event::kBroken, "it reads on after an error");
        events.emplace_back(event, std::to_string(reader.close_code()));
        return events;
      } else {
        const size_t limit = event == Event::kMessage ? kMaxMessageBytes : kMaxControlBytes;
        PINTLE_CHECK(reader.payload().size() <= limit, "a payload exceeds its limit");
        events.emplace_back(event, std::move(reader.payload()));
      }
    }
  }
  return events;
}

// Our own frame, as a client would send it. A mask of zeros leaves the payload as it is.
void CheckRoundTrip(std::string_view payload) {
  std::string frame = WebSocketFrame(WebSocketOpcode::kBinary, payload);
  frame[1] = static_cast<char>(frame[1] | 0x80);
  frame.insert(frame.size() - payload.size(), 4, '\0');
  const Events expected = {
      payload.size() <= kMaxMessageBytes
          ? std::pair(Event::kMessage, std::string(payload))
          : std::pair(Event::kBroken, std::to_string(kWebSocketMessageTooBig))};
  PINTLE_CHECK(ReadInPieces(frame, frame.size()) == expected, "a frame reads back differently");
}

}  // namespace
}  // namespace pintle::net

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  PINTLE_CHECK(pintle::net::ReadInPieces(bytes, size_t{data[0]} + 1) ==
                   pintle::net::ReadInPieces(bytes, size),
               "the events depend on the size of the reads");
  pintle::net::CheckRoundTrip(bytes);
  return 0;
}
