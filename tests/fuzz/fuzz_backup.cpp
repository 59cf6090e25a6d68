// The request and the answer of POST /backup, and a backup's manifest: refused, or the one whose bytes these are.
#include "cli/backup/manifest.h"
#include "target.h"
#include "wire/mesh_codec.h"

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace inkmesh;
  const auto text = fuzz::text_of(bytes, size);
  if (const auto request = wire::decode_backup_request(text)) fuzz::expect(wire::encode(*request) == text);
  if (const auto answer = wire::decode_backup_answer(text))
    fuzz::expect(wire::decode_backup_answer(wire::encode(*answer)).has_value());
  const auto manifest = cli::decode_manifest(text);
  if (!manifest) return 0;
  const std::string written = manifest->entry().value;
  fuzz::expect(cli::decode_manifest(written).value().entry().value == written);
  for (const auto& [node, position] : manifest->positions)
    fuzz::expect(wire::decode_backup_request(wire::encode(BackupRequest{{node}, CopiesWanted{position}})).has_value());
  return 0;
}
