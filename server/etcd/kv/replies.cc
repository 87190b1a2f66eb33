#include "server/etcd/kv/replies.h"

#include <memory>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "base/byte_codec.h"

namespace pintle::server::etcd {
namespace {

using base::AppendMessageField;
using base::WireFields;

constexpr uint32_t kHeaderField = 1;  // of every response
constexpr size_t kFixedResponseBytes = 64;

// That of a nested response has no facts.
WireFields HeaderFields(const HeaderFacts& facts, int64_t revision) {
  WireFields header;
  header.Integer(1, facts.cluster_id).Integer(2, facts.member_id);
  header.Integer(3, static_cast<uint64_t>(revision)).Integer(4, facts.raft_term);
  return header;
}

// Takes the place of a string, to find the size of a nested message.
struct SizeCounter {
  void append(std::string_view bytes) { size += bytes.size(); }
  size_t size = 0;
};

template <typename Out>
void PutFields(Out& out, const WireFields& fields) {
  if (!fields.bytes().empty()) out.append(fields.bytes());
}

template <typename Out>
void PutMessage(Out& out, uint32_t field, std::string_view message) {
  PutFields(out, WireFields().Message(field, message.size()));
  out.append(message);
}

template <typename Out>
void PutBody(Out& out, const kv::RangeResult& result) {
  for (const kv::EncodedKeyValue& pair : result.kvs) PutMessage(out, 2, *pair);
  PutFields(
      out,
      WireFields().Integer(3, result.more ? 1 : 0).Integer(4, static_cast<uint64_t>(result.count)));
}

template <typename Out>
void PutBody(Out& out, const kv::PutResult& result) {
  if (result.prev_kv != nullptr) PutMessage(out, 2, *result.prev_kv);
}

template <typename Out>
void PutBody(Out& out, const kv::DeleteRangeResult& result) {
  PutFields(out, WireFields().Integer(2, static_cast<uint64_t>(result.deleted)));
  for (const kv::EncodedKeyValue& pair : result.prev_kvs) PutMessage(out, 3, *pair);
}

template <typename Out>
void PutBody(Out& out, const kv::TxnResult& result);

template <typename Result>
const Result& Unwrapped(const Result& result) {
  return result;
}
const kv::TxnResult& Unwrapped(const std::shared_ptr<kv::TxnResult>& nested) { return *nested; }

// A ResponseOp, whose `field` holds the response.
template <typename Out, typename Result>
void PutNested(Out& out, uint32_t field, const Result& result) {
  const WireFields header = HeaderFields({}, result.revision);
  SizeCounter body;
  PutBody(body, result);
  const size_t size = 2 + header.bytes().size() + body.size;
  WireFields front;
  front.Message(3, 1 + base::VarintSize(size) + size).Message(field, size);
  PutFields(out, front.Message(kHeaderField, header.bytes().size()));
  PutFields(out, header);
  if constexpr (std::is_same_v<Out, SizeCounter>) {
    out.size += body.size;
  } else {
    PutBody(out, result);
  }
}

template <typename Out>
void PutBody(Out& out, const kv::TxnResult& result) {
  PutFields(out, WireFields().Integer(2, result.succeeded ? 1 : 0));
  for (const kv::TxnOpResult& response : result.responses) {
    const auto field = static_cast<uint32_t>(response.index()) + 1;  // as in TxnOpResult
    std::visit([&](const auto& each) { PutNested(out, field, Unwrapped(each)); }, response);
  }
}

// A long list is not to be copied as it grows.
void ReserveFor(const std::vector<kv::EncodedKeyValue>& pairs, std::string& out) {
  size_t size = out.size() + kFixedResponseBytes;
  for (const kv::EncodedKeyValue& pair : pairs) size += pair->size() + 6;
  if (size > out.capacity()) out.reserve(size);
}

template <typename Result>
void PutResponse(const HeaderFacts& facts, const Result& result, std::string& out) {
  PutMessage(out, kHeaderField, HeaderFields(facts, result.revision).bytes());
  PutBody(out, result);
}

}  // namespace

HeaderFacts FactsOf(const replica::LocalMember& member, uint64_t term) {
  const replica::LocalMember::Identity now = member.identity();
  return {.cluster_id = now.cluster_id, .member_id = now.member_id, .raft_term = term};
}

std::string EncodeHeader(const HeaderFacts& facts, int64_t revision) {
  return std::string(HeaderFields(facts, revision).bytes());
}

void AppendResponse(const HeaderFacts& facts, const kv::RangeResult& result, std::string& out) {
  ReserveFor(result.kvs, out);
  PutResponse(facts, result, out);
}

void AppendResponse(const HeaderFacts& facts, const kv::PutResult& result, std::string& out) {
  PutResponse(facts, result, out);
}

void AppendResponse(const HeaderFacts& facts, const kv::DeleteRangeResult& result,
                    std::string& out) {
  ReserveFor(result.prev_kvs, out);
  PutResponse(facts, result, out);
}

void AppendResponse(const HeaderFacts& facts, const kv::TxnResult& result, std::string& out) {
  if (result.responses.size() != 1 || !std::holds_alternative<kv::PutResult>(result.responses[0])) {
    SizeCounter body;
    PutBody(body, result);
    out.reserve(out.size() + kFixedResponseBytes + body.size);
  }
  PutResponse(facts, result, out);
}

std::string EncodeHeaderOnly(const replica::LocalMember& member, const replica::Applied& applied) {
  std::string out;
  AppendMessageField(out, kHeaderField,
                     EncodeHeader(FactsOf(member, applied.raft_term), applied.revision));
  return out;
}

}  // namespace pintle::server::etcd
