"""Reads callgrind's output, and divides its counts among the stages of a request."""

import re
from collections import Counter, defaultdict
from dataclasses import dataclass, field

# The first pattern that matches a function's name decides. What matches none, such as memcpy, counts for its callers.
STAGES = [
    ("table writing", r"SegmentWriter|TableBuilder|SegmentStore::(Flush|Write)|leveldb::|snappy"),
    ("write-behind", r"WriteBehind|SegmentStore|RecordBuffer|StoreWriter"),
    ("WAL", r"storage::(Wal|EncodeBatch)|LogWriter"),
    ("hash chain", r"NextHash|::EndEntry"),
    ("value cache", r"ValueCache"),
    ("key index", r"CowTree|Key(Index|Entry)::|GarbageBin|Reclaimer"),
    ("watch", r"pintle::watch::|WatchStream|EventMessages"),
    ("decode, apply or read", r"Applier|ApplyWorker|kv::(Store|WriteTxn|\(anonymous namespace\)::ReloadableStore)"),
    ("service, proposals, read gate", r"server::etcd::|RequestIntake|Proposals|ReadGate"),
    ("Raft, peer transport", r"pintle::raft::|Driver|Replica::|Peer"),
    ("HTTP/2, gRPC", r"net::(Http2|Grpc|Hpack|ServerSession|Guarded|Backlog)|nghttp2"),
    ("loop, sockets", r"net::(EventLoop|Connection|Poller)|asio::|ReplicaLoop"),
]
OTHER = "other"
ALLOCATOR = re.compile(r"(tc_)?(malloc|calloc|realloc|new|newarray|memalign|posix_memalign)$|operator new")
MAX_DEPTH = 30


@dataclass
class Profile:
    """By function."""
    instructions: Counter[str] = field(default_factory=Counter)
    allocations: Counter[str] = field(default_factory=Counter)
    callers: defaultdict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))  # with inclusive cost

    def read(self, path: str) -> None:
        """Adds a file that was written with --compress-strings=no."""
        function = callee = ""
        is_call = False
        with open(path, encoding="utf-8", errors="replace") as file:
            for line in file:
                if line.startswith("fn="):
                    function = line[3:].strip()
                elif line.startswith("cfn="):
                    callee = line[4:].strip()
                elif line.startswith("calls="):
                    is_call = True
                    if ALLOCATOR.match(callee) and not ALLOCATOR.match(function):
                        self.allocations[function] += int(line[6:].split()[0])
                elif line[0] in "0123456789+-*":
                    instructions = [*line.split(), "0"][1]
                    if is_call:
                        self.callers[callee][function] += int(instructions)
                    else:
                        self.instructions[function] += int(instructions)
                    is_call = False

    def by_stage(self, counts: Counter[str]) -> dict[str, float]:
        totals = dict.fromkeys([*(stage for stage, _ in STAGES), OTHER], 0.0)
        left: dict[str, float] = dict(counts)
        for _ in range(MAX_DEPTH):
            above: defaultdict[str, float] = defaultdict(float)
            for function, count in left.items():
                stage = stage_of(function)
                callers = self.callers[function]
                if stage is not None or callers.total() == 0:
                    totals[stage or OTHER] += count
                    continue
                for caller, cost in callers.items():
                    above[caller] += count * cost / callers.total()
            left = above
        totals[OTHER] += sum(left.values())
        return totals


def stage_of(function: str) -> str | None:
    name = re.sub(r"\((?!anonymous).*", "", function)  # the types of its parameters say nothing
    if re.match(r"(\S+ )?(std|absl|pintle::base)::", name):
        return None
    return next((stage for stage, pattern in STAGES if re.search(pattern, name)), None)
