// Answers as bytes. The pairs in them are the store's own encoded bytes, spliced in: nothing of a
// reply is built as a Protobuf object and encoded again. Field numbers: proto/etcd/rpc.proto.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "kv/command.h"
#include "server/replica/local_member.h"

namespace pintle::server::etcd {

// What every answer's header says besides the revision.
struct HeaderFacts {
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  uint64_t raft_term = 0;
};

// `term` is that of the state that the response describes, and never Raft's current one: clients
// such as Patroni recognize a member that is behind by it.
HeaderFacts FactsOf(const replica::LocalMember& member, uint64_t term);

// For the answers that are built as Protobuf objects after all: one with only its header set.
template <typename Response>
Response WithHeader(const replica::LocalMember& member, uint64_t term, int64_t revision) {
  const HeaderFacts facts = FactsOf(member, term);
  Response response;
  response.mutable_header()->set_cluster_id(facts.cluster_id);
  response.mutable_header()->set_member_id(facts.member_id);
  response.mutable_header()->set_raft_term(facts.raft_term);
  response.mutable_header()->set_revision(revision);
  return response;
}

template <typename Response>
Response WithHeader(const replica::LocalMember& member, const kv::ReadView& view) {
  return WithHeader<Response>(member, view.term(), view.revision());
}

template <typename Response>
Response WithHeader(const replica::LocalMember& member, const replica::Applied& applied) {
  return WithHeader<Response>(member, applied.raft_term, applied.revision);
}

// A ResponseHeader message, without tag.
std::string EncodeHeader(const HeaderFacts& facts, int64_t revision);

// RangeResponse, PutResponse, DeleteRangeResponse and TxnResponse. Responses nested in the last
// have a header with only the revision; that of a nested transaction is empty.
void AppendResponse(const HeaderFacts& facts, const kv::RangeResult& result, std::string& out);
void AppendResponse(const HeaderFacts& facts, const kv::PutResult& result, std::string& out);
void AppendResponse(const HeaderFacts& facts, const kv::DeleteRangeResult& result,
                    std::string& out);
void AppendResponse(const HeaderFacts& facts, const kv::TxnResult& result, std::string& out);
// Any answer that is nothing but its header (Compact, LeaseRevoke).
std::string EncodeHeaderOnly(const replica::LocalMember& member, const replica::Applied& applied);

// Lends this thread's buffer for one response, so that a small one needs no allocation.
class ResponseBuffer {
 public:
  ResponseBuffer() : text(std::move(spare)) { text.clear(); }
  ~ResponseBuffer() {
    constexpr size_t kMaxKeptBytes = size_t{32} << 10;
    if (text.capacity() <= kMaxKeptBytes) spare = std::move(text);
  }
  ResponseBuffer(const ResponseBuffer&) = delete;
  ResponseBuffer& operator=(const ResponseBuffer&) = delete;

  std::string text;

 private:
  static inline thread_local std::string spare;
};

}  // namespace pintle::server::etcd
