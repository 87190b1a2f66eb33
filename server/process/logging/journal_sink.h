// Lines for systemd's journal (--log-outputs=systemd/journal), each with its priority, by the
// journal's own protocol: one datagram a line.
//
// Thread: any (the sink has a lock). A line that the journal does not take, for its length or while
// it restarts, goes to stderr, as with etcd. Source: systemd.io/JOURNAL_NATIVE_PROTOCOL.
#pragma once

#include <spdlog/sinks/sink.h>

#include <string>

#include "absl/status/statusor.h"

namespace pintle::server {

inline constexpr char kJournalSocket[] = "/run/systemd/journal/socket";

// INVALID_ARGUMENT: nobody listens there.
absl::StatusOr<spdlog::sink_ptr> MakeJournalSink(const std::string& socket = kJournalSocket);

}  // namespace pintle::server
