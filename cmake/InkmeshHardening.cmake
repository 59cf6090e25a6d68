# For every program that a release offers.
#
# Debian's hardening flags: `dpkg-buildflags` with hardening=+all. Its compilers make position-independent programs by default.
target_compile_definitions(inkmesh_common INTERFACE _FORTIFY_SOURCE=2)
target_compile_options(inkmesh_common INTERFACE -fstack-protector-strong -Werror=format-security)
target_link_options(inkmesh_common INTERFACE LINKER:-z,relro,-z,now)
# glibc fortifies only optimized code, and warns otherwise.
set_property(SOURCE src/cli/program.cpp TARGET_DIRECTORY inkmesh_cli APPEND PROPERTY COMPILE_OPTIONS -U_FORTIFY_SOURCE)
