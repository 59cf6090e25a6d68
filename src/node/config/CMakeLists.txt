find_package(yaml-cpp REQUIRED)

inkmesh_library(inkmesh_config config_access.cpp config_values.cpp config_yaml.cpp unfinished_change.cpp)
find_library(UNISTRING unistring REQUIRED)
target_link_libraries(inkmesh_config PUBLIC inkmesh_core ${UNISTRING} PRIVATE yaml-cpp)
