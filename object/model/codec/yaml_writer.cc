// What PlainYamlScalar would take for something else is quoted; texts of several lines are blocks.
#include "object/model/codec/yaml_writer.h"

#include <algorithm>
#include <string>

#include "object/model/document/json_write.h"
#include "object/text.h"
#include "object/yaml_scalar.h"

namespace pintle::model {
namespace {

// Characters that JSON leaves as they are and YAML may not have, or takes for line breaks.
struct Escape {
  std::string_view bytes, written;
};
constexpr Escape kYamlEscapes[] = {{"\x7F", "\\x7F"},           {"\xC2\x85", "\\N"},
                                   {"\xE2\x80\xA8", "\\L"},     {"\xE2\x80\xA9", "\\P"},
                                   {"\xEF\xBB\xBF", "\\uFEFF"}, {"\xEF\xBF\xBE", "\\uFFFE"},
                                   {"\xEF\xBF\xBF", "\\uFFFF"}};

bool IsC1(std::string_view text, size_t at) {
  return text[at] == '\xC2' && at + 1 < text.size() && static_cast<uint8_t>(text[at + 1]) < 0xA0;
}

bool NeedsEscape(std::string_view text) {
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<uint8_t>(text[i]);
    if ((byte < 0x20 && byte != '\n' && byte != '\t') || IsC1(text, i)) return true;
  }
  return std::any_of(std::begin(kYamlEscapes), std::end(kYamlEscapes),
                     [&](const Escape& escape) { return Contains(text, escape.bytes); });
}

std::string QuotedYaml(const std::string& text) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  const std::string json = Dump(text);
  std::string out;
  for (size_t i = 0; i < json.size();) {
    const std::string_view rest = std::string_view(json).substr(i);
    const auto* escape = std::find_if(std::begin(kYamlEscapes), std::end(kYamlEscapes),
                                      [&](const Escape& e) { return rest.starts_with(e.bytes); });
    if (escape != std::end(kYamlEscapes)) {
      out += escape->written;
      i += escape->bytes.size();
    } else if (IsC1(json, i)) {
      const auto byte = static_cast<uint8_t>(json[i + 1]);
      out += {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
      i += 2;
    } else {
      out += json[i++];
    }
  }
  return out;
}

// Whether it stands for itself without quotes. Rather too few than too many.
bool IsPlainScalar(const std::string& text) {
  if (text.empty() || text.back() == ' ' || text.back() == ':' || text == "<<" ||
      text.starts_with(".."))
    return false;
  const auto is_letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  if (!is_letter(text[0]) && text[0] != '/' && text[0] != '_' && text[0] != '.' && text[0] != '$')
    return false;
  for (const char c : text) {
    if (static_cast<uint8_t>(c) < 0x20 || static_cast<uint8_t>(c) > 0x7E) return false;
  }
  if (Contains(text, ": ") || Contains(text, " #")) return false;
  if (text == "." || Lower(text) == ".nan" || Lower(text) == ".inf" || Lower(text) == "null")
    return false;
  // Dates are texts here and times elsewhere.
  const bool like_date = text.size() >= 8 && text[4] == '-' && text[0] >= '0' && text[0] <= '9';
  return !like_date && std::holds_alternative<std::string_view>(PlainYamlScalar(text));
}

class YamlWriter {
 public:
  std::string Take() { return std::move(out_); }

  // After "key:" or "-": what begins on the same line, and what on the next.
  void Value(const Json& value, int indent, bool in_list) {
    if (value.is_object() && !value.empty()) {
      if (in_list) {
        out_ += ' ';
      } else {
        out_ += '\n';
      }
      Members(value, indent, in_list);
    } else if (value.is_array() && !value.empty()) {
      out_ += in_list ? ' ' : '\n';
      Items(value, indent, in_list);
    } else {
      out_ += ' ';
      Scalar(value, indent);
      out_ += '\n';
    }
  }

  // `begun`: the first one stands on a line that is there.
  void Members(const Json& object, int indent, bool begun) {
    for (const auto& [name, value] : object.items()) {
      if (!begun) Indent(indent);
      begun = false;
      out_ += IsPlainScalar(name) ? name : QuotedYaml(name);
      out_ += ':';
      // Lists stand under their key, not further in.
      Value(value, value.is_array() ? indent : indent + 2, false);
    }
  }

  void Items(const Json& list, int indent, bool begun) {
    for (const Json& item : list) {
      if (!begun) Indent(indent);
      begun = false;
      out_ += '-';
      Value(item, indent + 2, true);
    }
  }

  void Scalar(const Json& value, int indent) {
    if (!value.is_string()) {
      out_ += Dump(value);
      return;
    }
    const std::string& text = value.get_ref<const std::string&>();
    const bool block = text.find('\n') != std::string::npos && text[0] != '\n' && text[0] != ' ' &&
                       text[0] != '\t' && !NeedsEscape(text);
    if (!block) {
      out_ += IsPlainScalar(text) ? text : QuotedYaml(text);
      return;
    }
    out_ += text.ends_with("\n\n") ? "|+" : text.ends_with('\n') ? "|" : "|-";
    std::string_view rest = text;
    if (rest.ends_with('\n')) rest.remove_suffix(1);
    for (const std::string_view line : Split(rest, '\n')) {
      out_ += '\n';
      if (line.empty()) continue;
      Indent(std::max(indent, 2));
      out_ += line;
    }
  }

 private:
  void Indent(int indent) { out_.append(static_cast<size_t>(indent), ' '); }

  std::string out_;
};

}  // namespace

std::string WriteYaml(const Json& value) {
  YamlWriter writer;
  if (value.is_object() && !value.empty()) {
    writer.Members(value, 0, false);
  } else if (value.is_array() && !value.empty()) {
    writer.Items(value, 0, false);
  } else {
    writer.Scalar(value, 0);
    return writer.Take() + "\n";
  }
  return writer.Take();
}

}  // namespace pintle::model
