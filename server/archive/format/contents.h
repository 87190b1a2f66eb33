// Contents: the payload of a segment, a base or a piece of one (docs/formats/archive.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "server/replica/archive_feed.h"
#include "server/replica/feature_level.h"
#include "server/replica/lineage/epoch_chain.h"
#include "server/replica/membership/timeline.h"
#include "server/replica/time_marks.h"

namespace pintle::server::archive {

// The cluster that has written a file: its IDs, its history up to that file, and its settings.
struct SourceCluster {
  uint64_t cluster_id = 0;
  replica::Timeline timeline{};
  // Clusters that were set up alike have the same IDs, except for these.
  std::vector<uint64_t> data_dirs{};
  // By these, a member without data recognizes its cluster (reader/own_series.h). Release 1.2.0
  // wrote none.
  std::vector<uint64_t> settings_ids{};
  replica::ClusterLevel level{};  // release 1.2.0 wrote none
  replica::EpochChain epochs{};   // up to the file's end; empty in format 1
  absl::Duration retention{};     // the writer's; zero: for ever, or unknown

  bool SharesDataWith(const SourceCluster& other) const;
  bool DescendsFrom(uint64_t timeline_id) const;
};

struct Contents {
  SourceCluster origin{};
  std::string entries{};  // the store's keys and values (AppendEntry)
  // The Raft index and the authentication settings, at the last revision. 0: a part of a backlog.
  uint64_t index = 0;
  std::string auth{};
  bool has_users = false;  // `entries` has all users and roles
  // Hashes of the first record of the last revision, and of the one before the file. 0: unknown.
  uint64_t witness = 0;
  uint64_t previous_witness = 0;

  // Of a segment.
  std::string previous_path{};
  std::vector<replica::TimeMark> marks{};
  std::vector<replica::Authorship> authors{};
  // Those since the file that it continues, in order. Segments may overlap here too.
  std::vector<replica::StateChange> changes{};
  bool has_all_changes = false;  // never in format 1

  // Of a base.
  uint64_t pieces = 0;
  int64_t first_readable = 1;  // its history reaches back to this revision

  std::string key_id{};  // from the envelope
};

std::string EncodeContents(const Contents& contents);
bool DecodeContents(std::string_view payload, Contents& contents);

void AppendEntry(std::string& entries, std::string_view key, std::string_view value);
// False: the entries are malformed, or `visit` has returned false.
bool ForEachEntry(std::string_view entries,
                  absl::FunctionRef<bool(std::string_view key, std::string_view value)> visit);

uint64_t WitnessOf(std::string_view key, std::string_view value);

}  // namespace pintle::server::archive
