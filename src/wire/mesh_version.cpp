// In a file of its own, so that a test can link the program with another version.
#include "wire/mesh_codec.h"

#ifndef INKMESH_MESH_VERSION
#define INKMESH_MESH_VERSION 7
#endif

const std::uint8_t inkmesh::wire::kMeshVersion = INKMESH_MESH_VERSION;
