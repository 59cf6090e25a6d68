find_package(yaml-cpp REQUIRED)

inkmesh_library(inkmesh_config)
target_compile_options(inkmesh_config PRIVATE ${INKMESH_LESS_OPTIMIZED})
target_link_libraries(inkmesh_config PUBLIC inkmesh_model PRIVATE inkmesh_access yaml-cpp)
