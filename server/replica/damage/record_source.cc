#include "server/replica/damage/record_source.h"

#include <utility>

#include "kv/record/record.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/damage/missing_records.h"

namespace pintle::server::replica {
namespace {

void ReadRecordPage(const kv::BackendReader& content, const RecordRequest& request,
                    RecordResponse& response) {
  size_t bytes = 0;
  const auto take = [&](std::string_view key, std::string_view value) {
    response.records.push_back({*kv::ParseRecordKey(key), base::SharedBytes(value)});
    bytes += key.size() + value.size();
    return bytes < RecordResponse::kPageBytes;
  };
  const auto skip = [&](const kv::Gap&, const absl::Status&) { return response.met_gap = true; };
  for (const kv::RevisionSpan& span : request.spans) {
    if (!kv::ScanAroundGaps(content, span, take, skip).ok()) response.met_gap = true;
    const bool full = bytes >= RecordResponse::kPageBytes;
    response.through = full ? response.records.back().id.revision : span.last;
    if (full) return;
  }
}

}  // namespace

StorePosition RecordSource::position() const {
  kApplyThread.Check();
  const kv::Store& store = deps_.store.store();
  return {.timeline = deps_.cluster.timeline()->id,
          .index = store.sequence().value(),
          .hash = store.hash(),
          .compacted = store.finished_compaction()};
}

void RecordSource::Respond(RecordRequest request, PeerHandler::Respond respond) {
  if (requests_ >= kMaxRequests) return;
  ++requests_;
  deps_.apply_mailbox.Post([this, request = std::move(request),
                            respond = std::make_shared<PeerHandler::Respond>(std::move(respond))] {
    kApplyThread.Check();
    RecordResponse response;
    std::shared_ptr<const kv::BackendReader> content;
    std::shared_ptr<const kv::ReadView> view = deps_.store.store().view();
    if (kept_ && !deps_.repair.usable()) {
      response = {kept_->position, kept_->chain.At(request.index)};
      content = kept_->content;
      view = kept_->view;
    } else if (!deps_.repair.corrupt()) {
      response = {position(), deps_.store.chain().At(request.index)};
      content = deps_.store.store().NewSnapshot();
    }
    deps_.snapshot_mailbox.Post([this, request, respond, content, view, response]() mutable {
      if (content != nullptr) ReadRecordPage(*content, request, response);
      if (view->revision() < request.spans.back().last.main) response.met_gap = true;
      if (request.compacted > response.position.compacted &&
          DropCompacted(response.records, request.compacted, *view))
        response.position.compacted = request.compacted;
      --requests_;
      pintlepb::PeerResponse message;
      ToProto(response, *message.mutable_records());
      (*respond)(message);
    });
  });
}

void RecordSource::KeepDuringRebuild() {
  kApplyThread.Check();
  if (deps_.repair.usable())
    kept_ = {deps_.store.store().NewSnapshot(), deps_.store.store().view(), position(),
             deps_.store.chain()};
}

void RecordSource::ReleaseKept() {
  kApplyThread.Check();
  kept_.reset();
}

}  // namespace pintle::server::replica
