// Builds the objects that controllers would create from a stored object's templates, and validates
// them. Admission is left out. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// A StatefulSet's template with its claims as volumes, and without the names that its controller
// replaces.
Json StatefulPodTemplate(const Json& set);

bool HasTemplates(const Resource& resource);

// "Pod: spec.x: Required value". None for an object that creates nothing more: one that is being
// deleted, a finished Job, or an old revision of a Deployment. `object` has been decoded.
std::vector<std::string> TemplateProblems(const Resource& resource, const Json& object);

}  // namespace pintle::model
