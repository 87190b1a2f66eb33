// Indexed lists and watches against a full scan of the history with whole documents, while another
// thread writes, compacts, installs snapshots and goes back to older ones. Every write goes
// straight to the store, as through the etcd port.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <map>
#include <random>
#include <thread>

#include "base/mutex.h"
#include "net/server.h"
#include "object/model/document/selectors.h"
#include "object/text.h"
#include "server/kube/selection/selected_page.h"
#include "server/kube/selection/selected_watch.h"
#include "server/kube/storage/encryption/encryption.h"
#include "server/kube/storage/stored_form.h"
#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::kube {
namespace {

using Rng = std::mt19937;
using Entries = std::vector<std::string>;

int Below(Rng& random, size_t bound) { return static_cast<int>(random() % bound); }

const Resource& ModelPods() { return *FindResource("", "v1", "pods"); }

struct Query {
  std::string labels, fields;
  kv::KeyRange range;

  static Query Random(Rng& random) {
    const char* const labels[] = {"",
                                  "",
                                  "app=a0",
                                  "app in (a1,a2)",
                                  "app!=a0",
                                  "tier",
                                  "!tier,app=a1",
                                  "tier=t1,app=a2",
                                  "rank>1",
                                  "app=none",
                                  "app notin (a1),tier=t0"};
    const char* const fields[] = {"",
                                  "spec.nodeName=n1",
                                  "spec.nodeName=",
                                  "status.phase!=Running",
                                  "spec.nodeName=n2,status.phase=Running",
                                  "metadata.name=p3",
                                  "metadata.namespace=s1"};
    Query query{labels[Below(random, std::size(labels))], fields[Below(random, std::size(fields))],
                CollectionRange(ModelPods(), Below(random, 3) == 0 ? "s0" : "")};
    if (query.labels.empty() && query.fields.empty())
      query.labels = StrCat("k", Below(random, 50), "=v");
    if (Below(random, 12) == 0) query.range = {"/registry/pods/s1/p3", ""};
    return query;
  }
  Selection Parse() const {
    return {*LabelSelector::Parse(labels), *FieldSelector::Parse(ModelPods().field_labels, fields)};
  }
};

class Doorbell {
 public:
  void Ring() {
    const base::MutexLock lock(mutex_);
    rung_ = true;
    condition_.SignalAll();
  }
  bool Wait(std::chrono::milliseconds patience) {
    const auto deadline = base::CondVar::Clock::now() + patience;
    const base::MutexLock lock(mutex_);
    while (!rung_) {
      if (!condition_.WaitUntil(mutex_, deadline)) break;
    }
    return std::exchange(rung_, false);
  }

 private:
  base::Mutex mutex_;
  base::CondVar condition_;
  bool rung_ ABSL_GUARDED_BY(mutex_) = false;
};

struct Scenario {
  uint32_t seed;
  bool encrypted = false;
  size_t max_bytes = SIZE_MAX;
  size_t max_feed_bytes = SIZE_MAX;
};

class IndexModelTest : public ::testing::TestWithParam<Scenario> {
 protected:
  static constexpr int kBatches = 400;

  struct Version {
    std::string key;
    int64_t revision;
    Json object;  // null: deleted
  };

  void SetUp() override {
    if (GetParam().encrypted) {
      encryption_ = std::make_shared<Encryption>(*EncryptionRules::Parse(
          "{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: "
          "[{resources: [pods], providers: [{aesgcm: {keys: [{name: k, secret: "
          "cGludGxlIHRlc3Qga2V5OiBub3QgZm9yIGFueSB1c2U=}]}}]}]}"));
    }
    store_ = std::make_unique<Store>(fake_, encryption_);
    indexes_ = std::make_unique<IndexSet>(store());
    indexes_->budget().max_bytes = GetParam().max_bytes;
    indexes_->budget().max_feed_bytes = GetParam().max_feed_bytes;
  }

  Store& store() { return *store_; }

