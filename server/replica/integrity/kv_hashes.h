// KvHashes: what is answered to HashKV and Hash, made in slices so that nobody waits for a long
// read; and, as etcd has it, the hashes of past compactions.
//
// HashKV(R) says the same after a compaction at R as before, for the newest kMostRemembered. A
// compaction only takes the digests of the records that it deletes, and its hash is computed on
// request. One that deletes more than there is room for is hashed at once instead. Beyond that room
// the oldest compactions are forgotten, as all are at a restart.
//
// Threads: Compacted from apply, Step from the snapshot thread, the rest from any; one mutex, held
// neither while reading nor while answering. Owner: Member. Bound: kMostJobs; beyond, what a
// compaction would have left is not made, and who asks is answered ErrTooManyRequests.
// A compaction's own job is also given up if the garbage that it pins outgrows the live data.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "kv/hash/content_hash.h"
#include "kv/hash/dead_records.h"
#include "kv/hash/kv_hash.h"
#include "kv/store.h"
#include "server/replica/local_member.h"

namespace pintle::server::replica {

class KvHashes {
 public:
  static constexpr size_t kMostRemembered = 10;
  static constexpr size_t kMostJobs = 64;
  static constexpr size_t kMaxDigests = 1'000'000;  // 24 MB

  using Answer = LocalMember::KvHashAnswer;
  using Done = LocalMember::HashKvDone;
  explicit KvHashes(const kv::Store& store, size_t max_digests = kMaxDigests)
      : store_(store), max_digests_(max_digests) {}

  // `view` is the first one after it, and nothing of it is deleted yet.
  void Compacted(const kv::ReadView& view, kv::KvHash::Span span);
  // revision 0: the newest. Errors: ErrCompacted, ErrFutureRevision.
  void HashKv(int64_t revision, Done done);
  // Of everything that is stored.
  void HashAll(Done done);

  // Reads one slice; the error is that read's.
  absl::Status Step();
  bool busy() const;
  // Somebody waits for what is under way or behind it, or it keeps much garbage on disk.
  bool urgent() const;

  // Nothing is remembered or made any more (the store has another content, or ends); who waits is
  // answered `why`.
  void DropAll(const absl::Status& why);

 private:
  struct Job {
    std::variant<std::unique_ptr<kv::KvHash>, std::unique_ptr<kv::ContentHash>,
                 std::unique_ptr<kv::DeadRecords>>
        work;
    Done done{};                // null: a compaction's own
    int64_t deleted_up_to = 0;  // it still needs the digests of the compactions up to this one
    std::shared_ptr<const kv::BackendReader> content{};  // of a compaction's own
    int64_t revision = 0;  // of the state that is hashed, for the response's header
  };
  struct Compaction {
    kv::KvHashSpan span;
    std::optional<std::vector<kv::RecordDigest>> digests{};  // nothing: not yet, or never
    std::optional<Answer> answer{};
  };

  absl::Status BeginKvHash(int64_t revision, Done& done);
  void Begin(std::shared_ptr<Job> job);
  absl::StatusOr<std::optional<Answer>> AddDeleted(Job& job);
  void KeepDigests(const std::shared_ptr<Job>& job);
  void Finish(const Job* job, absl::StatusOr<Answer> answer);
  // These three under the mutex.
  bool PinsMoreThan(const Job& job, uint64_t eighths) const;
  Compaction* FindCompaction(int64_t revision);
  void DropOldDigests();

  const kv::Store& store_;
  const size_t max_digests_;
  mutable std::mutex mutex_;
  std::deque<std::shared_ptr<Job>> jobs_;  // the first one is under way
  std::deque<Compaction> compactions_;     // the oldest first, without a gap
};

}  // namespace pintle::server::replica
