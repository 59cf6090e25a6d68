// A function for each dialect. make_dialect() (generator/dialect.h) selects one by name.
#pragma once

#include <memory>

#include "generator/dialect.h"

namespace inkmesh::bench {

std::unique_ptr<Dialect> make_inkmesh_dialect();
std::unique_ptr<Dialect> make_floor_dialect();
// These do not escape names. Channels and clients may only have letters, digits, '-' and '_'.
std::unique_ptr<Dialect> make_ws_redis_dialect();
std::unique_ptr<Dialect> make_socketio_dialect();
std::unique_ptr<Dialect> make_nats_dialect();
std::unique_ptr<Dialect> make_jetstream_dialect();

}  // namespace inkmesh::bench
