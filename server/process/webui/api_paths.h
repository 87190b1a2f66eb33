// The paths of the Kubernetes API that the web UI reads. Only the canonical spelling of a path is
// recognized, so that the API server cannot take it to mean something else. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace pintle::server::webui {

// A list or an object of a resource that the web UI shows, or a pod's log.
bool IsShownByPage(std::string_view path);

// A watch, or a log that is followed. The web UI asks for neither.
bool AsksForStream(std::string_view query);

// Of the keys behind such a list: "/registry/pods/", or "/registry/pods/default/".
std::optional<std::string> KeyPrefixOfCollection(std::string_view path);

}  // namespace pintle::server::webui
