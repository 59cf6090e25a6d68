// The network and the disks of a run: a network namespace for each host on one bridge, and a small ext4 disk for each host. The
// harness and its clients use the bridge as well.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Child, until } from '../e2e/support/process.mjs';

const PREFIX = 'inkf';
const DISK_MIB = 384;
/** Without an address of its own, a bridge changes its address when links come and go. */
const BRIDGE_MAC = '02:00:00:00:00:fe';

/** Runs a program and returns its output. Rejects with its error output. */
export function sh(command, args, { input, timeoutMs = 120_000 } = {}) {
  return new Promise((resolve, reject) => {
    const child = execFile(command, args, { timeout: timeoutMs }, (error, stdout, stderr) => {
      if (error) reject(new Error(`${command} ${args.join(' ')}: ${stderr.trim() || error.message}`));
      else resolve(stdout);
    });
    if (input === undefined) return;
    child.stdin.on('error', () => {}); // the program ended early; its status tells why
    child.stdin.end(input);
  });
}

const attempt = (...args) => sh(...args).catch(() => undefined);

/**
 * Runs this program again in a mount namespace of its own, and exits with its status. Returns only in that second process.
 * A mount namespace that another program makes copies all mounts that it sees. Such a copy would keep one of our file systems alive
 * after its power cut, and the next mount would get the dead one.
 * `more`: further options of unshare.
 */
export async function enterOwnMountNamespace(...more) {
  if (process.env.INKMESH_OWN_MOUNTS) return;
  const again = spawn('unshare', ['--mount', ...more, process.execPath, ...process.execArgv, ...process.argv.slice(1)],
    { stdio: 'inherit', env: { ...process.env, INKMESH_OWN_MOUNTS: '1' } });
  process.on('SIGINT', () => {}); // the terminal sends it to both processes
  process.on('SIGTERM', () => again.kill('SIGTERM'));
  const [status] = await once(again, 'exit');
  process.exit(status ?? 1);
}

/** Also leaves the machine's network, so that runs share no address, port or name, and reach nothing but their own lab. */
export async function enterOwnNetwork() {
  // The lab's certificate signs itself. The commands of inkmesh verify it, but the clients in this process do not.
  Object.assign(process.env, { NODE_TLS_REJECT_UNAUTHORIZED: '0', NODE_NO_WARNINGS: '1' });
  await enterOwnMountNamespace('--net');
  await sh('mount', ['-t', 'tmpfs', 'tmpfs', '/run/netns']);
  await sh('ip', ['link', 'set', 'lo', 'up']);
}

/** Why a lab is impossible on this machine, or undefined. */
export async function obstacleToLab() {
  if (process.platform !== 'linux') return 'network namespaces need Linux';
  if (process.getuid() !== 0) return 'it must run as root: it makes network namespaces and mounts';
  for (const [tool, debian] of [['ip', 'iproute2'], ['ss', 'iproute2'], ['tc', 'iproute2'], ['nft', 'nftables'],
    ['nsenter', 'util-linux'], ['mkfs.ext4', 'e2fsprogs'], ['losetup', 'mount'], ['python3', 'python3'], ['cc', 'gcc'],
    ['haproxy', 'haproxy'], ['nginx', 'nginx'], ['openssl', 'openssl']]) {
    if (!(process.env.PATH ?? '').split(':').some((folder) => existsSync(path.join(folder, tool)))) {
      return `${tool} is missing (Debian: ${debian})`;
    }
  }
  const name = `${PREFIX}${process.pid}-try`;
  try {
    await sh('ip', ['netns', 'add', name]);
    await sh('nsenter', [`--net=/run/netns/${name}`, 'nft', 'add', 'table', 'inet', 'inkmesh_try']);
    await sh('ip', ['link', 'add', `${PREFIX}${process.pid}t`, 'type', 'bridge']);
  } catch (error) {
    return `network namespaces are not allowed here (${error.message})`;
  } finally {
    await attempt('ip', ['link', 'del', `${PREFIX}${process.pid}t`]);
    await attempt('ip', ['netns', 'del', name]);
  }
  return obstacleToDisks();
}

