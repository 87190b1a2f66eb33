// Pod templates that were stored before one of their fields had a default. Controllers compare
// templates, so a default that appears in one would replace its pods. Pure; any thread.
#pragma once

#include "object/model/document/json.h"

namespace pintle::model {

// Leaves spec.template as it was if the update only adds defaults to it.
void KeepStoredTemplate(Json& object, const Json& old);

// For a write to a Deployment's status. A new ReplicaSet has all defaults, so it never matches such
// a template, which the controller reports as a hash collision. The template then gets them, too.
void DefaultTemplateOnCollision(Json& deployment, const Json& old);

}  // namespace pintle::model
