// The web UI's files as embedded in the binary: assets/ and Chart.js. Immutable; any thread.
#pragma once

#include <span>
#include <string_view>

namespace pintle::server::webui {

struct PageFile {
  std::string_view path;  // "/page/page.css"
  std::string_view kind;  // "css"
  std::string_view text;
};

std::span<const PageFile> PageFiles();  // the first is the page itself

}  // namespace pintle::server::webui
