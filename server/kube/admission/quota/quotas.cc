#include "server/kube/admission/quota/quotas.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/quantity.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/quota/limited_resources.h"
#include "server/kube/admission/quota/quota_usage.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/needs.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/read_range.h"

namespace pintle::server::kube {
namespace {

struct Charge {
  const PlanContext& context;
  const Json* old;
  const Json* next;
  const QuotaEvaluator* evaluator = EvaluatorOf(*context.info.resource);
  Amounts before{}, after{};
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

Result<Done> CheckStated(const Charge& charge, const Json& quota, const Json& hard) {
  if (charge.evaluator == nullptr || charge.evaluator->unstated == nullptr ||
      (charge.old != nullptr && At(*charge.old, {"spec"}) == At(*charge.next, {"spec"})))
    return Done{};
  const std::string missing = charge.evaluator->unstated(hard, *charge.next);
  if (missing.empty()) return Done{};
  return RefusedByQuota(charge, StrCat("failed quota: ", Name(quota), ": must specify ", missing));
}

Result<Done> ChargeQuota(const Charge& charge, bool recounts, Json& quota) {
  Json& status = MakeObject(quota, "status");
  const Json& hard = At(status, {"hard"});
  if (!hard.is_object()) return Done{};  // not counted yet
  Amounts grown, used = ReadAmounts(At(status, {"used"}));
  const Amounts known = used;
  if (Counts(quota, charge, charge.next)) {
    KUBE_RETURN_IF_ERROR(CheckStated(charge, quota, hard));
    grown = charge.after;
  }
  if (Counts(quota, charge, charge.old)) {
    for (const auto& [name, amount] : charge.before) grown[name] -= amount;
  }
  for (const auto& [name, change] : grown) {
    const auto now = used.find(name);
    const bool is_left_to_count = recounts && change.is_negative() && !name.starts_with("count/");
    if (now == used.end() || is_left_to_count) continue;
    now->second += change;
    if (now->second.is_negative()) now->second = Quantity::Whole(0);
  }
  std::erase_if(
      grown, [](const auto& each) { return each.second.is_negative() || each.second.is_zero(); });
  // What a status reports is so, whether it fits or not.
  if (charge.next != nullptr && charge.context.info.scope() != UpdateScope::kStatus)
    KUBE_RETURN_IF_ERROR(CheckRoom(charge, Name(quota), grown, ReadAmounts(hard), known));
  status["used"] = WriteAmounts(used);
  return Done{};
}

// An update of a namespace's content guards the namespace as creates do: a quota that is new must
// not be missed (announce_rule.cc).
Result<Done> GuardRules(const PlanContext& context, const StoreView& view, StoreTxn& txn) {
  static const Resource* const namespaces = FindResource("", "v1", "namespaces");
  std::string key = StorageKey(*namespaces, {"", context.info.name_space});
  KUBE_ASSIGN_OR_RETURN(const StoredPair pair, ReadPair(view, key));
  txn.guards.push_back({std::move(key), pair.mod_revision});
  return Done{};
}

bool AwaitsCount(const UsageContext& usage, const Json& quota, bool is_refused) {
  if (!HasCount(quota)) return true;
  const Result<std::string> recount =
      ReadRecount(usage.view, RecountKey(usage.name_space, Name(quota)));
  return recount.ok() && (is_refused ? !recount->empty() : *recount == kAllWait);
}

// A quota that counts the object is written even if nothing in it changes: a count that runs at the
// same time depends on that (quota_count.h).
Result<Done> ChargeAll(Charge& charge, std::vector<Stored>& quotas, UsageContext& usage,
                       StoreTxn& txn, std::string& uncounted) {
  const Resource& resource = *charge.context.info.resource;
  const Json *old = charge.old, *next = charge.next;
  std::erase_if(quotas, [&](const Stored& each) {
    const bool is_itself =
        &resource == &QuotaResource() && old != nullptr && Name(*old) == Name(each.object);
    return is_itself || (!Counts(each.object, charge, old) && !Counts(each.object, charge, next));
  });
  for (const auto& [object, amounts] : {std::pair(old, &charge.before), {next, &charge.after}}) {
    if (object == nullptr || quotas.empty()) continue;
    KUBE_ASSIGN_OR_RETURN(*amounts, UsageOf(resource, *object, usage));
  }
  for (Stored& each : quotas) {
    const std::string name = Name(each.object);
    const bool recounts =
        old != nullptr && charge.evaluator != nullptr &&
        charge.evaluator->needs_recount != nullptr &&
        charge.evaluator->needs_recount(At(each.object, {"spec", "hard"}), *old, usage);
    Result<Done> charged = ChargeQuota(charge, recounts, each.object);
    if (charge.context.may_wait_for_quota && AwaitsCount(usage, each.object, !charged.ok())) {
      uncounted = name;
      return ServiceUnavailable(StrCat("status unknown for quota: ", name));
    }
    if (!charged.ok()) return charged;
    Result<Done> added = AddRewrite(QuotaResource(), each, each.object, txn);
    if (!added.ok() && next != nullptr) return added;  // deletion always works
    if (recounts)
      txn.puts.push_back({RecountKey(usage.name_space, name), kRefusedWait, kv::LeaseId()});
  }
  return Done{};
}

// Reads only the names in spec.hard. A value that is not plain JSON is left to the decoder.
bool MayLimit(std::string_view stored_quota, const Resource& resource) {
  static const JsonProjection hard_names = [] {
    JsonProjection projection;
    projection.Add("spec.hard.*");
    return projection;
  }();
  const std::optional<std::string> part = ProjectStored(QuotaResource(), stored_quota, hard_names);
  if (!part || Contains(*part, "\\")) return true;
  return std::ranges::any_of(Split(*part, '"'),
                             [&](std::string_view name) { return MayUse(resource, name); });
}

// The namespace's quotas that can matter to the write. Decoding the others would cost the most.
Result<std::vector<Stored>> ReadQuotasFor(const PlanContext& context, const StoreView& view) {
  const Resource& row = QuotaResource();
  // A quota covers a limited resource by its status or its scopes alone.
  const bool needs_all = !context.admission->config().limited_resources.empty();
  return ReadRange(
      view, row, CollectionRange(row, context.info.name_space),
      [&](std::string_view value) { return needs_all || MayLimit(value, *context.info.resource); });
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

Result<std::string> ReadRecount(const StoreView& view, const std::string& key) {
  KUBE_ASSIGN_OR_RETURN(const StoredPair pair, ReadPair(view, key));
  return std::string(pair.value);
}

Result<Done> ChargeQuotas(const PlanContext& context, const StoreView& view, const Json* old,
                          const Json* next, StoreTxn& txn, std::string& uncounted) {
  if (context.admission == nullptr || !context.admission->Has(AdmissionPlugin::kResourceQuota) ||
      !IsCounted(*context.info.resource))
    return Done{};
  Charge charge{context, old, next};
  UsageContext usage{view, context.info.name_space, context.now};
  if (old != nullptr && next != nullptr &&
      (charge.evaluator == nullptr || !charge.evaluator->changes(*old, *next, usage)))
    return Done{};
  if (old != nullptr) KUBE_RETURN_IF_ERROR(GuardRules(context, view, txn));
  const Resource& row = QuotaResource();
  const NeedsMark mark;
  Result<std::vector<Stored>> quotas = ReadQuotasFor(context, view);
  if (!quotas.ok()) {
    if (quotas.error().awaits_key) return std::move(quotas).error();
    mark.Waive();
    // A removal exceeds nothing, and unreadable quotas must be replaceable. The next count corrects
    // the usage in the readable ones.
    if (next == nullptr || (context.info.resource == &row && !context.info.name.empty()))
      return Done{};
    return UnreadableGuard(StrCat("a ResourceQuota in namespace ", context.info.name_space),
                           quotas.error().message);
  }
  if (next != nullptr)
    KUBE_RETURN_IF_ERROR(CheckLimitedResources(context, usage, *quotas, old, *next));
  return ChargeAll(charge, *quotas, usage, txn, uncounted);
}

bool HasQuotas(const StoreView& view, std::string_view name_space) {
  return view.Count(CollectionRange(QuotaResource(), name_space)).value_or(0) > 0;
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
