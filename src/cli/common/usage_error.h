#pragma once

#include <cstddef>
#include <stdexcept>
#include <string>

namespace inkmesh::cli {

/// A mistake in the command line. what() explains it to the operator. The program ends with kUsage.
struct UsageError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Collects the mistakes in a file. A file of another kind has one in every line, so only the first ones are shown.
class Mistakes {
 public:
  void add(const std::string& place, const std::string& text) {
    if (++count_ <= kShownMax) text_ += (text_.empty() ? "" : "\n") + place + ": " + text;
  }

  void throw_if_any() const {
    if (count_ > kShownMax) throw UsageError(text_ + "\nand " + std::to_string(count_ - kShownMax) + " more errors");
    if (count_ > 0) throw UsageError(text_);
  }

 private:
  static constexpr std::size_t kShownMax = 10;

  std::string text_;
  std::size_t count_ = 0;
};

}  // namespace inkmesh::cli
