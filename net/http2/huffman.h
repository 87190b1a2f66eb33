// HPACK's Huffman code (RFC 7541 §5.2, Appendix B). Private to net/.
#pragma once

#include <string>
#include <string_view>

namespace pintle::net {

// `text` then points into `buffer`, which only grows. False: the code or its padding is invalid.
bool DecodeHuffman(std::string_view coded, std::string& buffer, std::string_view& text);

}  // namespace pintle::net
