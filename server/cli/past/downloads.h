// What a command puts around an archive's bucket. Any thread.
#pragma once

#include <memory>

#include "server/archive/bucket/bucket.h"

namespace pintle::server::cli {

// Reports long reads on the standard error. Get fails after a signal (Interrupted).
// `keeps_copies`: each file is downloaded once. The copies lie in scratch space as they came, so
// encrypted ones stay encrypted. They take at most a quarter of the free space; further files are
// not kept.
std::unique_ptr<archive::Bucket> ForDownloads(std::unique_ptr<archive::Bucket> bucket,
                                              bool keeps_copies);

}  // namespace pintle::server::cli
