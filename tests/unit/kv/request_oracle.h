// What Protobuf makes of a KV request, to judge kv/request_parser.h by.
#pragma once

#include <cstdint>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "kv/request_parser.h"
#include "proto/etcd/rpc.pb.h"

namespace pintle::kv::testing {

// Both sides write a request's fields in the same order.
class RequestText {
 public:
  std::string text() const { return out_.str(); }

  void Add(const RangeRequest& r) {
    Fields("range", r.range.key, r.range.end, r.limit, r.revision, r.sort_order, r.sort_target,
           r.serializable, r.keys_only, r.count_only, r.min_mod_revision, r.max_mod_revision,
           r.min_create_revision, r.max_create_revision);
  }
  void Add(const etcdserverpb::RangeRequest& r) {
    Fields("range", r.key(), r.range_end(), r.limit(), r.revision(),
           Known(r.sort_order(), etcdserverpb::RangeRequest::SortOrder_MAX),
           Known(r.sort_target(), etcdserverpb::RangeRequest::SortTarget_MAX), r.serializable(),
           r.keys_only(), r.count_only(), r.min_mod_revision(), r.max_mod_revision(),
           r.min_create_revision(), r.max_create_revision());
  }
  void Add(const PutRequest& r) {
    Fields("put", r.key, r.value, r.lease.value(), r.prev_kv, r.ignore_value, r.ignore_lease);
  }
  void Add(const etcdserverpb::PutRequest& r) {
    Fields("put", r.key(), r.value(), r.lease(), r.prev_kv(), r.ignore_value(), r.ignore_lease());
  }
  void Add(const DeleteRangeRequest& r) { Fields("delete", r.range.key, r.range.end, r.prev_kv); }
  void Add(const etcdserverpb::DeleteRangeRequest& r) {
    Fields("delete", r.key(), r.range_end(), r.prev_kv());
  }
  void Add(const TxnRequest& r) { Txn(r.compares, r.success, r.failure); }
  void Add(const etcdserverpb::TxnRequest& r) { Txn(r.compare(), r.success(), r.failure()); }

 private:
  void Add(const Compare& c) {
    Fields("compare", c.result, c.target, c.range.key, c.range.end, c.number, c.value);
  }
  void Add(const etcdserverpb::Compare& c) {
    using Proto = etcdserverpb::Compare;
    int64_t number = 0;
    if (c.target() == Proto::VERSION) number = c.version();
    if (c.target() == Proto::CREATE) number = c.create_revision();
    if (c.target() == Proto::MOD) number = c.mod_revision();
    if (c.target() == Proto::LEASE) number = c.lease();
    Fields("compare", Known(c.result(), Proto::CompareResult_MAX),
           Known(c.target(), Proto::CompareTarget_MAX), c.key(), c.range_end(), number, c.value());
  }
  void Add(const std::shared_ptr<TxnRequest>& nested) {
    if (nested != nullptr) Add(*nested);
  }
  void Add(const TxnOp& op) {
    std::visit([this](const auto& each) { Add(each); }, op);
  }
  void Add(const etcdserverpb::RequestOp& op) {
    if (op.has_request_range()) Add(op.request_range());
    if (op.has_request_put()) Add(op.request_put());
    if (op.has_request_delete_range()) Add(op.request_delete_range());
    if (op.has_request_txn()) Add(op.request_txn());
  }

  template <typename... Lists>
  void Txn(const Lists&... lists) {
    const auto list = [this](const auto& items) {
      out_ << '[';
      for (const auto& item : items) {
        Add(item);
        out_ << ';';
      }
      out_ << ']';
    };
    (list(lists), ...);
  }
  template <typename... Values>
  void Fields(const Values&... values) {
    (Field(values), ...);
  }
  template <typename Value>
  void Field(const Value& value) {
    if constexpr (std::is_convertible_v<Value, std::string_view>) {
      out_ << std::string_view(value).size() << ':' << std::string_view(value) << ' ';
    } else {
      out_ << static_cast<int64_t>(value) << ' ';
    }
  }
  static int Known(int number, int last) { return number >= 0 && number <= last ? number : 0xff; }

  std::ostringstream out_;
};

struct Parsed {
  std::string ours = "invalid";
  std::string protobufs = "invalid";
};

template <typename Request, typename Proto>
Parsed ParseBothWays(std::string_view bytes) {
  const auto text_of = [](const auto& request) {
    RequestText text;
    text.Add(request);
    return text.text();
  };
  Parsed parsed;
  if (Request request; ParseRequest(bytes, request)) parsed.ours = text_of(request);
  if (Proto proto; proto.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    parsed.protobufs = text_of(proto);
  return parsed;
}

// `kind` chooses among the four requests.
inline Parsed ParseBothWays(unsigned kind, std::string_view bytes) {
  switch (kind % 4) {
    case 0:
      return ParseBothWays<RangeRequest, etcdserverpb::RangeRequest>(bytes);
    case 1:
      return ParseBothWays<PutRequest, etcdserverpb::PutRequest>(bytes);
    case 2:
      return ParseBothWays<DeleteRangeRequest, etcdserverpb::DeleteRangeRequest>(bytes);
    default:
      return ParseBothWays<TxnRequest, etcdserverpb::TxnRequest>(bytes);
  }
}

}  // namespace pintle::kv::testing
