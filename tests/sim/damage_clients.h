// DamageClients: requests of every kind that reads or needs stored values, to damaged members.
//
// A request may fail with DATA_LOSS or UNAVAILABLE. Any other response must be that of the
// reference store. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "proto/etcd/rpc.pb.h"
#include "tests/sim/reference_store.h"
#include "tests/sim/simulation.h"

namespace pintle::sim {

class DamageClients {
 public:
  // Counts and violations go to `outcome`.
  DamageClients(const Settings& settings, ReferenceStore& reference, Outcome& outcome);

  // Each sends one request, within a step of that member.
  void Call(SimMember& machine);
  void Put(SimMember& machine);
  void Hash(SimMember& machine);

  void Stopping(const SimMember& machine) { watches_.erase(machine.place()); }
  // The log index of the newest acknowledged write.
  uint64_t acknowledged() const { return acknowledged_; }

 private:
  struct Watch {
    std::unique_ptr<watch::Subscription> subscription;
    kv::KeyRange range;
    bool prev_kv = false;
    kv::Revision next;
  };

  std::string DrawKey();
  kv::KeyRange DrawRange();
  int64_t DrawRevision(const kv::ReadView& view);
  etcdserverpb::PutRequest DrawPut();
  etcdserverpb::TxnRequest DrawTxn();
  void Write(SimMember& machine);
  void Propose(SimMember& machine, server::replica::RequestKind kind, const std::string& body);
  void LinearizableRead(SimMember& machine);
  void Read(const SimMember& machine, const kv::ReadView& view);
  void PullWatch(SimMember& machine);
  void CheckEvents(const SimMember& machine, Watch& watch, const watch::Batch& batch);
  const kv::Event* NextEvent(const Watch& watch) const;
  void Backup(SimMember& machine);

  // False: there is no response to check.
  bool Responded(const SimMember& machine, const absl::Status& status);
  void Expect(const SimMember& machine, const char* request, const std::string& got,
              const std::string& expected);
  void Fail(const SimMember& machine, const std::string& what);

  const Settings& settings_;
  ReferenceStore& reference_;
  Outcome& outcome_;
  SimRandom random_;
  const bool needs_values_;  // in some writes
  std::map<SimMember::Place, Watch> watches_;
  uint64_t acknowledged_ = 0;
  int64_t last_lease_ = 0;
};

}  // namespace pintle::sim
