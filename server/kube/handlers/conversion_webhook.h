// Calls to the conversion webhooks of CRDs. Callbacks run on the exchange's thread.
#pragma once

#include <vector>

#include "absl/functional/any_invocable.h"
#include "kv/types.h"
#include "server/kube/apiextensions/conversions.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Gives each conversion its result or failure. Fails only with 429.
void CallConversionWebhook(const CallPtr& call, const ConversionBatch& batch,
                           absl::AnyInvocable<void(Result<Done>)> next);

// The served pairs (storage/served_objects.h) of a resource that has a conversion webhook. Those of
// other resources, and pairs that are null or hold no object, stay as they are.
using Pairs = std::vector<kv::EncodedKeyValue>;
void ConvertPairs(const CallPtr& call, Pairs pairs, absl::AnyInvocable<void(Result<Pairs>)> next);
// The same for the object that a GET names. Unless the request has a resourceVersion, this asks the
// webhook even if a result is cached, as kube-apiserver does. If the two differ, the webhook has
// been corrected, and all of its cached results are dropped.
void ConvertForGet(const CallPtr& call, kv::EncodedKeyValue pair,
                   absl::AnyInvocable<void(Result<Pairs>)> next);

}  // namespace pintle::server::kube