  kv::PutRequest RandomPut(Rng& random, const std::string& space, const std::string& name) {
    Json labels = {{"app", StrCat("a", Below(random, 3))}, {StrCat("k", Below(random, 50)), "v"}};
    if (Below(random, 2) == 0) labels["tier"] = StrCat("t", Below(random, 2));
    if (Below(random, 2) == 0) labels["rank"] = StrCat(Below(random, 4));
    if (Below(random, 30) == 0) labels["large"] = std::string(ValuesReader::kMaxBytes, 'x');
    Json pod = {{"kind", "Pod"},
                {"apiVersion", "v1"},
                {"metadata", {{"name", name}, {"namespace", space}, {"labels", labels}}},
                {"status", {{"phase", Below(random, 3) == 0 ? "Pending" : "Running"}}}};
    if (Below(random, 4) != 0) pod["spec"]["nodeName"] = StrCat("n", Below(random, 4));
    const std::string key = StorageKey(ModelPods(), {space, name});
    if (const auto last = latest_.find(key); last != latest_.end() && Below(random, 2) == 0)
      pod = last->second;
    latest_[key] = pod;
    std::string value = Below(random, 5) == 0 ? pod.dump(2) : EncodeStored(pod);
    if (encryption_ != nullptr) value = *encryption_->rules()->For(key)->Seal(value, key);
    return {.key = key, .value = value};
  }

  kv::Command RandomCommand(Rng& random) {
    const std::string space = StrCat("s", Below(random, 3)), name = StrCat("p", Below(random, 50));
    const int kind = Below(random, 100);
    if (kind < 15)
      return kv::DeleteRangeRequest{.range = {StorageKey(ModelPods(), {space, name}), ""}};
    if (kind < 16) return kv::DeleteRangeRequest{.range = CollectionRange(ModelPods(), space)};
    if (kind < 25) return kv::PutRequest{.key = "/registry/leases/a/b", .value = "{}"};
    if (kind >= 30) return RandomPut(random, space, name);
    kv::TxnRequest txn;
    for (int i = Below(random, 5); i < 50; i += 5)
      txn.success.emplace_back(RandomPut(random, space, StrCat("p", i)));
    return txn;
  }

  // The whole log is written beforehand, so that readers know every revision in advance.
  void WriteHistory(Rng& random) {
    watch::testing::ApplyLoop& loop = fake_.loop;
    for (int batch = 0; batch < kBatches; ++batch) {
      if (batch % 20 == 0) snapshots_.push_back(loop.Save());
      std::vector<kv::Command> commands;
      for (int i = Below(random, 4); i >= 0; --i) commands.push_back(RandomCommand(random));
      if (batch % 70 == 69)
        commands.emplace_back(kv::CompactRequest{loop.revision() - Below(random, 40)});
      loop.Apply(commands);
    }
    last_revision_ = loop.revision();
    for (const kv::Event& event : loop.history()) {
      if (!event.key.view().starts_with("/registry/pods/")) continue;
      kv::KeyValueView pair;
      kv::ParseKeyValue(*event.kv, pair);
      std::string value(pair.value);
      if (encryption_ != nullptr && !value.empty())
        value = encryption_->rules()->For(event.key)->Open(value, event.key)->value;
      history_.push_back({std::string(event.key), event.revision.main,
                          value.empty() ? Json() : Json::parse(value)});
    }
    loop.GoBackTo(snapshots_[1]);
  }

  void ReplayHistory(Rng& random) {
    watch::testing::ApplyLoop& loop = fake_.loop;
    for (size_t applied = snapshots_[1].entries; !loop.complete();) {
      for (const int seen = lists_; lists_ == seen;) std::this_thread::yield();
      const size_t snapshot = applied / 20 + (Below(random, 3) == 0 ? 0 : 2);
      if (Below(random, 60) == 0 && snapshot < snapshots_.size()) {
        ++replacements_begun_;
        loop.GoBackTo(snapshots_[snapshot]);
        ++replacements_ended_;
        applied = snapshots_[snapshot].entries;
      }
      loop.Replay(1);
      ++applied;
      while (loop.store().CompactSlice().value_or(false)) continue;
    }
    replayed_ = true;
  }

