#include "server/frame_reader.h"

#include <memory>
#include <system_error>

#include "base/close_codes.h"

namespace inkmesh::server {
namespace {

SharedBytes bytes_of(const Message& frame) {
  return std::make_shared<const std::string>(frame.get_header() + frame.get_payload());
}

}  // namespace

FrameReader::FrameReader(bool compressed) : Processor(make_processor()) {
  if (compressed) m_permessage_deflate.allow();
}

FrameReader::Step FrameReader::read(char* data, std::size_t size, std::size_t bytes_max) {
  namespace error = websocketpp::processor::error;
  set_max_message_size(bytes_max);
  Step step;
  std::error_code fault;
  step.bytes = consume(reinterpret_cast<std::uint8_t*>(data), size, fault);
  // websocketpp lets a text end within a character if its last frame is a continuation.
  if (!fault && ready() && !m_current_msg->validator.complete()) fault = error::make_error_code(error::invalid_utf8);
  if (fault) {
    step.violation = {error::to_ws(fault), fault.message()};
  } else if (ready()) {
    step.message = get_message();
  }
  return step;
}

SharedBytes FrameReader::control_frame(websocket::Opcode opcode, const std::string& payload) const {
  const auto frame = std::make_shared<Message>();
  return prepare_control(static_cast<Message::opcode>(opcode), payload, frame) ? nullptr : bytes_of(*frame);
}

SharedBytes FrameReader::close_frame(const CloseFrame& close) const {
  const auto frame = std::make_shared<Message>();
  return prepare_close(close.code, close.reason, frame) ? nullptr : bytes_of(*frame);
}

CloseFrame answer_to_close(const std::string& payload) {
  std::error_code fault;
  const std::uint16_t code = websocketpp::close::extract_code(payload, fault);
  if (fault) return {kCloseProtocolError, "Invalid close code"};
  std::string reason = websocketpp::close::extract_reason(payload, fault);
  if (fault) return {kCloseProtocolError, "Invalid close reason"};
  return {code == websocketpp::close::status::no_status ? kCloseNormal : code, std::move(reason)};
}

bool ends_connection(std::uint16_t close_code) {
  return websocketpp::close::status::terminal(close_code);
}

}  // namespace inkmesh::server
