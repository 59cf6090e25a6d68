# Profile-guided and link-time optimization, for scripts/package. It builds twice in one folder, because GCC finds a profile, and
# the functions in it, by the paths of the object and its source. INKMESH_PROFILE names the stage:
#   generate  the program counts its branches and calls, and adds them to a .gcda file beside each object when it exits
#   use       the program is optimized for these counts

if(NOT INKMESH_PROFILE MATCHES "^(generate|use)$")
  message(FATAL_ERROR "This build has two stages, with a training run between them. Run scripts/package.")
endif()
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  message(FATAL_ERROR "The package is built with g++, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID}. "
                      "Unset CXX, and remove ${CMAKE_BINARY_DIR}.")
endif()

# What decides which functions and branches there are must be the same in both stages.
set(options -include ${CMAKE_SOURCE_DIR}/cmake/instantiate_strings.h)
if(INKMESH_PROFILE STREQUAL generate)
  # The counters cause false warnings.
  list(APPEND options -fprofile-generate -w)
  # These passes run after the counters are inserted, so they do not change the profile. Without them, this stage compiles a third faster.
  list(APPEND options --param=inline-unit-growth=0 --param=large-unit-insns=0 -fno-inline-functions-called-once -fno-tree-pre
    -fno-code-hoisting -fno-gcse -fno-schedule-insns2 -fno-tree-loop-optimize -fno-tree-vectorize -fno-tree-dominator-opts)
  set(link_options -fprofile-generate)
else()
  # A profile of other code is an error by default. Correction repairs the counts that threads have lost to each other. With partial
  # training, code that the training never ran is optimized as in any other build, and not for size.
  list(APPEND options -fprofile-use -Werror=missing-profile -fprofile-correction -fprofile-partial-training)
  list(APPEND options -flto -fno-plt -fomit-frame-pointer)
  # Code is optimized for speed if it is among the first 99.9 % of all that ran. With GCC's 99 %, the workloads at full speed would
  # crowd out what a node does once for each wakeup.
  set(link_options -flto=auto --param=hot-bb-count-ws-permille=999)
endif()

# An interface, so that these options follow those of inkmesh_common, and override them.
add_library(inkmesh_profile INTERFACE)
target_compile_options(inkmesh_profile INTERFACE ${options})
target_link_options(inkmesh_profile INTERFACE ${link_options})

# The other folders are optimized as in the release build.
foreach(folder ${INKMESH_STROKE_FOLDERS})
  target_link_libraries(inkmesh_${folder} PRIVATE inkmesh_profile)
  # ccache would rewrite the paths, and must never answer with an object for another profile.
  set_target_properties(inkmesh_${folder} PROPERTIES CXX_COMPILER_LAUNCHER "")
endforeach()
