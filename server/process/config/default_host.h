// DefaultHost: by which address others reach this machine. A member that listens on 0.0.0.0 and was
// told no URL of its own advertises this one, as etcd does.
//
// The IPv4 address of the interface that the default route goes through (Linux: /proc/net/route).
// Reads the machine's tables, asks nobody. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::server {

std::string DefaultHost();  // empty: there is none

// What a text of that file says: the interface of the default route with the lowest metric; empty:
// there is none.
std::string DefaultInterface(std::string_view routes);

}  // namespace pintle::server
