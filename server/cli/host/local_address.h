// This machine's addresses. These send nothing, but most may look up a name, so they block.
#pragma once

#include <string>

namespace pintle::server::cli {

// A loopback or wildcard address, which leads to whichever machine dials it. No name is looked up.
bool IsMachineLocal(const std::string& host);
bool IsLocalAddress(const std::string& host);
// The one from which it reaches `host`. Empty: there is no route.
std::string AddressToward(const std::string& host);

}  // namespace pintle::server::cli