/** Why disks in files are impossible on this machine, or undefined. */
export async function obstacleToDisks() {
  if (!existsSync('/dev/loop-control')) return 'there are no loop devices (/dev/loop-control)';
  const folder = await mkdtemp(path.join(tmpdir(), `${PREFIX}-${process.pid}-try`));
  const [image, disk] = [path.join(folder, 'image'), path.join(folder, 'disk')];
  try {
    await mkdir(disk);
    await sh('truncate', ['-s', '8M', image]);
    await sh('mkfs.ext4', ['-q', '-F', image]);
    await sh('mount', ['-o', 'loop', image, disk]);
    await sh('umount', [disk]);
    return undefined;
  } catch (error) {
    return `disks in files cannot be mounted here (${error.message})`;
  } finally {
    await attempt('umount', ['-l', disk]);
    await rm(folder, { recursive: true, force: true });
  }
}

/** Removes the folders of killed runs. Their names contain the id of an ended process. */
export async function removeLeftovers() {
  const gone = (name) => {
    const pid = new RegExp(`^${PREFIX}-?(\\d+)`).exec(name)?.[1];
    return pid !== undefined && !existsSync(`/proc/${pid}`);
  };
  for (const name of await readdir(tmpdir())) {
    if (gone(name)) await rm(path.join(tmpdir(), name), { recursive: true, force: true });
  }
}

export class Lab {
  static async create(ids) {
    const lab = new Lab();
    lab.tag = `${PREFIX}${process.pid}`;
    lab.folder = await mkdtemp(path.join(tmpdir(), `${PREFIX}-${process.pid}-`));
    lab.bridge = `${lab.tag}b`;
    lab.subnet = '10.0.0';
    lab.outside = `${lab.subnet}.254`;
    lab.places = new Map(); // id -> {netns, addresses, disk, image}
    try {
      await sh('ip', ['link', 'add', lab.bridge, 'address', BRIDGE_MAC, 'type', 'bridge']);
      await sh('ip', ['addr', 'add', `${lab.outside}/24`, 'dev', lab.bridge]);
      await sh('ip', ['link', 'set', lab.bridge, 'up']);
      for (const [i, id] of ids.entries()) await lab.place(id, i);
    } catch (error) {
      await lab.remove();
      throw error;
    }
    return lab;
  }

