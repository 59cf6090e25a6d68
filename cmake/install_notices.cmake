# Installs the file `copyright`, with the licenses of everything in the program. INKMESH_BUILD names the build folder.

set(file $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/doc/inkmesh/copyright)
execute_process(COMMAND python3 -B ${CMAKE_CURRENT_LIST_DIR}/../deploy/release/notices.py program ${INKMESH_BUILD}
  OUTPUT_VARIABLE text ERROR_VARIABLE reason RESULT_VARIABLE status)
if(status EQUAL 0)
  file(WRITE ${file} "${text}")
elseif(INKMESH_IN_PACKAGE)
  message(FATAL_ERROR "The package would lack the licenses of its libraries (status: ${status}). ${reason}")
else()
  message(WARNING "${file} has only inkmesh's own license, so do not pass this installation on (status: ${status}). ${reason}")
endif()
