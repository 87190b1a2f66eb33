#include "object/model/cel/lexer.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "object/model/cel/utf8.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

class Lexer {
 public:
  explicit Lexer(std::string_view text) : text_(text) {}

  // Nothing: the text at offset() is no token.
  std::optional<Token> Next() {
    SkipSpace();
    start_ = at_;
    if (at_ == text_.size()) return Finish(Token::Sort::kEnd);
    if (absl::ascii_isdigit(Peek()) || (Peek() == '.' && absl::ascii_isdigit(Peek(1))))
      return Number();
    SkipWhile([](char c) { return absl::ascii_isalnum(c) || c == '_'; });
    const std::string prefix = Lower(text_.substr(start_, at_ - start_));
    const bool is_prefix = prefix.empty() || prefix == "r" || prefix == "b" || prefix == "br";
    if (is_prefix && (Peek() == '"' || Peek() == '\''))
      return Quoted(prefix.starts_with('b'), prefix.ends_with('r'));
    if (!prefix.empty()) return Finish(Token::Sort::kWord);
    for (const std::string_view symbol : {"==", "!=", "<=", ">=", "&&", "||"}) {
      if (Take(symbol)) return Finish(Token::Sort::kSymbol);
    }
    if (!Contains("<>[]{}().,-!?:+*/%", text_.substr(at_++, 1))) return std::nullopt;
    return Finish(Token::Sort::kSymbol);
  }

  uint32_t offset() const { return static_cast<uint32_t>(start_); }
  std::string_view consumed() const { return text_.substr(start_, at_ - start_); }

 private:
  char Peek(size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }

  bool Take(std::string_view expected) {
    if (!text_.substr(at_).starts_with(expected)) return false;
    at_ += expected.size();
    return true;
  }

  template <typename Predicate>
  void SkipWhile(Predicate holds) {
    while (at_ < text_.size() && holds(text_[at_])) ++at_;
  }

  void SkipSpace() {
    for (;;) {
      SkipWhile([](char c) { return c != '\v' && absl::ascii_isspace(c); });
      if (!Take("//")) return;
      SkipWhile([](char c) { return c != '\n'; });
    }
  }

  Token Finish(Token::Sort sort, Value value = {}) const {
    return {sort, offset(), consumed(), std::move(value)};
  }

  // True if there was a fraction or an exponent.
  bool SkipFloatPart() {
    const size_t before = at_;
    if (Peek() == '.' && absl::ascii_isdigit(Peek(1))) {
      ++at_;
      SkipWhile(absl::ascii_isdigit);
    }
    const size_t sign = Peek(1) == '+' || Peek(1) == '-' ? 1 : 0;
    if (absl::ascii_tolower(Peek()) == 'e' && absl::ascii_isdigit(Peek(1 + sign))) {
      at_ += 1 + sign;
      SkipWhile(absl::ascii_isdigit);
    }
    return at_ != before;
  }

  std::optional<Token> Number() {
    const bool is_hex = absl::ascii_isxdigit(Peek(2)) && Take("0x");
    const size_t digits = at_;
    SkipWhile(is_hex ? absl::ascii_isxdigit : absl::ascii_isdigit);
    if (!is_hex && SkipFloatPart()) {
      const double real = std::strtod(std::string(consumed()).c_str(), nullptr);
      if (std::isinf(real)) return std::nullopt;
      return Finish(Token::Sort::kLiteral, Value::Double(real));
    }
    uint64_t number = 0;
    if (std::from_chars(&text_[digits], text_.data() + at_, number, is_hex ? 16 : 10).ec !=
        std::errc())
      return std::nullopt;
    const bool is_unsigned = Take("u") || Take("U");
    return Finish(is_unsigned ? Token::Sort::kLiteral : Token::Sort::kInteger, Value::Uint(number));
  }

  std::optional<Token> Quoted(bool is_bytes, bool is_raw) {
    std::string quote(3, Peek());
    if (!Take(quote)) quote = text_.substr(at_++, 1);
    std::string content;
    while (!Take(quote)) {
      const bool ends_line = Peek() == '\n' || Peek() == '\r';
      if (at_ == text_.size() || (ends_line && quote.size() == 1)) return std::nullopt;
      if (Take("\r\n") || Take("\r")) {
        content += '\n';
      } else if (is_raw || !Take("\\")) {
        content += text_[at_++];
      } else if (!Escape(is_bytes, content)) {
        return std::nullopt;
      }
    }
    return Finish(Token::Sort::kLiteral,
                  is_bytes ? Value::Bytes(std::move(content)) : Value::String(std::move(content)));
  }

  bool Escape(bool is_bytes, std::string& content) {
    constexpr std::string_view kNames = "abfnrtv\\'\"`?", kMeanings = "\a\b\f\n\r\t\v\\'\"`?";
    const char name = Peek();
    if (const size_t simple = kNames.find(name); simple != std::string_view::npos) {
      content += kMeanings[simple];
      ++at_;
      return true;
    }
    const bool is_octal = name >= '0' && name <= '3';
    const bool is_byte = is_octal || name == 'x' || name == 'X';
    if (!is_byte && (is_bytes || (name != 'u' && name != 'U'))) return false;
    if (!is_octal) ++at_;
    const size_t length = is_octal ? 3 : is_byte ? 2 : name == 'u' ? 4 : 8;
    const std::string_view digits = text_.substr(at_, length);
    at_ += digits.size();
    uint32_t code = 0;
    const char* end = digits.data() + digits.size();
    if (digits.size() != length ||
        std::from_chars(digits.data(), end, code, is_octal ? 8 : 16).ptr != end)
      return false;
    if (!is_bytes) return AppendCodePoint(code, content);
    content += static_cast<char>(code);
    return true;
  }

  const std::string_view text_;
  size_t start_ = 0, at_ = 0;
};

}  // namespace

std::optional<CompileError> Tokenize(std::string_view text, std::vector<Token>& tokens) {
  Lexer lexer(text);
  do {
    std::optional<Token> token = lexer.Next();
    if (!token)
      return CompileError{lexer.offset(), StrCat("Syntax error: token recognition error at: '",
                                                 lexer.consumed(), "'")};
    tokens.push_back(*std::move(token));
  } while (tokens.back().sort != Token::Sort::kEnd);
  return std::nullopt;
}

}  // namespace pintle::model::cel
