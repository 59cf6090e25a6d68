# The store checks and repairs data.mdb page by page, without LMDB (src/store/lmdb/lmdb_pages.cpp). It knows the layout of LMDB 0.9 on
# 64-bit little-endian machines, and would call any other store damaged. So the build refuses other targets.
if(NOT CMAKE_SIZEOF_VOID_P EQUAL 8 OR NOT CMAKE_CXX_BYTE_ORDER STREQUAL "LITTLE_ENDIAN")
  message(FATAL_ERROR "inkmesh needs a 64-bit little-endian target, such as x86-64 or arm64, because the format of its store depends on it. "
                      "This compiler has pointers of ${CMAKE_SIZEOF_VOID_P} bytes, and the byte order ${CMAKE_CXX_BYTE_ORDER}. "
                      "On a Raspberry Pi, install the 64-bit system.")
endif()

find_path(LMDB_INCLUDE_DIR lmdb.h REQUIRED)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${LMDB_INCLUDE_DIR}/lmdb.h)
file(STRINGS ${LMDB_INCLUDE_DIR}/lmdb.h lmdb_version REGEX "^#define[ \t]+MDB_VERSION_(MAJOR|MINOR|PATCH)[ \t]")
string(REGEX MATCHALL "[0-9]+" lmdb_version "${lmdb_version}")
list(JOIN lmdb_version "." lmdb_version)
# LMDB's development branch calls itself 0.9.70, and has the same pages. Higher numbers are precursors of 1.0. require_known_lmdb() in
# src/store/lmdb/lmdb_env.cpp checks the library that is loaded.
if(lmdb_version VERSION_LESS 0.9 OR lmdb_version VERSION_GREATER 0.9.70)
  message(FATAL_ERROR "inkmesh needs LMDB 0.9, but ${LMDB_INCLUDE_DIR}/lmdb.h is of LMDB ${lmdb_version}. LMDB 1.0 and its precursors, "
                      "such as 0.9.90, have another page format. Install a release such as 0.9.31, and name it with "
                      "-DLMDB_INCLUDE_DIR=FOLDER -DLMDB_LIBRARY=FILE.")
endif()
