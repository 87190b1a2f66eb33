// What a command puts around an archive's bucket. Any thread.
#pragma once

#include <memory>

#include "server/archive/bucket/bucket.h"

namespace pintle::server::cli {

// Downloads each file once. The copies lie in scratch space as they came, so encrypted ones stay
// encrypted. They take at most a quarter of the free space; further files are not kept.
std::unique_ptr<archive::Bucket> WithCopies(std::unique_ptr<archive::Bucket> bucket);

// Reports long reads on the standard error. Get fails after a signal (Interrupted).
std::unique_ptr<archive::Bucket> WithProgress(std::unique_ptr<archive::Bucket> bucket);

}  // namespace pintle::server::cli
