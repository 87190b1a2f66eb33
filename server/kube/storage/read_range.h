// ReadRange: several objects of a view at once, for plans that must know their neighbours.
// For ranges that are small by nature (the budgets of a namespace); lists go page by page
// (list.cc). Pure; any thread.
#pragma once

#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "server/kube/storage/store_view.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

// Sorted by key.
Result<std::vector<Stored>> ReadRange(const StoreView& view, const Resource& resource,
                                      kv::KeyRange range);
// Only those for whose stored value `is_wanted` is true. The others are not decoded.
Result<std::vector<Stored>> ReadRange(const StoreView& view, const Resource& resource,
                                      kv::KeyRange range,
                                      absl::FunctionRef<bool(std::string_view value)> is_wanted);

}  // namespace pintle::server::kube
