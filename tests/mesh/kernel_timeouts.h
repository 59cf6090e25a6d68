// Links have TCP_USER_TIMEOUT in these tests, as in a node. The kernel measures it in real time, whatever a test has done to the clock.
#pragma once

namespace inkmesh::mesh {

/// New links have no such timeout while this exists. It is only for tests that show that something else ends a link.
class WithoutKernelTimeout {
 public:
  WithoutKernelTimeout();
  ~WithoutKernelTimeout();
  WithoutKernelTimeout(const WithoutKernelTimeout&) = delete;
  WithoutKernelTimeout& operator=(const WithoutKernelTimeout&) = delete;
};

}  // namespace inkmesh::mesh
