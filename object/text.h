// Small work on text, in terms of std::string_view: Debian's Abseil was built with a string_view of
// its own, so that its StrCat, StrSplit and SimpleAtoi do not take ours.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace pintle::inline object {

// One argument of StrCat, as text. It refers to the argument or holds its digits.
class TextPiece {
 public:
  explicit TextPiece(std::string_view text) : text_(text) {}
  template <std::signed_integral Number>
  explicit TextPiece(Number number) : text_(Format(static_cast<int64_t>(number))) {}
  template <std::unsigned_integral Number>
  explicit TextPiece(Number number) : text_(Format(static_cast<uint64_t>(number))) {}
  TextPiece(const TextPiece&) = delete;

  std::string_view text() const { return text_; }

 private:
  std::string_view Format(int64_t number);
  std::string_view Format(uint64_t number);

  char digits_[20];
  std::string_view text_;
};
// Out of line, because there are thousands of calls to compile.
void AppendPieces(std::string& out, std::initializer_list<std::string_view> pieces);
std::string JoinPieces(std::initializer_list<std::string_view> pieces);

// Texts and integers, one behind the other. No piece may refer to `out`.
template <typename... Pieces>
void StrAppend(std::string* out, const Pieces&... pieces) {
  AppendPieces(*out, {TextPiece(pieces).text()...});
}
template <typename... Pieces>
std::string StrCat(const Pieces&... pieces) {
  return JoinPieces({TextPiece(pieces).text()...});
}

// At every `separator`; the pieces point into `text`. "" gives one empty piece.
std::vector<std::string_view> Split(std::string_view text, char separator);
std::string Join(const std::vector<std::string>& pieces, std::string_view separator);
std::string_view Trim(std::string_view text);  // white space at both ends
std::string Lower(std::string_view text);
bool Contains(std::string_view text, std::string_view part);
std::string Quoted(std::string_view text);  // as Go's %q does

// Decimal, with an optional sign, and nothing else.
bool ParseInteger(std::string_view text, int64_t& number);
bool ParseNumber(std::string_view text, double& number);

}  // namespace pintle::inline object
