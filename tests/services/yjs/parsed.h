// Short ways to read and write updates in tests.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "reference.h"
#include "samples.h"
#include "services/yjs/outline.h"
#include "services/yjs/summary.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs::test {

/// `bytes` must outlive the update.
inline Update parsed(const std::string& bytes) {
  auto update = read(bytes);
  if (const auto* refusal = std::get_if<Refusal>(&update)) {
    ADD_FAILURE() << to_hex(bytes) << ": " << refusal->reason;
    return {};
  }
  return std::get<Update>(std::move(update));
}

inline Outline outlined(const std::string& bytes) {
  auto outline = outline_of(bytes);
  if (const auto* refusal = std::get_if<Refusal>(&outline)) {
    ADD_FAILURE() << to_hex(bytes) << ": " << refusal->reason;
    return {};
  }
  return std::get<Outline>(std::move(outline));
}

inline SharedBytes shared(std::string bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

/// Why the update is refused. Empty: it is not.
inline std::string refusal_of(std::string_view bytes) {
  const auto update = read(bytes);
  const auto* refusal = std::get_if<Refusal>(&update);
  return refusal == nullptr ? "" : refusal->reason;
}

/// An update in which `client` types at `clock`, behind its own last letter.
inline Update typed(YjsClient client, Clock clock, std::string_view letters) {
  constexpr std::string_view kParent = "\x01\x01t";
  Struct part;
  part.id = {client, clock};
  part.length = letters.size();
  part.content = Content::string;
  part.has_left = clock > 0;
  if (part.has_left) {
    part.left = {client, clock - 1};
  } else {
    part.parent = kParent;
  }
  part.bytes = letters;
  return {{part}, {}};
}

inline Summary summary_of(const Update& update) {
  Summary summary;
  summary.add(update);
  return summary;
}

}  // namespace inkmesh::yjs::test
