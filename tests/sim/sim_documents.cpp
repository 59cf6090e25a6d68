#include "sim_documents.h"

#include <type_traits>
#include <variant>

namespace inkmesh::sim {
namespace {

/// With these sizes a few people cause merges, and most of these are made while further edits come.
constexpr node::DocumentSizes kSizes{12, 100, 2};
constexpr SimUs kJobUsMax = 50_ms;

template <typename News, typename = void>
struct IsForSeveral : std::false_type {};
template <typename News>
struct IsForSeveral<News, std::void_t<decltype(News::to)>> : std::true_type {};

}  // namespace

SimDocuments::SimDocuments(const ClientName& process, Random random, Server& server, Ports ports)
    : documents_(process, kSizes), random_(random), server_(server), ports_(std::move(ports)) {}

void SimDocuments::ask(server::DocumentRequest&& request) {
  requests_.push_back(std::move(request));
  ports_.wake();
}

bool SimDocuments::take(const Event& event, MonotonicMs now_ms) {
  if (const auto* closed = std::get_if<ConnClosed>(&event)) {
    if (documents_.serves(closed->conn)) documents_.on_closed(closed->conn, now_ms);
    return false;
  }
  const auto* credit = std::get_if<SendCredit>(&event);
  if (credit == nullptr || !documents_.serves(credit->conn)) return false;
  documents_.on_credit(*credit, now_ms);
  return true;
}

template <typename News>
bool SimDocuments::is_mine(const News& news) const {
  ConnId conn = 0;
  if constexpr (IsForSeveral<News>::value) {
    conn = news.to->front();
  } else {
    conn = news.conn;
  }
  return (conn & kConnDocumentBit) != 0 || documents_.serves(conn);
}

bool SimDocuments::take(Effect& effect, MonotonicMs now_ms) {
  return std::visit(
      [&](auto& news) {
        using News = std::decay_t<decltype(news)>;
        if constexpr (std::is_constructible_v<node::DocumentNews, News>) {
          if (!is_mine(news)) return false;
          documents_.take(node::DocumentNews(std::move(news)), now_ms);
          return true;
        } else if constexpr (std::is_same_v<News, SendGoAway>) {
          // A document stays where its people are. They are sent away, too.
          return (news.conn & kConnDocumentBit) != 0;
        } else {
          return false;
        }
      },
      effect);
}

void SimDocuments::turn(MonotonicMs now_ms, bool node_is_away) {
  for (node::DocumentResult& result : std::exchange(results_, {}))
    documents_.take(result, now_ms);
  for (server::DocumentRequest& request : std::exchange(requests_, {}))
    documents_.take(std::move(request), now_ms);
  documents_.advance(now_ms, node_is_away);
  for (Event& event : documents_.take_events())
    ports_.feed(std::move(event));
  // These people write less than the size at which a node stops reading: there are no pauses.
  node::DocumentOutput output = documents_.take_output();
  for (const SendCredit& credit : output.credits)
    ports_.feed(credit);
  for (const server::Outgoing& outgoing : output.frames)
    server_.send_frames(outgoing.to, outgoing.frames, outgoing.credit_bytes);
  for (const node::DocumentOutput::Close& close : output.closes)
    server_.end(close.conn);
  for (const node::DocumentJob& job : output.jobs) {
    ports_.later(random_.below(kJobUsMax), [this, result = job.run()] {
      results_.push_back(result);
      ports_.wake();
    });
  }
}

}  // namespace inkmesh::sim
