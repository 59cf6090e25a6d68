// node packages.mjs [FOLDER]
//
// Makes the Debian packages that the tests install, without compression. CTest does that once for all of them. They are made from
// the package in FOLDER, or else from the build.
import { execFileSync } from 'node:child_process';
import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { latest } from '../compat/released.mjs';
import { projectRoot } from '../e2e/support/cluster.mjs';

export const build = process.env.INKMESH_BUILD ?? path.join(projectRoot, 'build/release');

/**
 * It has released.deb of the last release, new.deb of this one, and next.deb, whose example of the cluster file
 * differs.
 */
export const packagesFolder = process.env.INKMESH_PACKAGES ?? path.join(build, 'test_packages');

const SCRIPT = `if [ -n "$3" ]; then cp "$3"/*.deb .; else cpack --config "$1/CPackConfig.cmake" -D CPACK_DEBIAN_COMPRESSION_TYPE=none -B .; fi
  dpkg-deb -R *.deb new && cp -r new next && rm -rf *.deb _CPack_Packages
  echo '# changed' >>next/usr/share/inkmesh/cluster.yaml
  sed -i 's/^Version: .*/Version: 98.0/' new/DEBIAN/control
  sed -i 's/^Version: .*/Version: 99.0/' next/DEBIAN/control
  dpkg-deb -R "$2/inkmesh.deb" released
  for package in released new next; do dpkg-deb -Znone -b $package $package.deb && rm -r $package; done`;

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await rm(packagesFolder, { recursive: true, force: true });
  await mkdir(packagesFolder, { recursive: true });
  const given = process.argv[2] ? path.resolve(process.argv[2]) : '';
  execFileSync('sh', ['-ec', SCRIPT, 'sh', path.resolve(build), latest.home, given], { cwd: packagesFolder, stdio: 'inherit' });
}
