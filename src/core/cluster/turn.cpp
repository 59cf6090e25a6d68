#include "core/cluster/turn.h"

#include "core/cluster/timing.h"

namespace inkmesh::core {

void Turn::log_repeated(Severity severity, const std::string& cause, std::string text) {
  const auto [it, is_new] = repeated_.try_emplace(cause);
  Repeated& repeated = it->second;
  if (is_new) {
    repeated.logged_ms = ms();
    log(severity, std::move(text));
    return;
  }
  ++repeated.left_out;
  repeated.latest = {severity, std::move(text)};
}

void Turn::log_left_out() {
  for (auto it = repeated_.begin(); it != repeated_.end();) {
    Repeated& repeated = it->second;
    if (ms() < repeated.logged_ms + kLogRepeatedMs) {
      ++it;
    } else if (repeated.left_out == 0) {
      it = repeated_.erase(it);
    } else {
      const std::uint64_t others = std::exchange(repeated.left_out, 0) - 1;
      if (others != 0)
        repeated.latest.text +=
            " (and " + std::to_string(others) + " more such " + (others == 1 ? "line" : "lines") + " in 10 s)";
      repeated.logged_ms = ms();
      emit(std::exchange(repeated.latest, {}));
      ++it;
    }
  }
}

}  // namespace inkmesh::core
