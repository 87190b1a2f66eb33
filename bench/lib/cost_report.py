"""The table and the summary of bench/costs."""

import statistics
from dataclasses import dataclass

from bench.lib.results import figure, table

# Pintle cannot be much faster in these. A login is bcrypt, and the others pay once, at the first read, for what upstream
# paid at the write.
EXEMPT = ("auth-login", "migrated-list-first", "migrated-list-metadata-first", "converted-list-first", "openapi-v3-index-first")
TITLES = {"pintle": "Pintle", "baseline": "Baseline", "upstream": "Upstream"}


@dataclass(frozen=True)
class Cost:
    microseconds: float
    megabytes: int
    error: str = ""


Results = dict[str, dict[str, Cost]]  # by server, and then by row


def row_names(results: Results) -> list[str]:
    return list(dict.fromkeys(name for costs in results.values() for name in costs))


def valid(results: Results, server: str, name: str) -> Cost | None:
    cost = results[server].get(name)
    return cost if cost and not cost.error else None


def ratios(results: Results, other: str) -> dict[str, float]:
    """The other server's CPU time over Pintle's, for the rows that succeeded on both."""
    return {name: theirs.microseconds / ours.microseconds for name in row_names(results)
            if (ours := valid(results, "pintle", name)) and (theirs := valid(results, other, name))}


def cost_table(results: Results) -> str:
    others = {server: ratios(results, server) for server in results if server != "pintle"}
    rows = []
    for name in row_names(results):
        costs = [valid(results, server, name) for server in results]
        rows.append([name, *(figure(cost.microseconds) if cost else "failed" for cost in costs),
                     *(figure(each[name]) if name in each else "–" for each in others.values()),
                     " / ".join(str(cost.megabytes) if cost else "–" for cost in costs)])
    return table(["Row", *(f"{TITLES[server]}, µs" for server in results),
                  *(f"{TITLES[server]} over Pintle" for server in others), "Peak MB"], rows)


def summary(by_row: dict[str, float]) -> list[str]:
    """Of the ratios to upstream."""
    def named(chosen: dict[str, float]) -> str:
        return ", ".join(f"{name} ({figure(chosen[name])})" for name in sorted(chosen, key=lambda name: chosen[name]))
    exempt = {name: ratio for name, ratio in by_row.items() if name.endswith(EXEMPT)}
    counted = {name: ratio for name, ratio in by_row.items() if name not in exempt}
    lines = []
    if counted:
        lines.append(f"The geometric mean of {len(counted)} rows is {statistics.geometric_mean(counted.values()):.1f}.")
    under = {name: ratio for name, ratio in counted.items() if ratio < 2}
    lines.append(f"Rows under 1: {sum(ratio < 1 for ratio in under.values())}. Rows under 2: {len(under)}"
                 + (f": {named(under)}." if under else "."))
    if exempt:
        lines.append(f"Exempt, and not counted: {named(exempt)}.")
    return lines
