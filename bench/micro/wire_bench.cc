// Compares the protobuf code that is written by hand with generated code (proto/README.md).
#include <benchmark/benchmark.h>

#include <string>

#include "kv/request_parser.h"
#include "proto/etcd/rpc.pb.h"
#include "proto/parse.h"
#include "proto/pintle/state.pb.h"
#include "server/etcd/kv/replies.h"
#include "server/kube/storage/store_txn.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server {
namespace {

constexpr char kKey[] = "/registry/pods/default/web-5d78c9869d-x2k4p";
constexpr size_t kValueBytes = 2048;

kube::StoreTxn Update() {
  return {.guards = {{kKey, 1000}}, .puts = {{kKey, std::string(kValueBytes, 'v'), {}}}};
}

kv::RangeResult HundredPairs() {
  kv::RangeResult result;
  result.kvs.assign(100, kv::ShareKeyValue({kKey, std::string(kValueBytes, 'v'), 1, 2, 3, {}}));
  return result;
}

void ParseTxnByHand(benchmark::State& state) {
  const std::string bytes = kube::EncodeTxn(Update());
  while (state.KeepRunning()) {
    kv::TxnRequest request;
    benchmark::DoNotOptimize(kv::ParseRequest(bytes, request));
  }
}

void ParseTxnGenerated(benchmark::State& state) {
  const std::string bytes = kube::EncodeTxn(Update());
  while (state.KeepRunning()) {
    etcdserverpb::TxnRequest request;
    benchmark::DoNotOptimize(proto::Parse(bytes, request));
  }
}

void AuthorByHand(benchmark::State& state) {
  const std::string bytes = kube::EncodeTxn(Update(), "alice");
  const replica::DecodedProposal proposal{
      .request_id = 1, .caller = kv::auth::Caller::Cluster(), .body = bytes};
  while (state.KeepRunning()) benchmark::DoNotOptimize(replica::AuthorOf(proposal));
}

void AuthorGenerated(benchmark::State& state) {
  const std::string bytes = kube::EncodeTxn(Update(), "alice");
  while (state.KeepRunning()) {
    pintlepb::RequestNotes notes;
    benchmark::DoNotOptimize(proto::Parse(bytes, notes));
  }
}

void RangeResponseByHand(benchmark::State& state) {
  const kv::RangeResult result = HundredPairs();
  while (state.KeepRunning()) {
    std::string out;
    etcd::AppendResponse({}, result, out);
    benchmark::DoNotOptimize(out);
  }
}

void RangeResponseGenerated(benchmark::State& state) {
  const kv::RangeResult result = HundredPairs();
  while (state.KeepRunning()) {
    etcdserverpb::RangeResponse response;
    for (const kv::EncodedKeyValue& pair : result.kvs) proto::Parse(*pair, *response.add_kvs());
    benchmark::DoNotOptimize(response.SerializeAsString());
  }
}

BENCHMARK(ParseTxnByHand);
BENCHMARK(ParseTxnGenerated);
BENCHMARK(AuthorByHand);
BENCHMARK(AuthorGenerated);
BENCHMARK(RangeResponseByHand);
BENCHMARK(RangeResponseGenerated);

}  // namespace
}  // namespace pintle::server
