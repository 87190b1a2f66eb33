#include "server/page/overview.h"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "kv/mvcc/alarm_set.h"
#include "server/version.h"

namespace pintle::server::page {
namespace {

using Facts = nlohmann::ordered_json;
using Members = std::map<uint64_t, OtherMembers::Facts>;

constexpr size_t kMostPrefixesShown = 15;

// As the page reads them: none is ever null.
Facts Histogram(const auto& edges, const auto& counts) {
  return {{"edges", edges}, {"counts", counts}};
}

Facts MembersOf(const replica::LocalMember& member, const Members& others) {
  const replica::MemberStatus own = member.status();
  Facts all = Facts::array();
  for (const replica::ClusterMember& each : member.members()) {
    Facts& facts = all.emplace_back(Facts{{"id", admin::HexId(each.id)},
                                          {"name", each.name},
                                          {"urls", each.client_urls},
                                          {"learner", each.is_learner},
                                          {"joining", each.promotes_itself}});
    if (each.id == own.member_id) {
      const bool ahead = own.committed_index > own.applied_index;
      facts["answers"] = true;
      facts["behind"] = ahead ? own.committed_index - own.applied_index : 0;
      facts["dbSize"] = own.db_size_bytes;
      facts["version"] = ReportedVersion();
    } else if (const auto known = others.find(each.id); known != others.end()) {
      facts["answers"] = known->second.answers;
      facts["behind"] = known->second.behind;
      facts["dbSize"] = known->second.db_size_bytes;
      facts["version"] = known->second.version;
    }
  }
  return all;
}

Facts CallsOf(const net::GrpcRouter& methods) {
  Facts calls = Facts::array();
  for (const auto& [path, entry] : methods.unary()) {
    const net::GrpcMethodStats::Numbers numbers = entry.stats->Read();
    if (numbers.started == 0) continue;
    auto took = numbers.took_ok;
    uint64_t failed = 0;
    for (size_t i = 0; i < took.size(); ++i) {
      took[i] += numbers.took_failed[i];
      failed += numbers.took_failed[i];
    }
    Facts& facts = calls.emplace_back(Histogram(net::GrpcMethodStats::kEdges, took));
    facts["name"] = path.substr(path.rfind('/') + 1);
    facts["failed"] = failed;
  }
  return calls;
}

Facts StoreOf(const admin::MetricsSources& sources, const std::string& data_dir) {
  const auto view = sources.member.view();
  Facts store = {{"bytes", sources.member.status().db_size_bytes},
                 {"quota", sources.quota_bytes},
                 {"diskBytes", sources.store_disk_bytes()},
                 {"revision", view->revision()},
                 {"usable", sources.member.store_usable()}};
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(data_dir, error);
  if (!error) {
    store["diskFree"] = space.available;
    store["diskCapacity"] = space.capacity;
  }
  return store;
}

Facts AlarmsOf(const kv::ReadView& view) {
  Facts alarms = Facts::array();
  for (const kv::Alarm& alarm : view.Alarms()) {
    alarms.push_back({{"member", admin::HexId(alarm.member_id)}, {"type", kv::NameOf(alarm.type)}});
  }
  return alarms;
}

Facts PrefixesOf(const KeySizes::Sizes& sizes) {
  Facts all = Facts::array();
  for (size_t i = 0; i < std::min(sizes.size(), kMostPrefixesShown); ++i) {
    all.push_back({{"text", sizes[i].text}, {"keys", sizes[i].keys}, {"bytes", sizes[i].bytes}});
  }
  return all;
}

}  // namespace

std::string Overview::Json(Port port, const std::string& user) {
  const admin::MetricsSources& sources = options_.sources;
  const replica::MemberStatus status = sources.member.status();
  const watch::Hub::Stats watches = sources.member.hub().stats();
  const admin::LogFacts log = sources.log();
  const std::chrono::duration<double> now = std::chrono::steady_clock::now() - begun_;
  Facts facts = {{"seconds", now.count()},
                 {"member", admin::HexId(status.member_id)},
                 {"cluster", admin::HexId(status.cluster_id)},
                 {"leader", status.leader_id == 0 ? "" : admin::HexId(status.leader_id)},
                 {"leaderChanges", status.leader_changes},
                 {"members", MembersOf(sources.member, others_.Read())},
                 {"calls", CallsOf(sources.methods)},
                 {"api", Histogram(api_times_.edges(), api_times_.counts())},
                 {"syncs", Histogram(base::Edges<admin::kDiskBuckets>(0.001, 2), log.syncs.counts)},
                 {"store", StoreOf(sources, options_.data_dir)},
                 {"alarms", AlarmsOf(*sources.member.view())},
                 {"watches", {{"open", watches.watches}, {"slow", watches.behind}}}};
  if (const auto sizes = key_sizes_.Read(); sizes != nullptr)
    facts["prefixes"] = PrefixesOf(*sizes);
  if (!user.empty()) facts["user"] = user;
  if (port == Port::kEtcd && options_.api_port != 0) {
    facts["apiPort"] = options_.api_port;
    facts["apiSecure"] = options_.api_secure;
  }
  return facts.dump(-1, ' ', false, Facts::error_handler_t::replace);
}

}  // namespace pintle::server::page
