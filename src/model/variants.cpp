// The special members of the three large variants, compiled once.
//
// For a std::variant with 35 alternatives, GCC needs several seconds to generate each of them, and would do so again in every source
// that copies, moves or destroys one. So these types derive from their variant, add no data, and only declare these members.
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/mesh_message.h"

namespace inkmesh {

Event::Event() = default;
Event::Event(const Event& other) = default;
Event::Event(Event&& other) noexcept = default;
Event& Event::operator=(const Event& other) = default;
Event& Event::operator=(Event&& other) noexcept = default;
Event::~Event() = default;

Effect::Effect() = default;
Effect::Effect(const Effect& other) = default;
Effect::Effect(Effect&& other) noexcept = default;
Effect& Effect::operator=(const Effect& other) = default;
Effect& Effect::operator=(Effect&& other) noexcept = default;
Effect::~Effect() = default;

LinkMessage::LinkMessage() = default;
LinkMessage::LinkMessage(const LinkMessage& other) = default;
LinkMessage::LinkMessage(LinkMessage&& other) noexcept = default;
LinkMessage& LinkMessage::operator=(const LinkMessage& other) = default;
LinkMessage& LinkMessage::operator=(LinkMessage&& other) noexcept = default;
LinkMessage::~LinkMessage() = default;

}  // namespace inkmesh
