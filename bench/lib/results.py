"""How the benchmarks report: Markdown tables for people, and build/NAME.json for bench/chart."""

import json
import os
from collections.abc import Iterable, Sequence

import cluster as deploy


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = ["| " + " | ".join(row) + " |" for row in [header, *rows]]
    return "\n".join([lines[0], "|" + "---|" * len(header), *lines[1:], ""])


def figure(value: float) -> str:
    """About three significant digits."""
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def save_ratios(name: str, title: str, ratios: dict[str, float]) -> None:
    """A ratio is the other server's cost divided by Pintle's."""
    with open(os.path.join(deploy.ROOT, "build", name + ".json"), "w", encoding="utf-8") as file:
        json.dump({"title": title, "ratios": ratios}, file, indent=1)
