// Users and controllers change a cluster at random. An undo must reverse its selection, and leave
// the rest. The models know what each user did, and share no logic with the planner.
#pragma once

#include <string>

namespace pintle::server::undo {

// Each plays one seed, and returns what went wrong with all that happened before, or nothing.

// Alice deletes and edits in every way, while Bob edits, deletes and creates single objects.
std::string PlayTwoUsers(int seed);
// Several commands change the fields of a few objects, while the clock jumps.
std::string PlayCommands(int seed);
// Plain keys, whose plan must not depend on how they are divided into parts.
std::string PlayKeys(int seed);

}  // namespace pintle::server::undo
