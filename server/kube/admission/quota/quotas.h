// Quotas: what a namespace may use, and does.
//
// status.used of a quota is a part of every transaction that changes what is used: creates,
// deletes, pods that have ended, claims and services that change. It is read in the plan, written
// with the object and guarded, so that two creates cannot spend the same rest. quota_count.h counts
// a new or changed quota, and releases what depends on time or on other objects. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "server/kube/admission/plan_context.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

// `old` becomes `next`; null: there is none before, or afterwards. Refuses what exceeds a quota.
// If it fails with `uncounted` set, that quota must be counted first.
Result<Done> ChargeQuotas(const PlanContext& context, const StoreView& view, const Json* old,
                          const Json* next, StoreTxn& txn, std::string& uncounted);

const Resource& QuotaResource();
// Whether the status is for the present spec.
bool HasCount(const Json& quota);
// This key asks for a count of the quota (quota_count.h). Its value says which writers wait for it.
inline constexpr std::string_view kRecountPrefix = "/registry/pintle/quota-recounts";
std::string RecountKey(std::string_view name_space, std::string_view name);
inline constexpr char kAllWait[] = "true", kRefusedWait[] = "due";
// Empty: there is no such key.
Result<std::string> ReadRecount(const StoreView& view, const std::string& key);

// Whether there is a quota at all: then writes take turns, as all of them write it.
bool HasQuotas(const StoreView& view, std::string_view name_space);

}  // namespace pintle::server::kube
