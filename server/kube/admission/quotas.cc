#include "server/kube/admission/quotas.h"

#include <string>
#include <utility>
#include <vector>

#include "object/quantity.h"
#include "object/text.h"
#include "server/kube/admission/limited_resources.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/quota_usage.h"
#include "server/kube/admission/steps.h"
#include "server/kube/document/path.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/read_range.h"

namespace pintle::server::kube {
namespace {

struct Charge {
  const PlanContext& context;
  const Json* old;
  const Json* next;

  bool is_pod() const {
    return context.info.resource->group.empty() && context.info.resource->plural == "pods";
  }
};

// Whether the quota is for such an object at all.
bool Counts(const Json& quota, const Charge& charge, const Json* object) {
  if (object == nullptr) return false;
  const Resource& resource = *charge.context.info.resource;
  for (const auto& [name, amount] : At(quota, {"spec", "hard"}).items()) {
    if (MayUse(resource, name)) return InScope(quota, resource, *object);
  }
  return false;
}

Amounts UsageIn(const Json& quota, const Charge& charge, const Json* object) {
  if (!Counts(quota, charge, object)) return {};
  Amounts usage = UsageOf(*charge.context.info.resource, *object);
  const Json& hard = At(quota, {"spec", "hard"});
  std::erase_if(usage, [&](const auto& each) { return !hard.contains(each.first); });
  return usage;
}

StatusError RefusedByQuota(const Charge& charge, std::string_view why) {
  return Forbidden(*charge.context.info.resource, Name(*charge.next), why);
}

// What grows must fit. `hard` and `used` are the quota's.
Result<Done> CheckRoom(const Charge& charge, const std::string& quota, const Amounts& grown,
                       const Amounts& hard, const Amounts& used) {
  Amounts exceeding, known, limited;
  for (const auto& [name, more] : grown) {
    const auto most = hard.find(name);
    const auto now = used.find(name);
    if (most == hard.end() || now == used.end()) continue;
    Quantity then = now->second;
    then += more;
    if (!(most->second < then)) continue;
    exceeding.emplace(name, more);
    known.emplace(*now);
    limited.emplace(*most);
  }
  if (exceeding.empty()) return Done{};
  return RefusedByQuota(
      charge, StrCat("exceeded quota: ", quota, ", requested: ", FormatAmounts(exceeding),
                     ", used: ", FormatAmounts(known), ", limited: ", FormatAmounts(limited)));
}

// Upstream wants to know of new pods alone what they ask for.
Result<Done> CheckStated(const Charge& charge, const Json& quota, const Json& hard) {
  if (charge.old != nullptr || !charge.is_pod()) return Done{};
  const std::string missing = UnstatedAmounts(hard, *charge.next);
  if (missing.empty()) return Done{};
  return RefusedByQuota(charge, StrCat("failed quota: ", Name(quota), ": must specify ", missing));
}

// True when the quota counts the object; then it must be written again, even if nothing in it
// changes: who counts anew at the same time depends on that (quota_count.h).
Result<bool> ChargeQuota(const Charge& charge, Json& quota) {
  const bool counts = Counts(quota, charge, charge.next);
  if (!counts && !Counts(quota, charge, charge.old)) return false;
  Json& status = MakeObject(quota, "status");
  const Json& hard = At(status, {"hard"});
  if (!hard.is_object()) return true;  // not counted yet
  if (counts) KUBE_RETURN_IF_ERROR(CheckStated(charge, quota, hard));
  const Amounts before = UsageIn(quota, charge, charge.old);
  const Amounts after = UsageIn(quota, charge, charge.next);
  Amounts grown, used = ReadAmounts(At(status, {"used"}));
  const Amounts known = used;
  AddAmounts(grown, after);
  for (const auto& [name, amount] : before) grown[name] -= amount;
  for (const auto& [name, change] : grown) {
    const auto now = used.find(name);
    if (now == used.end()) continue;
    now->second += change;
    if (now->second.is_negative()) now->second = Quantity::Whole(0);
  }
  std::erase_if(
      grown, [](const auto& each) { return each.second.is_negative() || each.second.is_zero(); });
  // What a kubelet reports is so, whether it fits or not.
  const bool is_report = charge.is_pod() && charge.context.info.scope() == UpdateScope::kStatus;
  if (charge.next != nullptr && !is_report)
    KUBE_RETURN_IF_ERROR(CheckRoom(charge, Name(quota), grown, ReadAmounts(hard), known));
  status["used"] = WriteAmounts(used);
  return true;
}

// An update of a namespace's content guards the namespace as creates do: a quota that is new must
// not be missed (announce_rule.cc).
Result<Done> GuardRules(const PlanContext& context, const StoreView& view, StoreTxn& txn) {
  static const Resource* const namespaces = FindResource("", "v1", "namespaces");
  std::string key = StorageKey(*namespaces, {"", context.info.name_space});
  KUBE_ASSIGN_OR_RETURN(const kv::EncodedKeyValue found, ReadPair(view, key));
  kv::KeyValueView pair;
  if (found != nullptr && !kv::ParseKeyValue(*found, pair))
    return InternalError("unreadable key-value pair in the store");
  txn.guards.push_back({std::move(key), pair.mod_revision});
  return Done{};
}

bool AwaitsCount(const StoreView& view, const Charge& charge, const Json& quota) {
  if (!Counts(quota, charge, charge.next) && !Counts(quota, charge, charge.old)) return false;
  if (!HasCount(quota)) return true;
  const Result<kv::EncodedKeyValue> recount =
      ReadPair(view, RecountKey(charge.context.info.name_space, Name(quota)));
  return recount.ok() && *recount != nullptr;
}

}  // namespace

const Resource& QuotaResource() {
  static const Resource* const resource = FindResource("", "v1", "resourcequotas");
  return *resource;
}

bool HasCount(const Json& quota) {
  const Json& wanted = At(quota, {"spec", "hard"});
  const Json& counted = At(quota, {"status", "hard"});
  return wanted == counted || (wanted.empty() && counted.empty());
}

std::string RecountKey(std::string_view name_space, std::string_view name) {
  return StrCat(kRecountPrefix, "/", name_space, "/", name);
}

Result<Done> ChargeQuotas(const PlanContext& context, const StoreView& view, const Json* old,
                          const Json* next, StoreTxn& txn, std::string& uncounted) {
  if (context.admission == nullptr || !context.admission->Has(AdmissionPlugin::kResourceQuota) ||
      !IsCounted(*context.info.resource))
    return Done{};
  if (old != nullptr && next != nullptr && !MayChangeUsage(*context.info.resource, *old, *next))
    return Done{};
  if (old != nullptr) KUBE_RETURN_IF_ERROR(GuardRules(context, view, txn));
  const Resource& row = QuotaResource();
  Result<std::vector<Stored>> quotas =
      ReadRange(view, row, CollectionRange(row, context.info.name_space));
  if (!quotas.ok()) {
    if (quotas.error().awaits_key) return std::move(quotas).error();
    // A removal exceeds nothing, and unreadable quotas must be replaceable. The next count corrects
    // the usage in the readable ones.
    if (next == nullptr || (context.info.resource == &row && !context.info.name.empty()))
      return Done{};
    return UnreadableGuard(StrCat("a ResourceQuota in namespace ", context.info.name_space),
                           quotas.error().message);
  }
  if (next != nullptr) KUBE_RETURN_IF_ERROR(CheckLimitedResources(context, *quotas, old, *next));
  const Charge charge{context, old, next};
  for (Stored& each : *quotas) {
    const std::string name = Name(each.object);
    if (context.info.resource == &row && old != nullptr && Name(*old) == name) continue;  // itself
    if (context.may_wait_for_quota && AwaitsCount(view, charge, each.object)) {
      uncounted = name;
      return ServiceUnavailable(StrCat("status unknown for quota: ", name));
    }
    KUBE_ASSIGN_OR_RETURN(const bool counts, ChargeQuota(charge, each.object));
    if (!counts) continue;
    Result<Done> added = AddRewrite(row, each, each.object, txn);
    if (!added.ok() && next != nullptr) return added;  // deletion always works
  }
  return Done{};
}

bool HasQuotas(const StoreView& view, std::string_view name_space) {
  kv::RangeRequest wanted;
  wanted.range = CollectionRange(QuotaResource(), name_space);
  wanted.count_only = true;
  const absl::StatusOr<kv::RangeResult> found = view.Range(wanted);
  return found.ok() && found->count > 0;
}

Result<Done> KeepQuotaStatus(AdmissionRequest& request, Json& quota) {
  if (request.is_create()) return Done{};
  const Json hard = At(quota, {"status", "hard"});
  quota["status"] = At(*request.old, {"status"});
  // Limits other than the spec's are stored, as upstream does, and make the quota be counted anew.
  if (!hard.empty() && hard != At(*request.old, {"spec", "hard"})) quota["status"]["hard"] = hard;
  return Done{};
}

}  // namespace pintle::server::kube
