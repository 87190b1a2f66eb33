#include "server/kube/allocator/address_repair.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/log.h"
#include "object/model/document/path.h"
#include "server/kube/allocator/ip_records.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kRepairPageSize = 250;  // keys that are read in one go, and writes of one txn
constexpr int kMaxRepairRounds = 8;       // others may break a round's guards
constexpr absl::Duration kRepairInterval = absl::Minutes(1);
// kube-apiserver takes a port before it writes the Service.
constexpr absl::Duration kLeakedAfter = absl::Minutes(1);

int64_t CountOf(const StoreView& view, const Resource& resource) {
  return view.Count(CollectionRange(resource, "")).value_or(-1);
}

}  // namespace

class AddressRepair::Run : public std::enable_shared_from_this<Run> {
 public:
  Run(AddressRepair& repair, net::Executor& executor, Finished done)
      : repair_(repair), executor_(executor.Share()), done_(std::move(done)) {}

  void StartRound() {
    found_ = {};
    repair_.store_.Read(
        ResumeOn(*executor_, [self = shared_from_this()](absl::StatusOr<StoreView> view) {
          if (!view.ok()) return self->done_(FromMember(view.status(), false));
          self->view_ = *std::move(view);
          self->ReadPage(ServiceResource(), CollectionRange(ServiceResource(), ""));
        }));
  }

 private:
  struct Holder {
    IpAddress ip;
    ObjectKey service;
    int64_t mod_revision = 0;
  };
  struct Found {
    std::multimap<std::string, Holder> holders;  // by address
    std::set<int64_t> ports;
    std::map<std::string, IpRecord> records;
    bool is_complete = true;  // false: a Service is unreadable, so nothing may be released
  };

  void ReadPage(const Resource& resource, kv::KeyRange rest) {
    const Result<PairPage> page = ReadPairs(
        view_,
        {.range = rest, .limit = kRepairPageSize, .skip_count = true, .max_bytes = kMaxPageBytes});
    if (!page.ok()) return done_(page.error());
    const bool of_services = &resource == &ServiceResource();
    for (const StoredPair& pair : page->pairs) {
      of_services ? AddService(pair) : AddRecord(pair);
      rest.key = kv::KeyAfter(pair.key);
    }
    executor_->Post([self = shared_from_this(), &resource, rest, of_services, more = page->more] {
      if (more) return self->ReadPage(resource, rest);
      if (!of_services) return self->PlanAndWrite();
      self->ReadPage(IpAddressResource(), CollectionRange(IpAddressResource(), ""));
    });
  }

  void AddService(const kv::KeyValueView& pair) {
    const Json service = ParseStored(pair.value);
    if (!service.is_object()) found_.is_complete = false;
    const ObjectKey key{StringAt(service, {"metadata", "namespace"}), Name(service)};
    for (const IpAddress& ip : ClusterIpsOf(service))
      found_.holders.emplace(ip.ToString(), Holder{ip, key, pair.mod_revision});
    found_.ports.merge(HeldNodePorts(service));
  }

  void AddRecord(const kv::KeyValueView& pair) {
    found_.records.emplace(pair.key.substr(IpAddressResource().storage_prefix.size() + 1),
                           IpRecord::Of(pair, repair_.now_()));
  }

  StoreTxn& NextTxn() {
    if (txns_.empty() || std::ssize(txns_.back().guards) >= kRepairPageSize) txns_.emplace_back();
    return txns_.back();
  }

  bool IsOrphan(const std::string& ip, const IpRecord& record) const {
    const auto [first, last] = found_.holders.equal_range(ip);
    return found_.is_complete && record.is_settled && !record.service_key.empty() &&
           std::none_of(first, last, [&record](const auto& holder) {
             return StorageKey(ServiceResource(), holder.second.service) == record.service_key;
           });
  }

