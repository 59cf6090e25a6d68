// Reads updates, and checks all that they contain: what a node accepts goes to every client, and must not harm one.
//
//     update     number of clients; for each: number of structs, client, first clock, structs. Then deletions:
//                number of clients; for each: client, number of ranges, ranges (clock, length)
//     struct     one byte: the content, and the bits below. For GC (0) and Skip (10) the length follows
//     item       left neighbour if kLeftBit, right one if kRightBit; without both: parent, and a key if kKeyBit. Then content
//     parent     1 and the name that the app has given to a type, or 0 and the id of the item that is the type
//
//     content                bytes                                   length in clocks
//     1 deleted              length                                  as written
//     2 JSON, 8 any          number of values, values                that number
//     4 string               text                                    its units of UTF-16
//     3 binary               bytes                                   1
//     5 embed, 6 format      JSON; a key and JSON                    1
//     7 type                 kind, and a name for some kinds         1
//     9 document             its id, options                         1
#include "services/yjs/update_reader.h"

#include "base/json_scanner.h"

namespace inkmesh::yjs {
namespace {

void check_json(Lib0Reader& in, std::string_view text) {
  JsonScanner scanner(text, kDepthMax);
  JsonSlice value;
  if (scanner.value(value) && scanner.end()) return;
  in.fail(scanner.too_deep() ? kTooDeep : "a value that is not JSON", scanner.too_deep());
}

void check_type(Lib0Reader& in) {
  constexpr std::uint64_t kXmlElement = 3;
  constexpr std::uint64_t kXmlHook = 5;
  constexpr std::uint64_t kTypeMax = 6;
  const std::uint64_t type = in.number();
  if (type > kTypeMax) in.fail("a type of an unknown kind");
  if (type == kXmlElement || type == kXmlHook) in.text();
}

/// A document within the document: its id, and its options, which are an object.
void check_document(Lib0Reader& in) {
  in.text();
  if (in.ok() && !in.at_end() && static_cast<unsigned char>(*in.position()) != 118) {
    in.fail("a document without options");
  }
  in.skip_any();
}

/// Reads the content of `part`: its length in clocks, and its bytes.
void read_content(Lib0Reader& in, Struct& part) {
  const char* begin = in.position();
  part.length = 1;
  switch (part.content) {
    case Content::collected:
    case Content::deleted:
      part.length = in.number();
      return;
    case Content::string:
      part.bytes = in.text(part.length);
      return;
    case Content::json:
    case Content::any:
      part.length = in.number();
      begin = in.position();
      for (Clock left = part.length; left > 0 && in.ok(); --left) {
        if (part.content == Content::any) {
          in.skip_any();
        } else if (const std::string_view text = in.text(); text != "undefined") {
          check_json(in, text);
        }
      }
      break;
    case Content::binary:
      in.bytes();
      break;
    case Content::format:
      in.text();
      [[fallthrough]];
    case Content::embed:
      check_json(in, in.text());
      break;
    case Content::type:
      check_type(in);
      break;
    case Content::document:
      check_document(in);
      break;
  }
  part.bytes = in.since(begin);
}

Id read_id(Lib0Reader& in) {
  const YjsClient client = in.number();
  return {client, in.number()};
}

/// The neighbour or parent of an item. A client has made it before the item, or knows it from others.
Id read_earlier(Lib0Reader& in, const Id& item) {
  const Id earlier = read_id(in);
  if (earlier.client == item.client && earlier.clock >= item.clock) in.fail("an item that refers to a later one");
  return earlier;
}

void read_place(Lib0Reader& in, unsigned info, Struct& part) {
  part.has_left = (info & kLeftBit) != 0;
  part.has_right = (info & kRightBit) != 0;
  if (part.has_left) part.left = read_earlier(in, part.id);
  if (part.has_right) part.right = read_earlier(in, part.id);
  if (part.has_left || part.has_right) return;
  const char* const begin = in.position();
  const std::uint64_t is_named = in.number();
  if (is_named > 1) in.fail("an item without a place");
  if (is_named == 1) {
    in.text();
  } else {
    read_earlier(in, part.id);
  }
  part.has_key = (info & kKeyBit) != 0;
  if (part.has_key) in.text();
  part.parent = in.since(begin);
}

/// Format v2 has a zero, nine columns with their lengths, and the rest. The column of texts is never empty.
bool is_format_v2(std::string_view bytes) {
  constexpr int kColumns = 9;
  constexpr int kTextColumn = 5;
  Lib0Reader in(bytes);
  if (in.byte() != 0) return false;
  for (int column = 0; column < kColumns; ++column) {
    if (in.bytes().empty() && column == kTextColumn) return false;
  }
  return !in.at_end();
}

/// A sync message of y-protocols has a zero, its step, and an update with its length.
bool is_sync_message(std::string_view bytes) {
  Lib0Reader in(bytes);
  if (in.byte() != 0) return false;
  const std::uint8_t step = in.byte();
  return (step == 1 || step == 2) && !in.bytes().empty() && in.at_end();
}

}  // namespace

/// False: the client is out of order.
bool UpdateReader::begin_client(YjsClient client) {
  const bool is_in_order = client < next_.client;
  if (!is_in_order) is_regular_ = false;
  --clients_left_;
  next_ = {client, 0};
  return is_in_order;
}

void UpdateReader::read_struct(Struct& part, bool& is_skip) {
  const unsigned info = in_.byte();
  const unsigned content = info & kContentBits;
  part = Struct();
  part.id = next_;
  is_skip = content == kSkip;
  if (is_skip || content == static_cast<unsigned>(Content::collected)) {
    if (info != content) is_regular_ = false;  // Yjs ignores the other bits
    part.length = in_.number();
  } else if (content > static_cast<unsigned>(Content::document)) {
    in_.fail("a struct of an unknown kind");
  } else {
    part.content = static_cast<Content>(content);
    read_place(in_, info, part);
    read_content(in_, part);
  }
  if (part.length > kNumberMax - next_.clock) in_.fail("a struct of a wrong length");
  if (part.length == 0) is_regular_ = false;
  next_.clock += part.length;
}

bool UpdateReader::next_struct(Struct& part) {
  while (section_ == Section::structs && in_.ok()) {
    if (parts_left_ > 0) {
      --parts_left_;
      bool is_skip = false;
      read_struct(part, is_skip);
      if (in_.ok() && !is_skip && part.length > 0) return true;
    } else if (clients_left_ > 0) {
      parts_left_ = in_.number();
      // A merge needs memory for each restart.
      if (!begin_client(in_.number()) && ++restarts_ > kPartsMax) {
        in_.fail("an update with more than 400,000 clients out of order", true);
      }
      next_.clock = in_.number();
    } else {
      section_ = Section::deletions;
      clients_left_ = in_.number();
      next_ = {kNumberMax + 1, 0};
    }
  }
  return false;
}

bool UpdateReader::next_deletion(ClockRange& range) {
  while (section_ == Section::deletions && in_.ok()) {
    if (parts_left_ > 0) {
      --parts_left_;
      const Clock begin = in_.number();
      const Clock length = in_.number();
      if (length > kNumberMax - begin) in_.fail("a deletion of a wrong length");
      if (length == 0 || begin < next_.clock) is_regular_ = false;
      next_.clock = begin + length;
      range = {{next_.client, begin}, next_.clock};
      if (in_.ok() && length > 0) return true;
    } else if (clients_left_ > 0) {
      begin_client(in_.number());
      parts_left_ = in_.number();
    } else {
      finish();
    }
  }
  return false;
}

/// Two other formats often start like a short update. Yjs would apply that start, and lose the content without an error.
void UpdateReader::finish() {
  section_ = Section::end;
  if (in_.at_end()) return;
  is_regular_ = false;
  trailing_bytes_ = update_.size() - in_.since(update_.data()).size();
  if (is_format_v2(update_)) in_.fail("an update in format v2, which Y.convertUpdateFormatV2ToV1() converts");
  if (is_sync_message(update_)) in_.fail("a message of y-protocols instead of the update within it");
}

}  // namespace inkmesh::yjs
