#include "server/archive/bucket/s3_xml.h"

#include <expat.h>

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"

namespace pintle::server::archive {

XmlTexts ParseXml(std::string_view xml) {
  constexpr size_t kMaxXmlBytes = size_t{16} << 20;
  constexpr size_t kMaxPathBytes = 200;
  struct State {
    XML_Parser parser;
    std::string path{};
    std::string text{};
    XmlTexts texts{};
  };
  // S3 sends spaces to keep a connection alive.
  xml.remove_prefix(std::min(xml.size(), xml.find_first_not_of(" \t\r\n\xEF\xBB\xBF")));
  if (!xml.starts_with('<') || xml.size() > kMaxXmlBytes) return {};
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(
      XML_ParserCreate(nullptr), XML_ParserFree);
  if (parser == nullptr) return {};
  State state{parser.get()};
  XML_SetUserData(parser.get(), &state);
  XML_SetElementHandler(
      parser.get(),
      [](void* data, const char* name, const char**) {
        State& own = *static_cast<State*>(data);
        absl::StrAppend(&own.path, "/", name);
        own.text.clear();
        if (own.path.size() > kMaxPathBytes) XML_StopParser(own.parser, XML_FALSE);
      },
      [](void* data, const char*) {
        State& own = *static_cast<State*>(data);
        own.texts.emplace_back(own.path, std::exchange(own.text, {}));
        own.path.resize(own.path.rfind('/'));
      });
  XML_SetCharacterDataHandler(parser.get(), [](void* data, const char* text, int size) {
    static_cast<State*>(data)->text.append(text, static_cast<size_t>(size));
  });
  if (XML_Parse(parser.get(), xml.data(), static_cast<int>(xml.size()), XML_TRUE) != XML_STATUS_OK)
    return {};
  return std::move(state.texts);
}

std::string XmlTextAt(const XmlTexts& texts, std::string_view path) {
  const auto found = std::ranges::find(texts, path, &XmlTexts::value_type::first);
  return found == texts.end() ? "" : found->second;
}

}  // namespace pintle::server::archive
