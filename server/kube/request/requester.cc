#include "server/kube/request/requester.h"

#include <utility>

namespace pintle::server::kube {
namespace {

// Printable ASCII: whatever else a header may hold is no name.
std::string ProgramOf(std::string_view user_agent) {
  std::string program;
  for (const char c : user_agent.substr(0, user_agent.find('/'))) {
    if (c >= 0x20 && c < 0x7f && program.size() < kMaxFieldManager) program += c;
  }
  return program;
}

}  // namespace

Requester RequesterOf(UserPtr user, const net::HttpRequest& request,
                      std::string_view field_manager) {
  Requester requester;
  requester.user = std::move(user);
  requester.field_manager = field_manager;
  if (field_manager.empty()) requester.field_manager = ProgramOf(request.headers.Get("user-agent"));
  if (requester.field_manager.empty()) requester.field_manager = "unknown";
  return requester;
}

}  // namespace pintle::server::kube
