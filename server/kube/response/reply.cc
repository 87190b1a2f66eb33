#include "server/kube/response/reply.h"

#include "object/model/codec/protobuf_objects.h"
#include "object/model/codec/yaml_writer.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_scan.h"
#include "object/text.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

net::Headers Reply::MakeHeaders(std::string_view content_type) const {
  net::Headers headers;
  headers.Add("content-type", std::string(content_type));
  headers.Add("cache-control", "no-cache, private");
  // Upstream's limits: clients and proxies reject long headers.
  constexpr size_t kMaxWarningsBytes = 4096, kShortWarningBytes = 256;
  size_t total = 0, sent = 0;
  for (const std::string& warning : warnings) total += warning.size();
  for (std::string_view warning : warnings) {
    if (sent >= kMaxWarningsBytes) break;
    if (total > kMaxWarningsBytes && warning.size() > kShortWarningBytes) {
      size_t end = kShortWarningBytes;
      while (end > 0 && (warning[end] & 0xc0) == 0x80) --end;
      warning = warning.substr(0, end);
    }
    sent += warning.size();
    headers.Add("warning", StrCat("299 - ", Quoted(warning)));
  }
  return headers;
}

void Reply::SendBytes(int status, std::string_view content_type, std::string body) const {
  exchange->Respond(status, MakeHeaders(content_type), std::move(body));
}

Reply::Body Reply::Encode(std::string json) const {
  if (encoding == Encoding::kYaml) {
    const Json document = ParseJsonText(json);
    // JSON is YAML, too: an object that was stored too deeply nested is sent as it is.
    return {kYamlType, document.is_discarded() ? std::move(json) : WriteYaml(document)};
  }
  if (encoding == Encoding::kProtobuf) {
    absl::StatusOr<std::string> encoded = EncodeProtobuf(BuiltInSchema(), json);
    if (encoded.ok()) return {kProtobufType, *std::move(encoded)};
  }
  if (!pretty) return {kJsonType, std::move(json)};
  std::string text;
  AppendPrettyJson(json, 0, text);
  text.shrink_to_fit();  // only its size is charged while it waits for the client
  return {kJsonType, std::move(text)};
}

void Reply::Send(int status, const Json& body) const { SendText(status, Dump(body)); }

void Reply::SendText(int status, std::string json) const {
  Body encoded = Encode(std::move(json));
  SendBytes(status, encoded.content_type, std::move(encoded.bytes));
}

void Reply::SendEncoded(int status, std::string object) const {
  if (encoding != Encoding::kProtobuf) return SendText(status, std::move(object));
  SendBytes(status, kProtobufType, std::move(object));
}

void Reply::SendError(const StatusError& error) const {
  Body encoded = Encode(Dump(error.ToJson()));
  net::Headers headers = MakeHeaders(encoded.content_type);
  if (error.retry_after_seconds > 0) headers.Add("retry-after", StrCat(error.retry_after_seconds));
  exchange->Respond(error.code, std::move(headers), std::move(encoded.bytes));
}

}  // namespace pintle::server::kube
