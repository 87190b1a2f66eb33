// What it costs to encode and decode an AppendEntries: in the layout of raft_codec.h, and as
// protobuf. Both start and end with a raft::Message, and reuse their buffers.
#include <benchmark/benchmark.h>

#include <string>
#include <variant>

#include "base/check.h"
#include "bench/micro/raft_frames.pb.h"
#include "server/replica/peers/raft_codec.h"

namespace pintle::server::replica {
namespace {

// The arguments are the number of entries and the size of each.
raft::Message AppendOf(const benchmark::State& state) {
  raft::AppendEntries append{.previous = {raft::Term(7), raft::Index(5'000'000)},
                             .commit_index = raft::Index(5'000'000)};
  const base::SharedBytes payload(std::string(static_cast<size_t>(state.range(1)), 'x'));
  for (raft::EntryId id = append.previous; std::ssize(append.entries) < state.range(0);) {
    id.index = id.index + 1;
    append.entries.push_back({id, raft::EntryKind::kNormal, payload});
  }
  return {raft::MemberId(1), raft::MemberId(2), raft::Term(7), append};
}

void ToSchema(const raft::Message& message, pintlebench::RaftMessage& out) {
  const auto& append = std::get<raft::AppendEntries>(message.body);
  out.set_from(message.from.value());
  out.set_to(message.to.value());
  out.set_term(message.term.value());
  auto& body = *out.mutable_append_entries();
  body.set_previous_term(append.previous.term.value());
  body.set_previous_index(append.previous.index.value());
  body.set_commit_index(append.commit_index.value());
  body.clear_entries();
  for (const raft::Entry& entry : append.entries) {
    auto& added = *body.add_entries();
    added.set_term(entry.id.term.value());
    added.set_index(entry.id.index.value());
    added.set_kind(static_cast<uint32_t>(entry.kind));
    added.mutable_payload()->assign(entry.bytes());
  }
}

raft::Message FromSchema(const pintlebench::RaftMessage& in, base::ByteArena& arena) {
  const auto& body = in.append_entries();
  raft::AppendEntries append{
      .previous = {raft::Term(body.previous_term()), raft::Index(body.previous_index())},
      .commit_index = raft::Index(body.commit_index())};
  append.entries.reserve(static_cast<size_t>(body.entries_size()));
  for (const auto& entry : body.entries()) {
    append.entries.push_back({{raft::Term(entry.term()), raft::Index(entry.index())},
                              static_cast<raft::EntryKind>(entry.kind()),
                              arena.Join({entry.payload()})});
  }
  return {raft::MemberId(in.from()), raft::MemberId(in.to()), raft::Term(in.term()),
          std::move(append)};
}

void FixedLayout(benchmark::State& state) {
  const raft::Message sent = AppendOf(state);
  std::string bytes;
  for ([[maybe_unused]] auto round : state) {
    bytes.clear();
    EncodeMessage(sent, bytes);
    raft::Message received;
    PINTLE_CHECK(DecodeMessage(bytes, received), "the message comes back");
    benchmark::DoNotOptimize(received);
  }
}

void Protobuf(benchmark::State& state) {
  const raft::Message sent = AppendOf(state);
  std::string bytes;
  pintlebench::RaftMessage out;
  pintlebench::RaftMessage in;
  base::ByteArena arena;
  for ([[maybe_unused]] auto round : state) {
    ToSchema(sent, out);
    out.SerializeToString(&bytes);
    PINTLE_CHECK(in.ParseFromString(bytes), "the message comes back");
    raft::Message received = FromSchema(in, arena);
    benchmark::DoNotOptimize(received);
  }
}

BENCHMARK(FixedLayout)->Args({1, 256})->Args({100, 256})->Args({100, 4096});
BENCHMARK(Protobuf)->Args({1, 256})->Args({100, 256})->Args({100, 4096});

}  // namespace
}  // namespace pintle::server::replica
