// The files that `inkmesh import` takes. Each is read, or refused with a message that names the file.
#include <string>

#include "cli/common/usage_error.h"
#include "cli/formats/drawing_file.h"
#include "cli/formats/scene.h"
#include "target.h"

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace inkmesh;
  try {
    const std::string text = cli::text_of_drawing(fuzz::text_of(bytes, size), "file");
    if (cli::is_scene(text)) {
      cli::read_scene(text, "file");
    } else {
      cli::read_drawing_file(text, "file");
    }
  } catch (const cli::UsageError& error) {
    fuzz::expect(std::string(error.what()).rfind("file:", 0) == 0);
  }
  return 0;
}
