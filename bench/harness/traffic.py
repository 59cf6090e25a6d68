"""Checks the traffic between nodes: strokes go to the right nodes, once."""
from __future__ import annotations

import json
import time
import urllib.request
from typing import Any

# If no other node needs a stroke, the traffic must be below this share of its size. The rest is for heartbeats and the like.
NOTHING = 0.01
# The traffic for a copy must be below this multiple of the stroke's JSON. It includes names, numbers and a confirmation.
ONCE = 2.0


def options(running: Any) -> list[str]:
    """The options of bench_load that measure traffic between the processes of a cluster."""
    if len(running.urls) == 1:
        return []
    found: list[str] = []
    for option, ports in (("--link-port", running.link_ports), ("--gossip-port", running.gossip_ports)):
        if ports:
            found += [option, *map(str, ports)]
    if running.homes is not None:
        found += ["--homes", str(running.homes)]
    return found


def stored(urls: list[str]) -> int:
    """The number of strokes in all stores."""
    total = 0
    for url in urls:
        with urllib.request.urlopen(f"http{url.removeprefix('ws')}/status", timeout=5) as answer:
            total += json.load(answer)["store"]["strokes"]
    return total


def wait_for_stored(urls: list[str], expected: int, tries: int = 40) -> int:
    """Waits up to two seconds until the stores have `expected` strokes. Returns the number."""
    found = stored(urls)
    for _ in range(tries):
        if found >= expected:
            break
        time.sleep(0.05)
        found = stored(urls)
    return found


def check(result: dict[str, Any], running: Any, workload: Any) -> None:
    """Checks that each stroke is stored at its author's node, its homes and nodes with readers, and at no other node."""
    figures = result["figures"]
    if "all_copies" not in figures:
        return
    # Homes may store a stroke after its last delivery.
    expected = figures["all_strokes"] + figures["all_copies"]
    found = wait_for_stored(running.urls, expected)
    figures["stored_copies"] = found - figures["all_strokes"]
    if found != expected:
        result["failures"].append(f"the stores have {found} copies of strokes; expected {expected}")
    if figures["all_copies"] == 0 and figures["link_bytes_per_stroke"] > NOTHING * figures["stroke_bytes"]:
        result["failures"].append(f"{figures['link_bytes_per_stroke']:.1f} bytes between nodes for each stroke, although no "
                                  "other node needs it")
    per_copy = figures.get("link_bytes_per_copy", 0)
    if workload.counts_bytes and per_copy > ONCE * figures["stroke_bytes"]:
        result["failures"].append(f"{per_copy:.0f} bytes between nodes for each copy of {figures['stroke_bytes']:.0f}")
