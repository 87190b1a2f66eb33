// CEL counts and indexes strings in code points. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace pintle::model::cel {

size_t CountCodePoints(std::string_view text);
// The byte offset of that code point; the size of the text if it has no more.
size_t OffsetOfCodePoint(std::string_view text, size_t index);
// `sequence` holds the bytes of one code point.
uint32_t DecodeCodePoint(std::string_view sequence);
bool IsValidUtf8(std::string_view text);
// False for a surrogate or a number beyond Unicode.
bool AppendCodePoint(uint32_t code, std::string& out);

}  // namespace pintle::model::cel
