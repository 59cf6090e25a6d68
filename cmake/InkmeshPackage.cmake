# The files that `cmake --install` installs, and the Debian package that `cpack` makes of them.

set(deploy ${CMAKE_SOURCE_DIR}/deploy)
install(TARGETS inkmesh DESTINATION bin)
install(FILES ${deploy}/inkmesh.1 DESTINATION share/man/man1)
install(FILES ${CMAKE_SOURCE_DIR}/CHANGELOG.md DESTINATION share/doc/inkmesh RENAME changelog)
install(FILES ${deploy}/haproxy.cfg ${deploy}/nginx.conf DESTINATION share/doc/inkmesh/examples)
install(FILES ${deploy}/monitoring/prometheus.yml ${deploy}/monitoring/inkmesh.rules.yml ${deploy}/monitoring/grafana.json
  DESTINATION share/doc/inkmesh/examples)
# By name, because `configure` may have left keys in that folder.
set(kubernetes inkmesh.yaml cluster.template configure backup.yaml restore.yaml retire.yaml)
list(TRANSFORM kubernetes PREPEND ${deploy}/kubernetes/)
install(FILES ${kubernetes} DESTINATION share/doc/inkmesh/examples/kubernetes)
install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION share/doc/inkmesh RENAME copyright)
install(CODE "set(INKMESH_BUILD [[${CMAKE_BINARY_DIR}]])")
install(SCRIPT ${CMAKE_SOURCE_DIR}/cmake/install_notices.cmake)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/docs/ DESTINATION share/doc/inkmesh)
install(SCRIPT ${CMAKE_SOURCE_DIR}/cmake/install_docs.cmake)
install(SCRIPT ${CMAKE_SOURCE_DIR}/cmake/install_service.cmake)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME inkmesh)
set(CPACK_PACKAGE_VENDOR "the inkmesh authors")
set(CPACK_PACKAGE_CONTACT "the inkmesh authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "WebSocket cluster for collaborative drawing")
set(CPACK_PACKAGE_DESCRIPTION
  "People draw together on any number of equal servers, without a message\nbroker or a database server.")
set(CPACK_STRIP_FILES ON)
set(CPACK_SET_DESTDIR ON)
set(CPACK_CUSTOM_INSTALL_VARIABLES INKMESH_IN_PACKAGE=ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
if(CMAKE_SYSROOT)
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS
    ${CMAKE_SYSROOT}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE} ${CMAKE_SYSROOT}/lib/${CMAKE_LIBRARY_ARCHITECTURE})
endif()
# The program loads libcurl at its first use, so dpkg-shlibdeps does not find it.
set(CPACK_DEBIAN_PACKAGE_DEPENDS
  "libcurl4 (>= 7.84), systemd | systemd-standalone-sysusers, systemd | systemd-standalone-tmpfiles")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "iproute2, jq, openssh-client, restic")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
  ${deploy}/debian/postinst ${deploy}/debian/prerm ${deploy}/debian/postrm)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
