// The names that each request may have, on every transport. A request with another name, or with one name twice, is refused before it is
// read. To add a field, add its name here. A test holds docs/openapi.yaml to this table.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inkmesh::wire {

/// The name of a field. Each publish compares some dozens of them, so a short name is also packed into one number.
class FieldName {
 public:
  // Implicit: a name stands for its text.
  constexpr FieldName(std::string_view text = {}) : text_(text), packed_(std::min(text.size(), kPackedBytes + 1)) {
    for (std::size_t at = 0; at < std::min(text.size(), kPackedBytes); ++at)
      packed_ |= std::uint64_t{static_cast<unsigned char>(text[at])} << (8 * (at + 1));
  }
  constexpr FieldName(const char* text) : FieldName(std::string_view(text)) {}
  FieldName(const std::string& text) : FieldName(std::string_view(text)) {}

  constexpr operator std::string_view() const {
    return text_;
  }
  bool is(const FieldName& other) const {
    return packed_ == other.packed_ && (text_.size() <= kPackedBytes || text_ == other.text_);
  }

 private:
  static constexpr std::size_t kPackedBytes = 7;

  std::string_view text_;
  std::uint64_t packed_;  ///< the size in the lowest byte, and then the first bytes of the text
};

/// A list of names, written with a space between them.
class Names {
 public:
  static constexpr std::size_t kCountMax = 12;

  // Implicit, so that the table has plain strings.
  constexpr Names(const char* words = "") {
    for (std::string_view rest = words; !rest.empty();) {
      const std::string_view name = rest.substr(0, rest.find(' '));
      names_.at(count_++) = name;
      rest.remove_prefix(std::min(rest.size(), name.size() + 1));
    }
  }

  const FieldName* begin() const {
    return names_.data();
  }
  const FieldName* end() const {
    return names_.data() + count_;
  }
  /// kCountMax if the list lacks the name.
  std::size_t index_of(const FieldName& name) const {
    for (std::size_t index = 0; index < count_; ++index) {
      if (names_[index].is(name)) return index;
    }
    return kCountMax;
  }
  bool has(const FieldName& name) const {
    return index_of(name) != kCountMax;
  }
  std::vector<std::string> texts() const;

 private:
  std::array<FieldName, kCountMax> names_{};
  std::size_t count_ = 0;
};

struct RequestFields {
  enum class Form {
    query,     ///< `names` are parameters, and there is no body
    json,      ///< `names` are the fields of a JSON body or a WebSocket message, and there are no parameters
    bytes,     ///< `names` are parameters, and the handler reads the body
    unchecked  ///< anything is allowed
  };

  Form form;
  Names names = {};
  Names unused = {};  ///< allowed where `names` are, and without an effect
};

/// Names that any request may have, without an effect: those of apps, and the cache busters of jQuery and htmx.
bool is_free_name(std::string_view name);

/// A caller's name for an error message, or a placeholder if it could be a token or a key.
std::string shown_name(std::string_view name);

/// The error for a name that `known` lacks, with the nearest known name. `noun`: "field" or "parameter".
std::string unknown_name(const char* noun, std::string_view name, const Names& known);

namespace takes {

constexpr auto query = RequestFields::Form::query;
constexpr auto json = RequestFields::Form::json;

// clang-format off

// WebSocket messages. An error repeats the `id` of any of them. A received stroke may be published again as it is.
inline constexpr RequestFields kHello       {json, "type id client token name color"};
inline constexpr RequestFields kToken       {json, "type id token"};
inline constexpr RequestFields kPing        {json, "type id"};
inline constexpr RequestFields kSubscribe   {json, "type id channel cursor since last live"};
inline constexpr RequestFields kPublish     {json, "type id channel op data removes retry replace", "origin first seq ts client user duplicate"};
inline constexpr RequestFields kSignal      {json, "type id channel data key to"};
inline constexpr RequestFields kChannelOnly {json, "type id channel"};

// HTTP routes. wiring/routes.cpp names one of these in each row.
inline constexpr RequestFields kNothing     {query};
inline constexpr RequestFields kBytes       {RequestFields::Form::bytes};
inline constexpr RequestFields kHistory     {query, "cursor since last before plain removed"};
inline constexpr RequestFields kEvents      {query, "cursor since last live plain once wait token lastEventId", "evs_preamble evs_buffer_size_limit"};
inline constexpr RequestFields kStrokeBody  {json,  "client op data removes retry replace", "type channel origin first seq ts user duplicate"};
inline constexpr RequestFields kSignalBody  {json,  "client data key to"};
inline constexpr RequestFields kShapeBody   {json,  "fields", "id complete"};
inline constexpr RequestFields kShapePatch  {json,  "fields unset", "id complete"};
inline constexpr RequestFields kShapeStep   {json,  "changes"};
inline constexpr RequestFields kShapeChange {json,  "method id fields unset"};  ///< one of those `changes`
inline constexpr RequestFields kWelcome     {query, "client"};
inline constexpr RequestFields kStatus      {query, "node channel"};
inline constexpr RequestFields kGiveUp      {query, "nodes"};
inline constexpr RequestFields kChanges     {query, "cursor prefix limit"};
inline constexpr RequestFields kChannels    {query, "prefix after limit order"};
inline constexpr RequestFields kDocuments   {query, "prefix after limit"};
inline constexpr RequestFields kVersions    {query, "at before recorded"};
inline constexpr RequestFields kFiles       {query, "after limit"};
inline constexpr RequestFields kConnections {query, "channel room user"};
inline constexpr RequestFields kRevocation  {json,  "sub jti before until"};
inline constexpr RequestFields kLink        {json,  "channel room right reset link keep_history"};
inline constexpr RequestFields kShownCode   {json,  "channel room code link"};
inline constexpr RequestFields kTypedCode   {json,  "code"};
inline constexpr RequestFields kAccess      {query, "channel room"};
/// For addresses to which others add parameters: pages, Yjs sockets, and health checks, whose refusal would take the node out of service.
inline constexpr RequestFields kAnything    {RequestFields::Form::unchecked};

// clang-format on

}  // namespace takes

}  // namespace inkmesh::wire
