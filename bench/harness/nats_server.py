"""Provides the program of the rivals `nats` and `jetstream`. Debian 12's NATS 2.9 cannot flush each write, so it is Debian 13's."""
from __future__ import annotations

import os
import subprocess
import tempfile
from pathlib import Path

UNPACKED = Path(__file__).resolve().parents[2] / "build" / "bench" / "nats"
SOURCE = "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian trixie main\n"
PROGRAM = Path(os.environ.get("NATS_SERVER", UNPACKED / "usr" / "sbin" / "nats-server")).resolve()


def prepare() -> None:
    """Unpacks the package. The machine's own sources and packages stay as they are."""
    if PROGRAM.exists():
        return
    if "NATS_SERVER" in os.environ:
        raise RuntimeError(f"NATS_SERVER names {PROGRAM}, which does not exist")
    with tempfile.TemporaryDirectory(prefix="nats-") as name:
        folder = Path(name)
        (folder / "lists" / "partial").mkdir(parents=True)
        (folder / "sources.list").write_text(SOURCE)
        apt = ["apt-get", "-qq", f"-oDir::Etc::sourcelist={folder}/sources.list", "-oDir::Etc::sourceparts=/dev/null",
               f"-oDir::State::lists={folder}/lists", f"-oDir::Cache={folder}", "-oAPT::Sandbox::User=root"]
        subprocess.run([*apt, "update"], check=True)
        subprocess.run([*apt, "download", "nats-server"], cwd=folder, check=True)
        UNPACKED.mkdir(parents=True, exist_ok=True)
        subprocess.run(["dpkg-deb", "--extract", *folder.glob("*.deb"), UNPACKED], check=True)
