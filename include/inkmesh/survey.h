// What back ends can ask a cluster: which drawings have changed, which exist, who is connected, and how a node is doing. A node puts such a
// question to its peers and joins their answers (src/services/surveys). These are the question to one node, and that node's answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "inkmesh/backup.h"
#include "inkmesh/history.h"
#include "inkmesh/merge.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// The most entries of one node's answer.
constexpr std::size_t kEntriesMax = 1000;
/// The most connections of an answer, and the most channels that it names for each.
constexpr std::size_t kConnectionsListedMax = 200;
constexpr std::size_t kOpenChannelsListedMax = 10;
/// Of a prefix. A longer one could match only rooms whose names nodes do not keep.
constexpr std::size_t kPrefixBytesMax = kChannelBytesMax;
/// Of the digest that names a drawing: the first bytes of the SHA-256 of its channel.
constexpr std::size_t kDrawingIdBytes = 16;

/// A drawing or a document as one store has it, or a deletion.
struct DrawingEntry {
  Channel channel = {};         ///< of the drawing, or document_channel(). Empty for a deletion
  std::uint64_t version = 0;    ///< see core::version_of()
  TimeUs ts = 0;                ///< of its newest stroke
  std::string deleted_id = {};  ///< only for a deletion: kDrawingIdBytes
  std::optional<std::uint64_t> bytes =
      {};  ///< only in a SizePage: of the whole drawing, or of a file. Nothing: not measured yet
};

// ---- questions --------------------------------------------------------------------------------------------------------

struct ChangesWanted {
  FeedPosition after = {};
  std::string prefix = {};            ///< of channels and of rooms. See core::passes_filter()
  std::uint64_t limit = kEntriesMax;  ///< 1 to kEntriesMax
};

struct NamesWanted {
  bool of_documents = false;          ///< otherwise of drawings
  std::string prefix = {};            ///< of the channels, or of the rooms
  Channel after = {};                 ///< only channels that sort after this one
  std::uint64_t limit = kEntriesMax;  ///< 1 to kEntriesMax
};

/// A list with sizes (model/drawing_size.h).
struct SizesWanted {
  /// The numbers are sent.
  enum class Kind : std::uint8_t {
    names,    ///< all that `names` selects
    largest,  ///< the `limit` largest drawings and documents that pass `prefix`, the largest first
    files,    ///< those of the drawing `prefix`, by their channels
  };

  Kind kind = Kind::names;
  NamesWanted names = {};
};

struct ConnectionsWanted {
  Channel channel = {};   ///< that they have open: a drawing, or document_channel(). Empty: any or none
  std::string user = {};  ///< empty: any or none
};

/// Asks one node for its GET /status, so that one address is enough to see all nodes.
struct StatusWanted {
  Channel channel = {};  ///< as in `/status?channel=`; may be empty
};

using Question = std::variant<ChangesWanted, ConnectionsWanted, CopiesWanted, StrokesWanted, StatusWanted, LogsGiven,
                              HistoryGiven, SizesWanted, BackupNotice>;

/// `inkmesh backup` or `inkmesh restore` asks it.
inline bool is_for_backup(const Question& question) {
  return std::holds_alternative<CopiesWanted>(question) || std::holds_alternative<StrokesWanted>(question) ||
         std::holds_alternative<LogsGiven>(question) || std::holds_alternative<HistoryGiven>(question) ||
         std::holds_alternative<BackupNotice>(question);
}

// ---- answers ----------------------------------------------------------------------------------------------------------

struct ChangePage {
  std::vector<DrawingEntry> entries = {};
  FeedPosition reached = {};  ///< `after` of the next question
  bool more = false;          ///< the store has later changes
  bool is_reset = false;      ///< `after` is not from this store's past, so the page begins at the start of the feed
};

struct NamePage {
  std::vector<DrawingEntry> entries = {};  ///< by channel
  Channel reached = {};                    ///< `after` of the next question. Empty: there are no more
};

struct SizePage {
  NamePage names = {};
  std::uint64_t drawing_bytes = 0;  ///< for files: the size of their drawing
};

struct ConnectionEntry {
  ClientName client;
  std::string user = {};           ///< empty: it has no token, or one without `sub`
  std::vector<Channel> open = {};  ///< up to kOpenChannelsListedMax
  std::uint64_t open_count = 0;    ///< all of them
};

struct ConnectionPage {
  std::vector<ConnectionEntry> entries = {};  ///< up to kConnectionsListedMax
  std::uint64_t total = 0;                    ///< that match the question
};

struct StatusReport {
  std::string json = {};  ///< empty: it is larger than kStatusBytesMax
};
constexpr std::size_t kStatusBytesMax = std::size_t{2} << 20;

/// In the order of Question.
using Findings = std::variant<ChangePage, ConnectionPage, CopyPage, StrokePage, StatusReport, Receipts, HistoryReceipt,
                              SizePage, BackupNoted>;

// ---- between nodes ----------------------------------------------------------------------------------------------------

/// May be lost or repeated.
struct SurveyQuestion {
  std::uint64_t request = 0;
  Question question;
};

struct SurveyAnswer {
  /// The numbers are sent.
  enum class Quality : std::uint8_t {
    none,     ///< the node cannot answer now, and `findings` says nothing
    partial,  ///< its store may lack strokes that it has helped to acknowledge
    whole,
  };

  std::uint64_t request = 0;
  Quality quality = Quality::none;
  std::uint64_t list_hash = 0;  ///< of the sender's node list in force
  Findings findings = {};
};

}  // namespace inkmesh
