# cmake -DTARGETS=NAME,... -DOUTPUT=FILE -P all_targets.cmake
#
# Writes one source with all fuzz targets, so that their headers are compiled once. Each target gets a namespace. Its headers are
# included before that, so they stay outside.
string(REPLACE "," ";" targets ${TARGETS})
foreach(name ${targets})
  file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/fuzz_${name}.cpp lines REGEX "^#include")
  list(APPEND includes ${lines})
  string(APPEND sources "namespace fuzz_${name} {\n#include \"fuzz_${name}.cpp\"\n}\n")
  string(APPEND choices "  if (name == \"${name}\") return fuzz_${name}::LLVMFuzzerTestOneInput;\n")
endforeach()
list(REMOVE_DUPLICATES includes)
list(JOIN includes "\n" includes)
file(WRITE ${OUTPUT} "${includes}
${sources}
inkmesh::fuzz::EntryPoint inkmesh::fuzz::entry_point_of(std::string_view name) {
${choices}  return nullptr;
}
")
