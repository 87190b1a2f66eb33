// SeriesWalk: visits the records of some keys in one series, in either direction. It reads only the
// files that the key indexes do not rule out. One thread. Blocks.
//
// The errors that it returns are the bucket's and the visitor's. Damage ends a walk with damage().
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/reader/change_source.h"
#include "server/archive/reader/index_reader.h"
#include "server/archive/reader/record_blocks.h"

namespace pintle::server::archive {

class SeriesWalk {
 public:
  struct Dependencies {
    const ArchiveFiles& files;
    const Series& series;
    IndexReader& indexes;
    size_t parallel_reads;
  };
  enum class Order : uint8_t {
    kForward,
    kBackward,
    kLastRecords,  // backward, but it may leave out the times and all but each key's last record
  };

  // `wants` may come to accept fewer keys.
  SeriesWalk(Dependencies deps, Order order, ListedKeyFilter wants,
             ChangeSource::VisitEarlier visit)
      : deps_(deps), order_(order), wants_(std::move(wants)), visit_(std::move(visit)) {}

  // Returns the unreadable revisions at which it has ended, if there is damage().
  absl::StatusOr<Revisions> ReadLog(Revisions range);
  // Returns the first revision that the base can restore.
  absl::StatusOr<int64_t> ReadBase(const FileName& base, Revisions range);

  bool is_stopped() const { return is_stopped_; }  // by the visitor
  // Of the last call.
  const absl::Status& damage() const { return damage_; }

 private:
  struct Slice {
    Revisions range;
    const FileName* segment = nullptr;  // null: none has it
  };

  bool GoesOn() const { return !is_stopped_ && damage_.ok(); }
  bool is_forward() const { return order_ == Order::kForward; }
  void Pass(Revisions range);
  void ChooseSegments();
  absl::Status ReadIndexed(IndexKind kind, Revisions range);
  absl::Status ReadParts(IndexKind kind, std::vector<Revisions> parts,
                         const std::vector<FileName>& names);
  absl::StatusOr<bool> ReadValues(const IndexReader::Index& index, Revisions range);
  std::vector<Slice> SlicesOf(const std::vector<Revisions>& parts,
                              const std::vector<FileName>& names) const;
  const FileName* NamedSegment(Revisions part, const std::vector<FileName>& names) const;
  absl::StatusOr<bool> ReadSlices(const std::vector<Slice>& slices);
  absl::StatusOr<RecordBlocks> CheckSegment(const FileName& name,
                                            const absl::StatusOr<Contents>& contents);
  absl::Status Visit(const Contents& file, const RecordBlocks& records, Revisions range,
                     absl::Time time);
  absl::Status VisitBlock(const Contents& file, std::string_view block, Revisions range,
                          absl::Time time);
  absl::Status NoteDamage(const absl::Status& status);

  const Dependencies deps_;
  const Order order_;
  const ListedKeyFilter wants_;
  const ChangeSource::VisitEarlier visit_;
  bool is_stopped_ = false;
  absl::Status damage_;

  // Of ReadLog.
  int64_t last_ = 0;
  Revisions rest_;
  Revisions hole_;
  std::vector<FileName> segments_;  // without those found unusable
  std::vector<Slice> slices_;       // they cover `rest_`, ascending
  absl::Status unusable_;           // why the last such segment is
};

}  // namespace pintle::server::archive
