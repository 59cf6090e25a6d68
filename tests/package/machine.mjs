// A copy of this machine with systemd, in which the tests install packages.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { latest } from '../compat/released.mjs';
import { Child, run, until } from '../e2e/support/process.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
export const build = process.env.INKMESH_BUILD ?? path.resolve(here, '../../build/release');
const SKIPPED = 77;
/** apt and cpack are slow on a busy machine. */
const SCRIPT_MS = 120_000;

export class Machine {
  /** Ends the process with exit code 77 where namespaces and mounts are not allowed. */
  static async boot() {
    const machine = new Machine();
    machine.started = 0;
    machine.folder = await mkdtemp(path.join(tmpdir(), 'inkmesh-package-'));
    const systemd = new Child(path.join(here, 'machine'), [machine.folder]);
    machine.systemd = systemd;
    // The script gives up before this time is over, and says why.
    await until('the copy of this machine runs', () => systemd.stdout.includes('\n') || systemd.exit, 90_000);
    if (systemd.exit?.code === SKIPPED) {
      console.log(`Skipped: this machine does not allow namespaces and mounts. ${systemd.stderr}`);
      await rm(machine.folder, { recursive: true });
      process.exit(SKIPPED);
    }
    assert.ok(systemd.running, systemd.stderr);
    // As on a new installation of Debian, dpkg asks about changed files.
    await machine.inside('rm -f $(grep -ls force-conf /etc/dpkg/dpkg.cfg.d/* /etc/apt/apt.conf.d/*)');
    // After each installation, man-db would read all manual pages of the machine.
    await machine.inside('rm -f /var/lib/man-db/auto-update');
    return machine;
  }

  async stop() {
    await this.systemd.stop();
    await rm(this.folder, { recursive: true, force: true });
  }

  /** Runs a shell script on this machine, in `folder`, and returns its output. */
  async sh(script) {
    return succeeded(script, await run('sh', ['-ec', script], { cwd: this.folder, timeoutMs: SCRIPT_MS }));
  }

  /** The same on the copy, where `folder` is /srv. */
  async inside(script) {
    return succeeded(script, await this.attempt(script));
  }

  /** The same for a script that may fail. Returns its exit code and output. */
  attempt(script) {
    return run('nsenter', this.enter(script), { timeoutMs: SCRIPT_MS });
  }

  /** Starts a program on the copy. stop() waits until it has ended. */
  start(command) {
    const file = `pid-${++this.started}`;
    const child = new Child('nsenter', this.enter(`echo $$ >${file}; exec ${command}`));
    return {
      child,
      stop: async () => {
        // A signal to nsenter would not reach the program.
        await this.inside(`kill $(cat ${file}) || true`);
        await child.exited;
        return child.stdout.trim();
      },
    };
  }

  enter(script) {
    return ['-t', this.systemd.stdout.trim(), '-a', 'sh', '-ec', `cd /srv\n${script}`];
  }

  /** As unattended-upgrades does it: without a person who could answer. */
  install(file, options = '') {
    return this.inside(`apt-get -y ${options} install ./${file} </dev/null 2>&1`);
  }

  /**
   * Puts packages into `folder`: released.deb of the last release, new.deb of this one, and next.deb, whose example of the cluster
   * file differs.
   */
  async makePackages() {
    await this.sh(`cpack --config ${build}/CPackConfig.cmake -B . >log && mv *.deb made.deb && rm -r _CPack_Packages
      dpkg-deb -R made.deb new && cp -r new next
      echo '# changed' >>next/usr/share/inkmesh/cluster.yaml
      sed -i 's/^Version: .*/Version: 98.0/' new/DEBIAN/control
      sed -i 's/^Version: .*/Version: 99.0/' next/DEBIAN/control
      for package in new next; do dpkg-deb -Znone -b $package $package.deb; done
      rm -r new next made.deb
      cp ${latest.folder}/inkmesh.deb released.deb`);
  }
}

function succeeded(script, { code, stdout, stderr }) {
  assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
  return stdout.trim();
}
