// Counts refused requests, and checked tokens. All threads of a server share one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "access/token.h"
#include "base/mutex.h"
#include "inkmesh/effect.h"
#include "server/refusal_counts.h"

namespace inkmesh::server {

/// Any thread.
class RefusalCounter {
 public:
  /// An answer with that HTTP status. Nothing is counted below 400.
  void count(RefusedAs as, int status);
  void count_message(ErrorCode code);
  /// The node closes a WebSocket with that code. Nothing is counted unless it refuses a message.
  void count_close(std::uint16_t code);
  /// `result`: of access::access_with() for the token that a client has just sent.
  void count_token(const access::TokenChecker* tokens, const std::optional<std::string>& token,
                   const std::variant<access::Access, std::string>& result);

  /// Tokens are checked with these keys from now on. Null: the cluster has no `auth`.
  void note_keys(const std::shared_ptr<const access::TokenChecker>& tokens, std::int64_t now_s);

  RequestRefusals requests() const;
  TokenCounts tokens() const;

 private:
  /// Those before the last reload that has removed one.
  struct FormerKeys {
    std::shared_ptr<const access::TokenChecker> tokens;
    std::int64_t until_s = 0;
  };

  TokenFault fault_of(const access::TokenChecker& tokens, const std::string& token, const std::string& reason) const;
  bool is_signed_after_removal(const std::string& token) const;

  mutable Mutex mutex_;
  RequestRefusals requests_ GUARDED_BY(mutex_) = {};
  TokenCounts tokens_ GUARDED_BY(mutex_);
  std::shared_ptr<const access::TokenChecker> keys_ GUARDED_BY(mutex_);
  FormerKeys former_ GUARDED_BY(mutex_);
};

}  // namespace inkmesh::server
