#include "server/replica/damage/record_messages.h"

#include "proto/pintle/peer.pb.h"

namespace pintle::server::replica {
namespace {

bool IsRecordRevision(kv::Revision revision) {
  return revision.main >= 0 && revision.sub >= 0 && revision.sub <= UINT32_MAX &&
         revision <= kv::kLastRevision;
}

}  // namespace

void ToProto(const RecordRequest& request, pintlepb::RecordRequest& out) {
  out.set_index(request.index);
  out.set_compacted(request.compacted);
  for (const kv::RevisionSpan& span : request.spans) {
    pintlepb::RecordRequest::Span& added = *out.add_spans();
    added.set_first_main(span.first.main);
    added.set_first_sub(span.first.sub);
    added.set_last_main(span.last.main);
    added.set_last_sub(span.last.sub);
  }
}

bool FromProto(const pintlepb::RecordRequest& in, RecordRequest& request) {
  request = {.index = in.index(), .spans = {}, .compacted = in.compacted()};
  for (const pintlepb::RecordRequest::Span& span : in.spans()) {
    const kv::Revision first{span.first_main(), span.first_sub()};
    const kv::Revision last{span.last_main(), span.last_sub()};
    if (request.spans.size() == RecordRequest::kMaxSpans || !IsRecordRevision(first) ||
        !IsRecordRevision(last) || first > last ||
        (!request.spans.empty() && first <= request.spans.back().last))
      return false;
    request.spans.push_back({first, last});
  }
  return !request.spans.empty();
}

void ToProto(const RecordResponse& response, pintlepb::RecordResponse& out) {
  out.set_timeline(response.position.timeline);
  out.set_index(response.position.index);
  out.set_hash(response.position.hash);
  out.set_compacted(response.position.compacted);
  out.set_hash_at_requested_index(response.hash_at_requested_index);
  out.set_met_gap(response.met_gap);
  out.set_through_main(response.through.main);
  out.set_through_sub(response.through.sub);
  for (const RecordCopy& record : response.records) {
    pintlepb::RecordResponse::Record& added = *out.add_records();
    added.set_main(record.id.revision.main);
    added.set_sub(record.id.revision.sub);
    added.set_pair(std::string(*record.value));
  }
}

bool FromProto(const pintlepb::RecordResponse& in, RecordResponse& response) {
  response = {.position = {in.timeline(), in.index(), in.hash(), in.compacted()},
              .hash_at_requested_index = in.hash_at_requested_index(),
              .met_gap = in.met_gap(),
              .through = {in.through_main(), in.through_sub()},
              .records = {}};
  for (const pintlepb::RecordResponse::Record& record : in.records()) {
    const kv::Revision revision{record.main(), record.sub()};
    kv::KeyValueView pair;
    if (!IsRecordRevision(revision) || !kv::ParseKeyValue(record.pair(), pair) ||
        pair.key.empty() || pair.mod_revision != revision.main)
      return false;
    response.records.push_back({{revision, pair.version == 0}, base::SharedBytes(record.pair())});
  }
  return IsRecordRevision(response.through);
}

}  // namespace pintle::server::replica