  Entries ExpectedList(const Query& query, int64_t revision) const {
    std::map<std::string_view, const Version*> state;
    for (const Version& version : history_) {
      if (version.revision <= revision && query.range.Contains(version.key))
        state[version.key] = &version;
    }
    const Selection selection = query.Parse();
    Entries entries;
    for (const auto& [key, version] : state) {
      if (!version->object.is_null() && selection.Matches(version->object))
        entries.push_back(StrCat(key, "@", version->revision));
    }
    return entries;
  }

  Entries ExpectedEvents(const Query& query, int64_t from, int64_t through) const {
    const Selection selection = query.Parse();
    std::map<std::string_view, int64_t> selected;  // with the revision of its state
    Entries entries;
    for (const auto& [key, revision, object] : history_) {
      if (revision > through || !query.range.Contains(key)) continue;
      const int64_t was = selected[key];
      const bool is = !object.is_null() && selection.Matches(object);
      selected[key] = is ? revision : 0;
      if (revision < from || (!is && was == 0)) continue;
      const char* const type = was == 0 ? "ADDED " : "MODIFIED ";
      entries.push_back(StrCat(revision, is ? type : "DELETED ", key, "@", is ? revision : was));
    }
    return entries;
  }

  static std::string EntryOf(const kv::EncodedKeyValue& encoded) {
    kv::KeyValueView pair;
    EXPECT_TRUE(kv::ParseKeyValue(*encoded, pair) && pair.value.starts_with('{'));
    return StrCat(pair.key, "@", pair.mod_revision);
  }

  void CheckOneList(Rng& random) {
    const Query query = Query::Random(random);
    const Matcher matcher(store(), ModelPods(), query.Parse());
    const int64_t revision = std::max<int64_t>(
        1, store().view().revision() - int64_t{Below(random, 2)} * Below(random, 30));
    const auto index = indexes_->Of(ModelPods());
    index->RunOn(io_.executor(0));
    if (Below(random, 4) == 0) index->BlockUntil(revision);
    const FindCached find_cached = [&random](std::string_view key, int64_t mod_revision) {
      const std::string item = StrCat(key, "@", mod_revision);
      return Below(random, 2) == 0 ? CachedItem()
                                   : CachedItem{base::SharedBytes(item), item.size()};
    };
    Entries found;
    for (kv::KeyRange rest = query.range;;) {
      const size_t limit = 1 + Below(random, 20), wanted = 1 + Below(random, 20);
      CollectionIndex::Lookup lookup = index->Find(matcher.requirements(), rest, revision, limit);
      if (!lookup.candidates) return;
      Result<SelectedPage> page =
          ReadCandidates(store().view(), revision, *std::move(lookup.candidates), find_cached);
      if (page.ok()) page = NarrowPage(matcher, wanted, *std::move(page));
      if (!page.ok()) return;  // compacted, or the store has gone back
      EXPECT_LE(page->entries.size(), wanted);
      for (const PageEntry& entry : page->entries)
        found.push_back(entry.pair == nullptr ? std::string(*entry.cached.bytes)
                                              : EntryOf(entry.pair));
      if (!page->next_key || rest.single()) break;
      rest.key = *page->next_key;
    }
    ++checked_lists_;
    EXPECT_EQ(found, ExpectedList(query, revision))
        << query.labels << " " << query.fields << " at " << revision;
  }

