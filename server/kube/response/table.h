// Tables and partial objects: what kubectl prints and what metadata informers hold. Pure functions;
// any thread.
#pragma once

#include "absl/time/time.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube {

// {"kind":"PartialObjectMetadata",…} of one object.
Json PartialObject(const ResponseForm& form, const Json& object);

// One row: cells and, by includeObject, the object.
Json TableRow(const Resource& resource, const ResponseForm& form, const Json& object,
              absl::Time now);
Json ColumnDefinitions(const Resource& resource);
// A Table without rows. `with_columns` false: columnDefinitions is [], as in all but the first
// event of a watch.
Json EmptyTable(const Resource& resource, const ResponseForm& form, bool with_columns);

StatusError NotAList(const Resource& resource);  // the 406 for one object as kPartialList

// One object as the form has it (a Table of one row …). 406 for kPartialList.
Result<Json> RenderObject(const Resource& resource, const ResponseForm& form, Json object,
                          absl::Time now);
// The object of a watch event.
Json RenderEventObject(const Resource& resource, const ResponseForm& form, Json object,
                       bool first_event, absl::Time now);

}  // namespace pintle::server::kube
