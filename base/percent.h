// Percent-encoding (RFC 3986, section 2.1). Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::base {

// The reserved characters that Go's net/url leaves as they are in a path.
inline constexpr std::string_view kKeptInPaths = "$&+,/:;=@";

// Percent-decoding for paths (plus_is_space=false) and query values (true). False: malformed
// escape.
bool PercentDecode(std::string_view in, bool plus_is_space, std::string& out);
// Escapes all but the unreserved characters and `also_kept`.
std::string PercentEncode(std::string_view in, std::string_view also_kept = {});

}  // namespace pintle::base
