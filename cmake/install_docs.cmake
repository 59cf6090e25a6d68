# Finishes the installed manuals. In the repository they link to files that are not installed, or are installed elsewhere.

set(share $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share)

# `root`: a regular expression for the way from these pages to the root of the repository.
function(unlink_sources pattern root)
  file(GLOB pages ${share}/doc/inkmesh/${pattern})
  foreach(page ${pages})
    file(READ ${page} text)
    string(REGEX REPLACE "\\[([^][]*)\\]\\(${root}([^)#]*)[^)]*\\)" "\\1 (`\\2` in the source code)" text "${text}")
    file(WRITE ${page} "${text}")
  endforeach()
endfunction()
unlink_sources(*.md "\\.\\./")
unlink_sources(*/*.md "\\.\\./\\.\\./")

file(READ ${share}/doc/inkmesh/changelog text)
string(REPLACE "](docs/" "](" text "${text}")
file(WRITE ${share}/doc/inkmesh/changelog "${text}")

execute_process(COMMAND gzip -9nf man/man1/inkmesh.1 doc/inkmesh/changelog
  WORKING_DIRECTORY ${share} COMMAND_ERROR_IS_FATAL ANY)
