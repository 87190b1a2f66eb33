#include "server/replica/damage/record_messages.h"

#include "base/byte_codec.h"

namespace pintle::server::replica {
namespace {

constexpr char kRecordsTag = 'r';

void AppendRecordRevision(std::string& out, kv::Revision revision) {
  base::AppendVarint(out, static_cast<uint64_t>(revision.main));
  base::AppendVarint(out, static_cast<uint64_t>(revision.sub));
}

bool TakeRecordRevision(base::ByteReader& reader, kv::Revision& revision) {
  uint64_t main = 0, sub = 0;
  if (!reader.TakeVarint(main) || !reader.TakeVarint(sub)) return false;
  revision = {static_cast<int64_t>(main), static_cast<int64_t>(sub)};
  return revision.main >= 0 && sub <= UINT32_MAX && revision <= kv::kLastRevision;
}

}  // namespace

std::string EncodeRecordRequest(const RecordRequest& request) {
  std::string out(1, kRecordsTag);
  base::AppendVarint(out, request.index);
  base::AppendVarint(out, static_cast<uint64_t>(request.compacted));
  for (const kv::RevisionSpan& span : request.spans) {
    AppendRecordRevision(out, span.first);
    AppendRecordRevision(out, span.last);
  }
  return out;
}

std::optional<RecordRequest> DecodeRecordRequest(std::string_view body) {
  if (!body.starts_with(kRecordsTag)) return std::nullopt;
  base::ByteReader reader(body.substr(1));
  RecordRequest request;
  reader.TakeVarint(request.index);
  uint64_t compacted = 0;
  reader.TakeVarint(compacted);
  request.compacted = static_cast<int64_t>(compacted);
  do {
    kv::RevisionSpan span;
    if (request.spans.size() == RecordRequest::kMaxSpans ||
        !TakeRecordRevision(reader, span.first) || !TakeRecordRevision(reader, span.last) ||
        span.first > span.last ||
        (!request.spans.empty() && span.first <= request.spans.back().last))
      return std::nullopt;
    request.spans.push_back(span);
  } while (!reader.empty());
  return request;
}

std::string EncodeRecordResponse(const RecordResponse& response) {
  std::string out;
  const StorePosition& position = response.position;
  for (const uint64_t number :
       {position.timeline, position.index, position.hash, static_cast<uint64_t>(position.compacted),
        response.hash_at_requested_index, uint64_t{response.met_gap}})
    base::AppendVarint(out, number);
  AppendRecordRevision(out, response.through);
  for (const RecordCopy& record : response.records) {
    AppendRecordRevision(out, record.id.revision);
    base::AppendVarint(out, record.value->size());
    out.append(*record.value);
  }
  return out;
}

std::optional<RecordResponse> DecodeRecordResponse(std::string_view body) {
  base::ByteReader reader(body);
  RecordResponse response;
  StorePosition& position = response.position;
  uint64_t compacted = 0, met_gap = 0;
  for (uint64_t* number : {&position.timeline, &position.index, &position.hash, &compacted,
                           &response.hash_at_requested_index, &met_gap})
    reader.TakeVarint(*number);
  if (!TakeRecordRevision(reader, response.through) || met_gap > 1) return std::nullopt;
  position.compacted = static_cast<int64_t>(compacted);
  response.met_gap = met_gap == 1;
  while (!reader.empty()) {
    kv::Revision revision;
    std::string_view value;
    kv::KeyValueView pair;
    if (!TakeRecordRevision(reader, revision) || !reader.TakeDelimited(value) ||
        !kv::ParseKeyValue(value, pair) || pair.key.empty() || pair.mod_revision != revision.main)
      return std::nullopt;
    response.records.push_back({{revision, pair.version == 0}, base::SharedBytes(value)});
  }
  return response;
}

}  // namespace pintle::server::replica
