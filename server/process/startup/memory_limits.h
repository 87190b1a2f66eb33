// How a member divides its memory limit among its caches and its clients' buffers.
//
// The key index and Raft's log take what they need, outside these parts, so a store always opens.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "net/io/budget.h"

namespace pintle::server {

struct MemoryLimits {
  uint64_t total = 0;
  size_t value_cache = 0, watch_window = 0, derived_cache = 0, indexes = 0;
  size_t catch_up_log = 0;  // the most that a large store keeps of its log for a follower
  size_t etcd_uploads = 0;  // reserved for large requests; part of etcd_clients.requests
  size_t etcd_watches = 0;
  int connections = 0;             // on all ports
  size_t buffering_strangers = 0;  // unauthenticated connections that hold memory
  net::Account::Limits etcd_clients, api_clients;
};

// `max_connections`: by the file descriptors. `max_request_bytes`: etcd's flag.
MemoryLimits DivideMemory(uint64_t total, int max_connections, uint64_t max_request_bytes);

// The lowest limit of this process's cgroup and its ancestors, or the machine's memory. With cgroup
// v2, memory.high is a limit too: the kernel throttles a process above it.
uint64_t AvailableMemory(const std::string& root = "");

}  // namespace pintle::server
