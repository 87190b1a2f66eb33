// WritePuts: the puts that a command may run. Those of both branches of a transaction count, since
// either may run, but each key only once. It points into the command. A plain value; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "kv/auth/authorize.h"
#include "kv/command.h"
#include "kv/read_view.h"

namespace pintle::server::replica {

class WritePuts {
 public:
  explicit WritePuts(const kv::Command& command) {
    std::visit([this](const auto& each) { Add(each); }, command);
  }

  struct Put {
    const kv::PutRequest* largest = nullptr;
    bool copies_value = false;  // one of the key's puts has ignore_value
  };
  const std::map<std::string_view, Put>& by_key() const { return puts_; }
  bool has_deletion() const { return has_deletion_; }

 private:
  void Add(const kv::PutRequest& put) {
    auto& [largest, copies_value] = puts_[put.key];
    copies_value |= put.ignore_value;
    if (largest == nullptr || largest->value.size() < put.value.size()) largest = &put;
  }
  void Add(const kv::DeleteRangeRequest&) { has_deletion_ = true; }
  void Add(const std::shared_ptr<kv::TxnRequest>& nested) { Add(*nested); }
  void Add(const kv::TxnRequest& txn) {
    for (const kv::TxnOps* branch : {&txn.success, &txn.failure}) {
      for (const kv::TxnOp& op : *branch) std::visit([this](const auto& each) { Add(each); }, op);
    }
  }
  void Add(const auto&) {}

  std::map<std::string_view, Put> puts_;
  bool has_deletion_ = false;
};

// A write that apply will deny must not count as in flight, or it would get another client's writes
// rejected meanwhile.
inline bool MayWrite(const kv::ReadView& view, const kv::auth::Caller& caller,
                     const kv::Command& command) {
  return AuthorizeEarly(view.auth(), caller, command).ok();
}

}  // namespace pintle::server::replica
