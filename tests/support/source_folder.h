// Where tests find the files of the repository.
#pragma once

namespace inkmesh {

/// An absolute path. It has an object of its own, so that all other objects are the same in each checkout.
const char* source_folder();

}  // namespace inkmesh
