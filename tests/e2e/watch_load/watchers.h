// The watch streams of the load.
#pragma once

#include <memory>

#include "tests/e2e/watch_load/run.h"

namespace pintle::tests {

// Watches all keys and feeds Run::history. Prints each change of a ConfigMap as a line of JSON.
std::unique_ptr<StreamClient> ReferenceWatcher(Run& run);
// Creates, cancels and resumes equal and overlapping watches, and checks every response.
std::unique_ptr<StreamClient> ChurningWatcher(Run& run);
// The same checks for equal watches of kLargeKey that stay, behind a proxy that pauses.
std::unique_ptr<StreamClient> PausingWatcher(Run& run);
// Watches that never start. They make each publish slow enough for other threads to run into it.
std::unique_ptr<StreamClient> BallastWatcher(Run& run);

}  // namespace pintle::tests
