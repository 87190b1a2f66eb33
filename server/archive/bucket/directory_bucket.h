// A Bucket in a directory, which is created by the first Put. It fails while its file system is
// not mounted (mount_guard.h).
#pragma once

#include <memory>
#include <string>

#include "server/archive/bucket/bucket.h"

namespace pintle::server::archive {

// `data_dir`, which may be empty: on its file system, Put leaves a gigabyte free for the member.
std::unique_ptr<Bucket> MakeDirectoryBucket(std::string root, std::string data_dir);

}  // namespace pintle::server::archive
