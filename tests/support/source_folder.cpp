#include "support/source_folder.h"

const char* inkmesh::source_folder() {
  return INKMESH_SOURCE_DIR;
}
