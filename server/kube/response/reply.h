// Reply: one answer of the façade on its way out: headers that every answer has, Status errors,
// warnings, pretty printing. Belongs to its exchange's thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/http.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube {

struct Reply {
  std::shared_ptr<net::HttpExchange> exchange;
  bool pretty = false;
  Encoding encoding = Encoding::kJson;
  std::vector<std::string> warnings;  // Warning: 299 - "…"

  void Send(int status, const Json& body) const;
  // The same, from the text of compact JSON.
  void SendText(int status, std::string json) const;
  // The same, from a protobuf envelope if that is the encoding, and else from compact JSON.
  void SendEncoded(int status, std::string object) const;
  void SendBytes(int status, std::string_view content_type, std::string body) const;
  void SendError(const StatusError& error) const;
  net::Headers MakeHeaders(std::string_view content_type) const;

 private:
  struct Body {
    std::string_view content_type;
    std::string bytes;
  };
  Body Encode(std::string json) const;
};

}  // namespace pintle::server::kube
