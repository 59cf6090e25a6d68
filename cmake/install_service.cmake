# Installs the systemd services and an example of the cluster file. systemd reads only the prefixes /usr and /usr/local.

if(NOT CMAKE_INSTALL_PREFIX MATCHES "^/usr(/local)?$")
  message(STATUS "Left out: the systemd service. It needs the prefix /usr or /usr/local")
  return()
endif()

set(deploy ${CMAKE_CURRENT_LIST_DIR}/../deploy)
set(lib ${CMAKE_INSTALL_PREFIX}/lib)
file(INSTALL ${deploy}/sysusers.conf DESTINATION ${lib}/sysusers.d RENAME inkmesh.conf)
file(INSTALL ${deploy}/tmpfiles.conf DESTINATION ${lib}/tmpfiles.d RENAME inkmesh.conf)
file(INSTALL ${deploy}/nftables-inkmesh.conf DESTINATION ${lib}/systemd/system/nftables.service.d RENAME inkmesh.conf)
file(MAKE_DIRECTORY $ENV{DESTDIR}/etc/inkmesh)
file(INSTALL ${deploy}/cluster.yaml DESTINATION ${CMAKE_INSTALL_PREFIX}/share/inkmesh)

file(INSTALL ${deploy}/load-firewall ${deploy}/nightly-backup DESTINATION ${CMAKE_INSTALL_PREFIX}/libexec/inkmesh
  FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)

set(services inkmesh@.service inkmesh-restart@.service inkmesh-firewall.service inkmesh-backup.service inkmesh-backup.timer)
list(TRANSFORM services PREPEND ${deploy}/ OUTPUT_VARIABLE files)
file(INSTALL ${files} DESTINATION ${lib}/systemd/system)
foreach(service ${services} nftables.service.d/inkmesh.conf)
  set(unit $ENV{DESTDIR}${lib}/systemd/system/${service})
  file(READ ${unit} text)
  string(REPLACE "/usr/bin/inkmesh " "${CMAKE_INSTALL_PREFIX}/bin/inkmesh " text "${text}")
  string(REPLACE "/usr/libexec/" "${CMAKE_INSTALL_PREFIX}/libexec/" text "${text}")
  file(WRITE ${unit} "${text}")
endforeach()

# The cluster file of an earlier installation stays. In the package the script postinst does this: a file of the package in
# /etc would make dpkg ask questions.
if(NOT INKMESH_IN_PACKAGE AND NOT EXISTS $ENV{DESTDIR}/etc/inkmesh/cluster.yaml)
  file(INSTALL ${deploy}/cluster.yaml DESTINATION /etc/inkmesh)
endif()
