// What tests do differently in a build with a sanitizer.
#pragma once

namespace inkmesh {

// GCC defines macros for its sanitizers, and Clang has features.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool kSanitized = true;
#elif defined(__has_feature)
inline constexpr bool kSanitized = __has_feature(address_sanitizer) || __has_feature(thread_sanitizer);
#else
inline constexpr bool kSanitized = false;
#endif

/// The length of a random search. The release build runs all rounds. A sanitizer is several times slower, and repeats the first quarter.
constexpr unsigned random_rounds(unsigned all) {
  return kSanitized ? (all + 3) / 4 : all;
}

}  // namespace inkmesh
