// What PlainYamlScalar would take for something else is quoted; texts of several lines are blocks.
#include "object/model/codec/yaml_writer.h"

#include <algorithm>
#include <string>

#include "object/model/document/json_write.h"
#include "object/text.h"
#include "object/yaml_text.h"

namespace pintle::model {
namespace {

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
      out_ += YamlText(name);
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
                       text[0] != '\t' && !NeedsYamlEscape(text);
    if (!block) {
      out_ += YamlText(text);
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