  async place(id, i) {
    const netns = `${this.tag}-${id}`;
    const outer = `${this.tag}v${i}`;
    const place = {
      netns, outer, side: [`${this.tag}d${i}`, `${this.tag}e${i}`],
      addresses: [`${this.subnet}.${i + 1}`, `${this.subnet}.${i + 101}`], // the current one, and that of a replacement
      disk: path.join(this.folder, id), image: path.join(this.folder, `${id}.img`),
    };
    this.places.set(id, place);
    await sh('ip', ['netns', 'add', netns]);
    await sh('ip', ['link', 'add', outer, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', netns]);
    await sh('ip', ['link', 'set', outer, 'master', this.bridge, 'up']);
    await sh('ip', ['-n', netns, 'addr', 'add', `${place.addresses[0]}/24`, 'dev', 'eth0']);
    await sh('ip', ['-n', netns, 'link', 'set', 'eth0', 'up']);
    await sh('ip', ['-n', netns, 'link', 'set', 'lo', 'up']);
    await mkdir(place.disk);
    await this.format(id);
    await this.mount(id);
  }

  /** Runs a program in a host's network. */
  inside(id, command, args, options) {
    return sh('nsenter', [`--net=/run/netns/${this.places.get(id).netns}`, '--', command, ...args], options);
  }

  // ---- disks ------------------------------------------------------------------------------------------------------

  /** A new, empty disk. */
  async format(id) {
    const { image } = this.places.get(id);
    await rm(image, { force: true });
    await sh('truncate', ['-s', `${DISK_MIB}M`, image]);
    await sh('mkfs.ext4', ['-q', '-F', '-m', '0', '-E', 'lazy_itable_init=1,lazy_journal_init=1', image]);
  }
  async mount(id) {
    const { image, disk } = this.places.get(id);
    await sh('mount', ['-o', 'loop', image, disk]);
  }
  async unmount(id) {
    await sh('umount', [this.places.get(id).disk]);
  }

  // ---- the network ------------------------------------------------------------------------------------------------

  async changeAddress(id) {
    const [next, former] = this.places.get(id).addresses.reverse();
    await this.inside(id, 'ip', ['addr', 'del', `${former}/24`, 'dev', 'eth0']);
    await this.inside(id, 'ip', ['addr', 'add', `${next}/24`, 'dev', 'eth0']);
  }

  /**
   * Sets a host's packet filter: drops all packets from the addresses in `drop`, and `loss` percent of the others.
   */
  async filter(id, { drop = [], loss = 0 }) {
    const lossy = loss > 0 ? [`numgen random mod 100 < ${loss} counter drop`] : [];
    const chain = (hook, rules) => [`chain ${hook} {`, `type filter hook ${hook} priority 0;`, ...rules, '}'];
    await this.inside(id, 'nft', ['-f', '-'], {
      input: ['table inet faults', 'delete table inet faults', 'table inet faults {',
        ...chain('input', [...(drop.length > 0 ? [`ip saddr { ${drop.join(', ')} } counter drop`] : []), ...lossy]),
        ...chain('output', lossy), '}', ''].join('\n'),
    });
  }

  /** Passes a host's link through delay_link.c, which delays each frame by a random time. */
  async delayLink(id, { delayMs, jitterMs, seed }) {
    this.delayProgram ??= (async () => {
      const program = path.join(this.folder, 'delay_link');
      await sh('cc', ['-O2', '-Wall', '-Wextra', '-Werror', '-o', program, fileURLToPath(new URL('delay_link.c', import.meta.url))]);
      return program;
    })();
    const program = await this.delayProgram;
    const { outer, side: [near, far] } = this.places.get(id);
    await sh('ip', ['link', 'add', near, 'type', 'veth', 'peer', 'name', far]);
    await sh('ip', ['link', 'set', far, 'master', this.bridge, 'up']);
    // The kernel must not answer ARP requests for the hosts behind these links.
    for (const link of [near, outer]) await sh('ip', ['link', 'set', link, 'arp', 'off', 'up']);
    await sh('ip', ['link', 'set', outer, 'nomaster']);
    const child = new Child(program, [outer, near, delayMs, jitterMs, seed].map(String));
    await until('the delayed link is up', () => child.stdout.startsWith('ready'));
    return child;
  }
  /** Restores the direct link. Returns the counts of delay_link.c. */
  async restoreLink(id, child) {
    const { outer, side: [near] } = this.places.get(id);
    await child.stop();
    await sh('ip', ['link', 'del', near]);
    await sh('ip', ['link', 'set', outer, 'arp', 'on', 'master', this.bridge]);
    return JSON.parse(child.stdout.split('\n')[1]);
  }

  /** The number of packets that a host's filter has dropped since filter(). */
  async dropped(id) {
    const text = await this.inside(id, 'nft', ['list', 'table', 'inet', 'faults']).catch(() => '');
    return [...text.matchAll(/counter packets (\d+)/g)].reduce((sum, [, packets]) => sum + Number(packets), 0);
  }

  // ---- the end ----------------------------------------------------------------------------------------------------

  async displace(id) {
    const place = this.places.get(id);
    this.places.delete(id);
    // A namespace may exist for a while after its name is removed. Its link must not.
    for (const link of [place.outer, place.side[0]]) await attempt('ip', ['link', 'del', link]);
    if ((await attempt('umount', [place.disk])) === undefined) await attempt('umount', ['-l', place.disk]);
    await attempt('ip', ['netns', 'del', place.netns]);
    await rm(place.disk, { recursive: true, force: true });
    await rm(place.image, { force: true });
  }

  async remove() {
    for (const id of [...this.places.keys()]) await this.displace(id);
    await attempt('ip', ['link', 'del', this.bridge]);
    await rm(this.folder, { recursive: true, force: true });
  }
}
