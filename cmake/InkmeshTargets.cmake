# The compiler options of all targets, and the function that declares a library.

add_library(inkmesh_common INTERFACE)
target_include_directories(inkmesh_common INTERFACE ${CMAKE_SOURCE_DIR}/include ${CMAKE_SOURCE_DIR}/src)
target_compile_options(inkmesh_common INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wshadow $<$<BOOL:${INKMESH_WERROR}>:-Werror> -fno-omit-frame-pointer -pipe)
target_link_libraries(inkmesh_common INTERFACE Threads::Threads)
if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  # What a mutex guards is used only while it is locked (src/base/mutex.h). GCC's -Wconversion leaves out signs.
  target_compile_options(inkmesh_common INTERFACE -Wthread-safety -Wno-sign-conversion)
elseif(CMAKE_UNITY_BUILD)
  # GCC takes the sources of a batch for headers, whose classes must not have members from an unnamed namespace.
  target_compile_options(inkmesh_common INTERFACE -Wno-subobject-linkage)
  # GCC collects its garbage less often: it needs a tenth less time for a batch, and about 1 GiB.
  target_compile_options(inkmesh_common INTERFACE --param=ggc-min-heapsize=786432 --param=ggc-min-expand=100)
endif()
if(CMAKE_UNITY_BUILD)
  # A batch names its sources by absolute paths. Without them in __FILE__, ccache finds the objects of another checkout.
  target_compile_options(inkmesh_common INTERFACE -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
endif()
if(INKMESH_SANITIZE)
  target_compile_options(inkmesh_common INTERFACE -fsanitize=${INKMESH_SANITIZE} -fno-sanitize-recover=all
    -fsanitize-ignorelist=${CMAKE_SOURCE_DIR}/tests/fuzz/ignore.txt)
  # The quick instruction selector and register allocator compile instrumented code a fifth faster.
  target_compile_options(inkmesh_common INTERFACE "SHELL:-mllvm -fast-isel" "SHELL:-mllvm -optimize-regalloc=false")
  if(INKMESH_SHORT_CI)
    # Inlining only small functions leaves a third less code, and saves another fifth of the time.
    target_compile_options(inkmesh_common INTERFACE "SHELL:-mllvm -inline-threshold=40")
  endif()
  target_link_options(inkmesh_common INTERFACE -fsanitize=${INKMESH_SANITIZE})
endif()

# jemalloc takes less CPU and memory than glibc's malloc (docs/internals/decisions.md). Sanitizers bring their own. No symbol of
# it is used by name, so the linker must be told to keep it.
add_library(inkmesh_jemalloc INTERFACE)
if(NOT INKMESH_SANITIZE)
  find_library(JEMALLOC jemalloc REQUIRED)
  target_link_options(inkmesh_jemalloc INTERFACE LINKER:--no-as-needed)
  target_link_libraries(inkmesh_jemalloc INTERFACE ${JEMALLOC})
endif()

# For code whose speed nobody notices: optimizing it would take most of its time to compile.
set(INKMESH_NOT_OPTIMIZED $<$<CONFIG:RelWithDebInfo>:-O0>)
# For code that no stroke passes through in a node: -O1 compiles a third faster. At that level GCC warns of variables that are
# in fact initialized.
set(INKMESH_LESS_OPTIMIZED "")
if(NOT INKMESH_SANITIZE)
  set(INKMESH_LESS_OPTIMIZED $<$<CONFIG:RelWithDebInfo>:-O1> $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()

# In a unity build, the sources of a target are compiled as one batch. A compiler spends most of its time on headers and templates,
# and the sources of a batch share that work. So they cannot use one name for two things, even in unnamed namespaces.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

# inkmesh_library(NAME [SOURCE...]): a static library. Without sources it has all those in the current folder and below it.
function(inkmesh_library name)
  set(sources ${ARGN})
  if(NOT sources)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
  endif()
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC inkmesh_common)
endfunction()
