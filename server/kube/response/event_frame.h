// EventFrame: one event of a watch as the client's stream has it.
// Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "server/kube/request/media.h"

namespace pintle::server::kube {

// JSON: {"type":…,"object":…} and a line feed. Protobuf: the length in four bytes, the highest
// first, and a WatchEvent with the object in its envelope; empty when it has no such form.
// `object`: compact JSON with kind and apiVersion.
std::string EventFrame(Encoding encoding, std::string_view type, std::string object);
// The second of them, up to the object's message. That follows, and then kProtobufEnvelopeEnd.
// `head`: ProtobufEnvelopeHead.
void AppendProtobufEventStart(std::string_view type, std::string_view head, size_t message_bytes,
                              std::string& out);

}  // namespace pintle::server::kube
