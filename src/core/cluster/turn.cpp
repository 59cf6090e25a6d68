#include "core/cluster/turn.h"

namespace inkmesh::core {

void Turn::log_repeated(Severity severity, const std::string& cause, std::string text) {
  if (repeated_.take(cause, severity, text, ms())) log(severity, std::move(text));
}

void Turn::log_left_out() {
  for (auto& [severity, text, lines] : repeated_.counted(ms())) {
    const std::uint64_t others = lines - 1;
    if (others != 0)
      text += " (and " + std::to_string(others) + " more such " + (others == 1 ? "line" : "lines") + " in 10 s)";
    log(severity, std::move(text));
  }
}

}  // namespace inkmesh::core