  // Reads only when it is woken, so that a lost wake-up shows as missing events.
  void CheckOneWatch(Rng& random) {
    const Query query = Query::Random(random);
    SCOPED_TRACE(query.labels + " " + query.fields);
    const Matcher matcher(store(), ModelPods(), query.Parse());
    const int64_t from =
        std::clamp<int64_t>(store().view().revision() + 5 - Below(random, 40), 2, last_revision_);
    const int64_t until = std::min(last_revision_, from + Below(random, 150));
    const size_t expected = ExpectedEvents(query, from, until).size();
    Doorbell bell;
    const auto subscription = SubscribeToSelection(store(), *indexes_, io_.executor(0), matcher,
                                                   query.range, from, [&bell] { bell.Ring(); });
    Entries found;
    int64_t through = 0;
    watch::Batch batch;
    while (found.size() < expected) {
      if (!batch.more) {
        ASSERT_TRUE(bell.Wait(std::chrono::seconds(120))) << "no wake-up";
      }
      const int replacements = replacements_ended_;
      batch = subscription->Next(1 + Below(random, 2000));
      for (const auto& [event, previous] : batch.events) {
        through = event->revision.main;
        const char* const type = event->create_revision == through ? "ADDED " : "MODIFIED ";
        const bool deleted = event->type == kv::EventType::kDelete;
        found.push_back(
            StrCat(through, deleted ? "DELETED " : type, EntryOf(deleted ? previous : event->kv)));
      }
      // A store that goes back during a read may lack an event's previous value.
      if (batch.compacted ||
          (absl::IsDataLoss(batch.error) && replacements_begun_ != replacements)) {
        Entries prefix = ExpectedEvents(query, from, through);
        prefix.resize(std::min(prefix.size(), found.size()));
        EXPECT_EQ(found, prefix);
        return;
      }
      ASSERT_TRUE(batch.error.ok()) << batch.error;
      through = std::max(through, subscription->synced_revision());
    }
    checked_events_ += found.size();
    EXPECT_EQ(found, ExpectedEvents(query, from, through))
        << "from " << from << " through " << through;
  }

  std::atomic<int> replacements_begun_ = 0, replacements_ended_ = 0;
  etcd::testing::FakeMember fake_;
  std::shared_ptr<Encryption> encryption_;
  std::unique_ptr<Store> store_;
  std::unique_ptr<IndexSet> indexes_;
  net::IoThreads io_{1};
  std::map<std::string, Json> latest_;
  std::vector<watch::testing::ApplyLoop::Saved> snapshots_;
  std::vector<Version> history_;
  int64_t last_revision_ = 0;
  std::atomic<int> lists_ = 0, checked_lists_ = 0;
  std::atomic<size_t> checked_events_ = 0;
  std::atomic<bool> replayed_ = false;
};

TEST_P(IndexModelTest, AgreesWithAFullScan) {
  const uint32_t seed = GetParam().seed + 1000 * static_cast<uint32_t>(GTEST_FLAG_GET(random_seed));
  Rng random(seed);
  WriteHistory(random);
  std::vector<std::jthread> readers;
  for (uint32_t i = 0; i < 4; ++i) {
    readers.emplace_back([this, i, own = Rng(seed * 10 + i)]() mutable {
      // The last rounds run on a store that stands still, so that some always complete.
      for (int rounds_left = 20; rounds_left > 0; rounds_left -= replayed_ ? 1 : 0) {
        if (i >= 2) {
          CheckOneWatch(own);
          continue;
        }
        CheckOneList(own);
        ++lists_;
      }
    });
  }
  ReplayHistory(random);
  readers.clear();
  EXPECT_GT(checked_lists_, 0);
  EXPECT_GT(checked_events_, 0U);
  RecordProperty("lists", checked_lists_);
  RecordProperty("events", static_cast<int>(checked_events_));
}

INSTANTIATE_TEST_SUITE_P(Seeds, IndexModelTest,
                         ::testing::Values(Scenario{.seed = 1},
                                           Scenario{.seed = 2, .encrypted = true},
                                           Scenario{.seed = 3, .max_feed_bytes = 5000},
                                           Scenario{.seed = 4, .max_bytes = 30'000}));

}  // namespace
}  // namespace pintle::server::kube
