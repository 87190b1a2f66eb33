// A store that is opened with the file of its index is the store that is opened without.
#include "kv/index/index_file.h"

#include <algorithm>
#include <random>

#include "kv/record/record.h"
#include "tests/unit/base/rounds.h"
#include "tests/unit/kv/store_fixture.h"

namespace pintle::kv::testing {
namespace {

std::string Whole(const ByteSource& bytes) {
  std::string whole;
  for (std::string more = *bytes(); !more.empty(); more = *bytes()) whole += more;
  return whole;
}

// In pieces of `size`.
ByteSource SourceOf(std::string bytes, size_t size = 1000) {
  return [bytes = std::move(bytes), size, at = size_t{0}]() mutable -> absl::StatusOr<std::string> {
    std::string piece = bytes.substr(std::min(at, bytes.size()), size);
    at += piece.size();
    return piece;
  };
}

class IndexFileTest : public StoreTest {
 protected:
  std::string File(int64_t since = 0) { return Whole(store_->IndexFile()(since)); }

  // What can be asked of a store. Sizes only once a compaction is finished: until then the file
  // counts records that are deleted already.
  static std::string Said(Store& store) {
    std::string said = Content(store);
    while (store.CompactSlice().value_or(false)) {
    }
    said += std::to_string(store.size_bytes()) + " bytes\n";
    store.view()->VisitSizes("", 0, [&](const KeySize& size) {
      said.append(size.key).append(size.live ? " " : " deleted ") +=
          std::to_string(size.live_bytes + size.history_bytes) + "\n";
      return true;
    });
    return said + Content(store);
  }
  static std::string Content(Store& store) {
    const std::shared_ptr<const ReadView> view = store.view();
    std::string said;
    for (int64_t at = std::max<int64_t>(1, view->compact_revision()); at <= view->revision();
         ++at) {
      said += Text(view->Range(RangeOf(All(), at))) + "\n";
    }
    const auto history =
        view->Events(All(), std::max<int64_t>(1, view->compact_revision()), size_t{1} << 30);
    if (history.ok()) {
      for (const std::string& event : Text(history->events)) said += event + "\n";
    }
    for (const LeaseInfo& lease : view->Leases()) {
      said += ToString(lease.id) + ":";
      for (const std::string& key : view->LeaseKeys(lease.id)) said += " " + key;
    }
    return said;
  }
  std::string Opened(const ByteSource& file) {
    const auto store = Store::Open(backend_->Clone(), options_, file);
    EXPECT_TRUE(store.ok()) << store.status();
    return store.ok() ? Said(**store) : "";
  }
  // Whether a store that is opened with the file reads what is older than the file.
  bool ReadsAll(const std::string& file, int64_t old_revision) {
    const std::shared_ptr<Backend> copy = backend_->Clone();
    BackendBatch damage;
    damage.Put(RecordKey({old_revision, 0}, false), "no pair");
    EXPECT_TRUE(copy->Apply(damage).ok());
    return !Store::Open(copy, options_, SourceOf(file)).ok();
  }
};

TEST_F(IndexFileTest, SavesReadingWhatIsOlder) {
  Put("a", "1");
  Put("b", "2");
  const std::string file = File();
  Put("c", "3");
  EXPECT_FALSE(ReadsAll(file, 2));
  EXPECT_TRUE(ReadsAll("", 2));
  EXPECT_TRUE(ReadsAll(file, 4));
}

TEST_F(IndexFileTest, HoldsNoMoreOnceACompactionHasPassedIt) {
  Put("a", "1");
  Put("b", "2");
  const std::string file = File();  // as of 3
  Delete({"a"});
  Put("b", "3");
  Compact(3);
  CompactAll();
  EXPECT_FALSE(ReadsAll(file, 3)) << "a compaction up to the file's own revision does no harm";
  Compact(5);
  CompactAll();
  EXPECT_EQ(Opened(SourceOf(file)), Opened({}));  // without `a`
  EXPECT_TRUE(ReadsAll(file, 3));
}

TEST_F(IndexFileTest, AnUpdateCarriesItPastACompaction) {
  Put("a", "1");
  Put("b", "2");
  const std::string file = File();  // as of 3
  Delete({"a"});
  Put("c", "3");
  Compact(5);
  const std::string update = File(3);
  CompactAll();
  EXPECT_FALSE(store_->IndexFile()(3)) << "the deletion is forgotten";
  EXPECT_FALSE(ReadsAll(file + update, 3));
  EXPECT_EQ(Opened(SourceOf(file + update)), Opened({}));
  EXPECT_TRUE(ReadsAll(update, 3));
  for (size_t i = 0; i < update.size(); ++i) {
    std::string damaged = update;
    damaged[i] ^= 1;
    ASSERT_EQ(Opened(SourceOf(file + damaged)), Opened({})) << "byte " << i;
  }
}

TEST_F(IndexFileTest, IsNotMadeWhileTheIndexHasForgottenWhatIsStored) {
  for (int i = 0; i < 10; ++i) Put("a", std::to_string(i));
  Compact(11);
  ASSERT_TRUE(store_->CompactSlice().ok());
  EXPECT_FALSE(store_->IndexFile());
  CompactAll();
  EXPECT_TRUE(store_->IndexFile());
}

TEST_F(IndexFileTest, OfALaterRevisionThanTheStoreHoldsNot) {
  Put("a", "1");
  const std::shared_ptr<Backend> earlier = backend_->Clone();
  Delete({"a"});
  const auto store = Store::Open(earlier, options_, SourceOf(File()));
  ASSERT_TRUE(store.ok());
  EXPECT_EQ(Text((*store)->view()->Range(RangeOf(All()))), "range@2[a=1 c2 m2 v1] of 1");
}

TEST_F(IndexFileTest, DamageIsNoticed) {
  for (int i = 0; i < 20; ++i) Put("key" + std::to_string(i % 7), std::to_string(i));
  const std::string file = File();
  const std::string all = Opened({});
  for (size_t i = 0; i < file.size(); ++i) {
    std::string damaged = file;
    damaged[i] = static_cast<char>(damaged[i] ^ (1 << (i % 8)));
    ASSERT_EQ(Opened(SourceOf(damaged)), all) << "byte " << i;
    ASSERT_EQ(Opened(SourceOf(file.substr(0, i))), all) << "the first " << i;
  }
  EXPECT_EQ(Opened(SourceOf(file, 1)), all);
}

TEST_F(IndexFileTest, MakesNoDifference) {
  std::mt19937 random(5);
  std::string file;
  int64_t file_revision = 0;
  Ask(LeaseGrantRequest{LeaseId(5), 60});
  for (int i = 0; i < base::Rounds(3000); ++i) {
    const std::string key = "/registry/" + std::to_string(random() % 40);
    const int64_t revision = store_->view()->revision();
    switch (random() % 12) {
      case 0:
      case 1:
        Delete({key});
        break;
      case 2:
        Delete({key, key + "5"});
        break;
      case 3:
        Put(key, "x", 5);
        break;
      case 4:
        if (const IndexSource index = store_->IndexFile(); index && random() % 4 == 0) {
          const bool updates = file_revision > 0 && random() % 8 != 0 && index(file_revision);
          file = updates ? file + File(file_revision) : File();
          file_revision = revision;
        }
        break;
      case 5:
        if (random() % 10 == 0) Compact(revision - static_cast<int64_t>(random() % 50));
        break;
      case 6:  // a compaction that has come so far
        ASSERT_TRUE(store_->CompactSlice().ok());
        break;
      default:
        Put(key, std::string(random() % 200, 'v'));
    }
    if (i % 20 != 0) continue;
    ASSERT_EQ(Opened(SourceOf(file)), Opened({})) << "after " << i;
  }
}

}  // namespace
}  // namespace pintle::kv::testing
