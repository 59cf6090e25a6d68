// The program in the portable archive. There deploy/release/launcher.c starts it through the archive's own dynamic loader, with the
// archive's own C library and OpenSSL.
#pragma once

namespace inkmesh::cli {

/// If the launcher has started this process, keeps its libraries from loading this machine's modules, which were built for other
/// releases of them. Call it first, before there are threads.
void adapt_to_archive();

/// The file to execute for another process of this program. In the archive, /proc/self/exe is only the loader.
const char* own_program();

}  // namespace inkmesh::cli
