// A copy of this machine with systemd, in which the tests install packages.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Child, run, until } from '../e2e/support/process.mjs';
import { packagesFolder } from './packages.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
const SKIPPED = 77;
/** systemd and apt are slow on a busy machine. */
const SCRIPT_MS = 180_000;

export class Machine {
  /**
   * Ends the process with exit code 77 where namespaces and mounts are not allowed.
   * `withPackages`: the copy has the packages of packages.mjs in /srv.
   */
  static async boot({ withPackages = true } = {}) {
    const machine = new Machine();
    machine.started = 0;
    machine.folder = await mkdtemp(path.join(tmpdir(), 'inkmesh-package-'));
    const systemd = new Child(path.join(here, 'machine'), [machine.folder]);
    machine.systemd = systemd;
    // The script gives up before this time is over, and says why.
    await until('the copy of this machine runs', () => systemd.stdout.includes('\n') || systemd.exit, SCRIPT_MS);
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
    // apt would read the lists of all packages of Debian.
    await machine.inside('rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/*');
    if (withPackages) await machine.sh(`cp -r '${packagesFolder}'/* .`);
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
    return ['-t', this.systemd.stdout.trim(), '-a', '--root', '--wd', 'sh', '-ec', `cd /srv\n${script}`];
  }

  /** The names of the nodes to which this machine's HAProxy sends new clients. */
  balancedNodes() {
    return this.inside(`perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new("/run/haproxy-master.sock");
      print $s "\\@1 show servers state nodes\\n"; $s->shutdown(1); print <$s>' | awk '$2 == "nodes" && $6 == 2 && $7 == 0 { print $4 }' | sort | xargs`);
  }

  /** As unattended-upgrades does it: without a person who could answer. */
  install(file) {
    return this.inside(`apt-get -y install ./${file} </dev/null 2>&1`);
  }

  /** Without triggers, which only take time here. */
  dpkg(what) {
    return this.inside(`dpkg --no-triggers ${what} </dev/null`);
  }
}

function succeeded(script, { code, stdout, stderr }) {
  assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
  return stdout.trim();
}
