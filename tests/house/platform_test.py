"""The build refuses targets and releases of LMDB whose stores inkmesh cannot read."""
import pathlib
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "cmake" / "InkmeshPlatform.cmake"


def refusal(lmdb="0.9.24", pointer_bytes=8, order="LITTLE_ENDIAN"):
    with tempfile.TemporaryDirectory() as folder:
        parts = zip(("MAJOR", "MINOR", "PATCH"), lmdb.split("."))
        header = "".join(f"#define MDB_VERSION_{name}\t{number}\n" for name, number in parts)
        (pathlib.Path(folder) / "lmdb.h").write_text(header)
        command = ["cmake", f"-DLMDB_INCLUDE_DIR={folder}", f"-DCMAKE_SIZEOF_VOID_P={pointer_bytes}",
                   f"-DCMAKE_CXX_BYTE_ORDER={order}", "-P", str(SCRIPT)]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
    return " ".join(result.stderr.split()) if result.returncode != 0 else ""


class Platform(unittest.TestCase):
    def test_lmdb_with_the_known_pages_is_accepted(self):
        for version in ("0.9.24", "0.9.33", "0.9.70"):
            self.assertEqual(refusal(lmdb=version), "")

    def test_other_lmdb_is_refused(self):
        for version in ("0.9.90", "1.0.0", "1.1.24"):
            self.assertIn(f"is of LMDB {version}.", refusal(lmdb=version))

    def test_other_targets_are_refused(self):
        self.assertIn("64-bit little-endian", refusal(pointer_bytes=4))
        self.assertIn("64-bit little-endian", refusal(order="BIG_ENDIAN"))


if __name__ == "__main__":
    unittest.main()
