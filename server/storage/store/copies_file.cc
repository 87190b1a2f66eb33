#include "server/storage/store/copies_file.h"

#include "base/byte_codec.h"
#include "base/hash64.h"
#include "kv/record/record.h"
#include "server/storage/store/state_table.h"

namespace pintle::server::storage {

std::string EncodeCopies(const SegmentDamage::Copies& copies, const SegmentInfo& info) {
  std::string pairs, checksum;
  for (const auto& [revision, copy] : copies)
    StateTable::AppendPair(pairs, copy.key().view(), *copy.value);
  base::AppendFixed64(checksum, base::Hash64(pairs, info.footer_hash));
  return checksum + pairs;
}

SegmentDamage::Copies DecodeCopies(std::string_view file, const SegmentInfo& info) {
  base::ByteReader reader(file);
  uint64_t checksum = 0;
  if (!reader.TakeFixed64(checksum) || checksum != base::Hash64(reader.rest(), info.footer_hash))
    return {};
  SegmentDamage::Copies copies;
  for (std::string_view key, value; reader.TakeDelimited(key) && reader.TakeDelimited(value);) {
    if (const std::optional<kv::RecordId> id = kv::ParseRecordKey(key))
      copies[id->revision] = {*id, base::SharedBytes(value)};
  }
  return copies;
}

}  // namespace pintle::server::storage
