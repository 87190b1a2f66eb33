// Makes the names of the object model (object/model) visible in the API server, nearly every
// function of which uses them.
#pragma once

#include "object/model/document/json.h"

namespace pintle::server::kube {

using namespace model;
using model::Json;  // This hides the client library's type of the same name.

}  // namespace pintle::server::kube
