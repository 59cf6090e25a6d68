// The readers of data.mdb that run before LMDB opens it, and in its repair. The input is a list of changes to a small store, each
// offset:u24 mask:u8, because no short input is a file of LMDB. The readers must end, and stay within their pages.
#include <sys/mman.h>
#include <unistd.h>

#include "../store/fixture.h"
#include "store/lmdb/last_commit.h"
#include "store/lmdb/store_file.h"
#include "target.h"

namespace {

using namespace inkmesh;
using namespace inkmesh::store;
using fuzz::expect;

constexpr std::size_t kChangedBytes = 128 << 10;

std::string make_sample() {
  const TemporaryFolder folder;
  {
    const auto lmdb = open_lmdb(folder);
    Strokes strokes;
    for (unsigned channel = 0; channel < 70; ++channel)
      strokes.push_back(make_stroke("drawing_" + std::to_string(channel), "ws1~00000000", 1));
    const Append append = append_of(strokes);
    expect(lmdb->append_with_meta({&append}, {{"long", std::string(5'000, 'n')}}).result == WriteResult::ok);
  }
  return PageFile(folder.file(), kChangedBytes, PageFile::Access::fast).read(0, 2, {});
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  static const std::string sample = make_sample();
  static const Descriptor memory(memfd_create("data.mdb", MFD_CLOEXEC));
  std::string changed = sample;
  for (std::size_t at = 0; at + 4 <= size; at += 4) {
    char& byte = changed.at((bytes[at] + 256U * bytes[at + 1] + 65'536U * bytes[at + 2]) % kChangedBytes);
    byte = static_cast<char>(byte ^ bytes[at + 3]);
  }
  expect(write_all(memory.get(), changed, 0) == 0);
  const std::string path = "/proc/self/fd/" + std::to_string(memory.get());
  PageFile file(path, page_bytes_of(path), PageFile::Access::fast);
  const bool is_accepted = outline_damage(file, changed.size()).empty();
  const auto outline = find_last_commit(file, changed.size());
  expect(is_accepted ? outline.has_value() : changed != sample);
  try {
    unsigned strokes = 0;
    StoreFile stored(path);
    stored.check([&strokes](const StrokePtr&) { ++strokes; }, [](double) {});
    // The tables of a newer format cannot be checked against each other. The commands refuse such a file.
    expect(stored.has_newer_format() ? changed != sample : strokes == 70);
  } catch (const FileDamaged&) {
    expect(changed != sample);
  }
  if (!outline) return 0;
  for (const auto& [name, tree] : outline->tables) {
    TreeVisitor visitor;
    TreeWalk(file, visitor).run(tree);
    expect(!visitor.has_lost || changed != sample);
  }
  return 0;
}
