// The codes of close frames.
#pragma once

#include <cstdint>

namespace inkmesh {

// With their names in IANA's registry (RFC 6455, section 11.7).
constexpr std::uint16_t kCloseNormal = 1000;
constexpr std::uint16_t kCloseProtocolError = 1002;
constexpr std::uint16_t kCloseUnsupportedData = 1003;
constexpr std::uint16_t kCloseInvalidPayload = 1007;
constexpr std::uint16_t kCloseMessageTooBig = 1009;
constexpr std::uint16_t kCloseServiceRestart = 1012;
constexpr std::uint16_t kCloseTryAgainLater = 1013;
constexpr std::uint16_t kCloseUnauthorized = 4401;  ///< our own: the client has no valid token
// For Yjs clients. After a code from 4400 to 4499 they do not come back (y-websocket, `shouldReconnect`).
constexpr std::uint16_t kCloseBadRequest = 4400;  ///< no Yjs client sends that
constexpr std::uint16_t kCloseForbidden = 4403;   ///< the client may not open the document
constexpr std::uint16_t kCloseNoToken = 4408;   ///< a Hocuspocus client has sent no valid token in time. It comes back
constexpr std::uint16_t kCloseGone = 4410;      ///< the document was deleted
constexpr std::uint16_t kCloseTooLarge = 4413;  ///< the client would send the same message again after 1009
// After others they do.
constexpr std::uint16_t kCloseExpired = 4501;  ///< the token has expired: the app gives the client another one

}  // namespace inkmesh
