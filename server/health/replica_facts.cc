#include "server/health/replica_facts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "kv/mvcc/alarm_set.h"

namespace pintle::server::health {

constexpr int kMaxNamedBudgets = 32;

MemberFacts ReplicaFacts(const replica::Member& member, Details details) {
  details.timeline_status = member.timelines().timeline_status();
  if (const std::optional<replica::Fork> fork = member.timelines().open_fork()) {
    details.fork = Warning(kinds::kTimelinesMet, fork->Text(), fork->Advice());
    if (!fork->is_apart()) details.stopped_member = fork->other.member.id;
  }
  details.downgrade_target = member.downgrade_target();
  details.restored = member.restore_origin();
  details.feature_level = member.feature_level();
  details.supported_level = member.supported_level();
  details.upgrade_wait = member.upgrade_wait();
  details.space = member.space_report();
  std::erase_if(details.space.budgets, [left = kMaxNamedBudgets](const auto& budget) mutable {
    const auto& [used, limit] = budget.second;
    return used < replica::PercentOf(limit, replica::kNearlyFullPercent) || left-- <= 0;
  });
  details.progress = member.write_progress();
  const auto peers = member.peer_stats();
  details.links = peers.link_errors;
  details.clones = peers.clones;
  for (auto& [peer, error] : details.links)  // a peer's words, on their way to a terminal
    std::ranges::replace_if(
        error, [](unsigned char c) { return !absl::ascii_isprint(c); }, '?');
  details.is_repairing = !member.store_usable();
  const replica::DamageReport damage = member.counters().damage.Get();
  details.damage = {.unreadable_records = damage.unreadable_records,
                    .has_unknown_keys = damage.unknown_through > 0,
                    .is_corrupt = !damage.corruption.empty(),
                    .apply_waits = member.counters().apply_waits_for_repair};
  const replica::MemberStatus status = member.status();
  MemberFacts facts{.applied = status.applied_index,
                    .used_bytes = static_cast<uint64_t>(std::max<int64_t>(status.db_size_bytes, 0)),
                    .has_leader = status.leader_id != 0,
                    .is_leader = status.is_leader,
                    .disk_full = member.disk_is_full(),
                    .details = std::move(details)};
  const std::shared_ptr<const kv::ReadView> view = member.view();
  facts.details->auth_revision = view->auth().revision();
  for (const kv::Alarm& alarm : view->Alarms())
    facts.alarms.try_emplace(std::string(kv::NameOf(alarm.type)), alarm.member_id);
  return facts;
}

}  // namespace pintle::server::health
