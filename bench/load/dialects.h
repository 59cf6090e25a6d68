// The dialects of the other servers.
#pragma once

#include <memory>

#include "generator/dialect.h"

namespace inkmesh::bench {

/// `name`: inkmesh, floor, ws-redis, socketio, nats or jetstream. Returns nullptr for other names.
std::unique_ptr<Dialect> make_dialect(std::string_view name);

std::unique_ptr<Dialect> make_floor_dialect();
// These do not escape names. Channels and clients may only have letters, digits, '-' and '_'.
std::unique_ptr<Dialect> make_ws_redis_dialect();
std::unique_ptr<Dialect> make_socketio_dialect();
std::unique_ptr<Dialect> make_nats_dialect();
std::unique_ptr<Dialect> make_jetstream_dialect();

}  // namespace inkmesh::bench