  void PlanRecords() {
    const std::string* previous = nullptr;
    for (const auto& [ip, holder] : found_.holders) {
      const std::string key = StorageKey(ServiceResource(), holder.service);
      if (const std::string* before = std::exchange(previous, &ip); before && *before == ip) {
        base::LogWarning("the cluster IP {} of {} belongs to another Service too", ip, key);
        continue;
      }
      const auto record = found_.records.find(ip);
      const bool exists = record != found_.records.end();
      if (exists && !IsOrphan(ip, record->second)) continue;
      StoreTxn& txn = NextTxn();
      txn.guards.push_back({key, holder.mod_revision});
      PutIpRecord(holder.ip, holder.service, exists ? record->second.mod_revision : 0,
                  repair_.now_(), txn);
    }
    for (const auto& [ip, record] : found_.records) {
      if (!found_.holders.contains(ip) && IsOrphan(ip, record))
        DeleteIpRecord(ip, record.mod_revision, NextTxn());
    }
  }

  // The bitmap goes once every Service has been read, and has its IPAddress.
  Result<Done> PlanLegacyBitmap() {
    KUBE_ASSIGN_OR_RETURN(const LegacyIpBitmap bitmap, LegacyIpBitmap::Load(view_));
    if (txns_.empty() && found_.is_complete) bitmap.AddRemovalTo(txns_.emplace_back());
    return Done{};
  }

  Result<Done> PlanNodePorts() {
    KUBE_ASSIGN_OR_RETURN(NodePorts ports, NodePorts::Load(view_, repair_.addresses_.node_ports));
    const absl::Time now = repair_.monotonic_now_();
    const base::MutexLock lock(repair_.mutex_);
    const std::map<int64_t, absl::Time> before = std::exchange(repair_.unused_since_, {});
    for (int64_t port = ports.covered().first; port <= ports.covered().last; ++port) {
      if (!found_.is_complete || !ports.IsTaken(port) || found_.ports.contains(port)) continue;
      const auto seen = before.find(port);
      const absl::Time since = repair_.unused_since_[port] =
          seen == before.end() ? now : seen->second;
      if (now - since > kLeakedAfter) ports.Mark(port, false);
    }
    for (const int64_t port : found_.ports) ports.Mark(port, true);
    ports.AddTo(txns_.emplace_back());
    return Done{};
  }

  void PlanAndWrite() {
    PlanRecords();
    Result<Done> planned = PlanLegacyBitmap();
    if (planned.ok()) planned = PlanNodePorts();
    if (!planned.ok()) return done_(std::move(planned));
    view_ = {};
    std::erase_if(txns_, [](const StoreTxn& txn) { return txn.empty(); });
    if (txns_.empty()) {
      repair_.repaired_ = true;
      return done_(Done{});
    }
    if (++rounds_ > kMaxRepairRounds)
      return done_(TooManyRequests("The Service addresses are being repaired."));
    WriteNext();
  }

  void WriteNext() {
    if (txns_.empty()) return StartRound();
    const StoreTxn txn = std::move(txns_.back());
    txns_.pop_back();
    repair_.store_.Commit(txn,
                          ResumeOn(*executor_, [self = shared_from_this()](const auto& outcome) {
                            if (!outcome.ok())
                              return self->done_(FromMember(outcome.status(), false));
                            self->WriteNext();
                          }));
  }

  AddressRepair& repair_;
  const std::shared_ptr<net::Executor> executor_;
  Finished done_;
  int rounds_ = 0;
  StoreView view_;
  Found found_;
  std::vector<StoreTxn> txns_;
};

void AddressRepair::Ensure(net::Executor& executor, Finished done) {
  if (repaired_) return done(Done{});
  std::make_shared<Run>(*this, executor, std::move(done))->StartRound();
}

void AddressRepair::RunIfDue(const RoundPtr& round) {
  const StoreView view = store_.view();
  const std::pair counts(CountOf(view, ServiceResource()), CountOf(view, IpAddressResource()));
  // A run decodes every Service, so with many of them it rests longer.
  const absl::Duration rest =
      counts == last_counts_ ? kRepairInterval : absl::Milliseconds(2) * counts.first;
  if (monotonic_now_() - last_run_ < rest) return;
  std::make_shared<Run>(*this, round->executor, [this, counts, round](const Result<Done>& outcome) {
    if (!outcome.ok()) return;
    last_run_ = monotonic_now_();
    last_counts_ = counts;
  })->StartRound();
}

}  // namespace pintle::server::kube
