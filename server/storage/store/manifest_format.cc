#include "server/storage/store/manifest_format.h"

#include <algorithm>
#include <utility>

#include "base/byte_codec.h"

namespace pintle::server::storage {
namespace {

constexpr uint64_t kMaxSegmentFileBytes = uint64_t{1} << 40;

void AppendSegmentInfo(std::string& out, const SegmentInfo& info) {
  for (const uint64_t number : {info.number, info.file_bytes, info.records, info.record_bytes})
    base::AppendVarint(out, number);
  for (const int64_t number : {info.first.main, info.first.sub, info.last.main, info.last.sub})
    base::AppendVarint(out, static_cast<uint64_t>(number));
  base::AppendFixed64(out, info.footer_hash);
}

// 0 once the reader has failed.
uint64_t TakeNumber(base::ByteReader& reader) {
  uint64_t number = 0;
  return reader.TakeVarint(number) ? number : 0;
}

SegmentInfo TakeSegmentInfo(base::ByteReader& reader) {
  SegmentInfo info;
  for (uint64_t* number : {&info.number, &info.file_bytes, &info.records, &info.record_bytes})
    *number = TakeNumber(reader);
  for (int64_t* number : {&info.first.main, &info.first.sub, &info.last.main, &info.last.sub})
    *number = static_cast<int64_t>(TakeNumber(reader));
  reader.TakeFixed64(info.footer_hash);
  return info;
}

class EditReplay {
 public:
  bool Add(std::string_view edit) {
    base::ByteReader reader(edit);
    sequence_ = kv::Sequence(TakeNumber(reader));
    return AddSegments(reader) && AddState(reader);
  }

  std::optional<Committed> Finish() const {
    Segments segments;
    for (const auto& [number, found] : segments_) {
      std::vector<const DeadSet*> parts;
      for (const DeadSet& part : found.dead) parts.push_back(&part);
      segments.emplace_back(found.info).dead = std::make_shared<DeadSet>(DeadSet::Union(parts));
    }
    std::ranges::sort(segments, {}, [](const Segment& segment) { return segment.file->first; });
    const auto overlap = [](const Segment& a, const Segment& b) {
      return a.file->last >= b.file->first;
    };
    if (std::ranges::adjacent_find(segments, overlap) != segments.end()) return std::nullopt;
    return Committed{sequence_, std::make_shared<Segments>(std::move(segments)),
                     std::make_shared<StateTable>(StateTable().With(state_))};
  }

 private:
  struct Listed {
    SegmentInfo info;
    std::vector<DeadSet> dead;
  };

  bool AddSegments(base::ByteReader& reader) {
    for (uint64_t left = TakeNumber(reader); left > 0 && reader.ok(); --left) {
      if (segments_.erase(TakeNumber(reader)) == 0) return false;
    }
    for (uint64_t left = TakeNumber(reader); left > 0 && reader.ok(); --left) {
      const SegmentInfo info = TakeSegmentInfo(reader);
      if (info.first > info.last || info.file_bytes > kMaxSegmentFileBytes) return false;
      if (!segments_.try_emplace(info.number, Listed{info, {}}).second) return false;
    }
    for (uint64_t left = TakeNumber(reader); left > 0 && reader.ok(); --left) {
      const auto segment = segments_.find(TakeNumber(reader));
      std::optional<DeadSet> dead = DeadSet::Take(reader);
      if (segment == segments_.end() || !dead) return false;
      segment->second.dead.push_back(*std::move(dead));
    }
    return reader.ok();
  }

  bool AddState(base::ByteReader& reader) {
    std::string_view key;
    std::string_view value;
    for (uint64_t left = TakeNumber(reader); left > 0 && reader.TakeDelimited(key); --left)
      state_.erase(std::string(key));
    while (!reader.empty() && reader.TakeDelimited(key) && reader.TakeDelimited(value))
      state_[std::string(key)] = base::SharedBytes(value);
    return reader.ok();
  }

  kv::Sequence sequence_;
  std::map<uint64_t, Listed> segments_;
  StateChanges state_;
};

}  // namespace

std::string EncodeEdit(kv::Sequence sequence, const ManifestEdit& edit) {
  std::string out;
  base::AppendVarint(out, sequence.value());
  base::AppendVarint(out, edit.removed.size());
  for (const uint64_t number : edit.removed) base::AppendVarint(out, number);
  base::AppendVarint(out, edit.added.size());
  for (const SegmentInfo& info : edit.added) AppendSegmentInfo(out, info);
  base::AppendVarint(out, edit.dead.size());
  for (const auto& [number, dead] : edit.dead) {
    base::AppendVarint(out, number);
    dead->AppendTo(out);
  }
  const auto is_deletion = [](const auto& change) { return change.second == nullptr; };
  base::AppendVarint(out, std::ranges::count_if(edit.state, is_deletion));
  for (const auto& [key, value] : edit.state) {
    if (value != nullptr) continue;
    base::AppendVarint(out, key.size());
    out.append(key);
  }
  for (const auto& [key, value] : edit.state) {
    if (value != nullptr) StateTable::AppendPair(out, key, *value);
  }
  return out;
}

std::string EncodeCheckpoint(const Committed& all) {
  ManifestEdit edit;
  for (const Segment& segment : *all.segments) {
    edit.added.push_back(*segment.file);
    if (segment.dead->count() > 0) edit.dead[segment.file->number] = segment.dead;
  }
  return EncodeEdit(all.sequence, edit).append(all.state->encoded());  // an edit ends with its puts
}

std::optional<Committed> ReplayEdits(const std::vector<std::string_view>& edits) {
  EditReplay replay;
  for (const std::string_view edit : edits) {
    if (!replay.Add(edit)) return std::nullopt;
  }
  return replay.Finish();
}

}  // namespace pintle::server::storage
