// make_archive DIRECTORY PODS WRITES_PER_SECOND: an archive with a base of so many 4 kB objects,
// and a day of 600-byte updates to a thousandth of them, in the files that a member would write.
#include <cstdint>
#include <iostream>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "kv/auth/auth_record.h"
#include "kv/record/record.h"
#include "server/archive/bucket/location.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/names.h"

namespace pintle::server::archive {
namespace {

constexpr char kSeries[] = "1-00000001";

class ArchiveMaker {
 public:
  ArchiveMaker(const std::string& directory, int64_t pods)
      : files_(OpenBucket({directory}).value(), {}), versions_(pods) {}

  void WriteBase() {
    const FileName name{0, std::ssize(versions_) + 1, start_, 1};
    Contents base{
        .origin = origin_, .index = 1, .auth = kv::auth::EncodeSwitch({}), .has_users = true};
    for (int64_t pod = 0; pod < std::ssize(versions_); ++base.pieces) {
      Contents piece{.origin = origin_};
      while (pod < std::ssize(versions_) && piece.entries.size() < size_t{8} << 20)
        Put(pod++, 4000, piece);
      files_.Write(PiecePath(kSeries, name, base.pieces), piece).value();
    }
    files_.Write(PathOf(kSeries, name), base).value();
  }

  void WriteDay(int64_t writes_per_second) {
    for (int64_t second = 5; second <= 86'400; second += 5) {
      FileName name{.first = revision_ + 1, .time = start_ + absl::Seconds(second), .writer = 1};
      Contents segment{.origin = origin_};
      for (int64_t i = 0; i < 5 * writes_per_second; ++i)
        Put(static_cast<int64_t>(random_() % (versions_.size() / 1000 + 1)), 600, segment);
      name.last = revision_;
      segment.marks = {{revision_, name.time}};
      files_.Write(PathOf(kSeries, name), segment).value();
    }
  }

 private:
  // A fifth is random, so that it compresses about as well as objects do.
  void Put(int64_t pod, size_t bytes, Contents& contents) {
    std::string value;
    while (value.size() < bytes) {
      absl::StrAppend(&value, R"({"name":"field)", value.size() / 80,
                      R"(","kind":"Something","apiVersion":"v1","uid":")",
                      absl::Hex(random_(), absl::kZeroPad16), "\"},");
    }
    const std::string key = absl::StrCat("/registry/pods/default/pod-", pod);
    ++revision_;
    AppendEntry(
        contents.entries, kv::RecordKey({revision_, 0}, /*tombstone=*/false),
        kv::EncodeKeyValue(kv::KeyValueView{key, value, pod + 2, revision_, ++versions_[pod]}));
  }

  ArchiveFiles files_;
  const Origin origin_{1, replica::FirstTimeline(1)};
  const absl::Time start_ = absl::FromUnixSeconds(1'780'000'000);
  std::vector<int64_t> versions_;
  int64_t revision_ = 1;
  std::mt19937_64 random_;
};

}  // namespace
}  // namespace pintle::server::archive

int main(int argc, char** argv) {
  int64_t pods = 0;
  int64_t rate = 0;
  if (argc != 4 || !absl::SimpleAtoi(argv[2], &pods) || !absl::SimpleAtoi(argv[3], &rate) ||
      pods < 1 || rate < 1) {
    std::cerr << "usage: make_archive DIRECTORY PODS WRITES_PER_SECOND\n";
    return 2;
  }
  pintle::server::archive::ArchiveMaker maker(argv[1], pods);
  maker.WriteBase();
  maker.WriteDay(rate);
}
