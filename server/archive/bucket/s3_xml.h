// The XML of S3's listings and errors. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace pintle::server::archive {

// The text of each element with its path, as in "/Error/Code", in the order in which they end.
using XmlTexts = std::vector<std::pair<std::string, std::string>>;

// Empty: it is malformed or too large.
XmlTexts ParseXml(std::string_view xml);
// Of the first such element. Empty: there is none.
std::string XmlTextAt(const XmlTexts& texts, std::string_view path);
inline bool HasXmlRoot(const XmlTexts& texts, std::string_view path) {
  return !texts.empty() && texts.back().first == path;
}

}  // namespace pintle::server::archive
