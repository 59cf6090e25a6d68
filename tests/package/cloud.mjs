// Copies of this machine with systemd and sshd, as servers of a cloud: each has a private address, and a router maps a public one onto it.
// The router leads nowhere else.
import assert from 'node:assert/strict';
import { readFile, readlink } from 'node:fs/promises';
import path from 'node:path';
import { Child, run, until } from '../e2e/support/process.mjs';
import { Machine } from './machine.mjs';

export const NAME = 'draw.example.org';
/** May use sudo on each machine, and log in to all others. */
export const USER = 'operator1';

export const publicAddress = (number) => `198.51.100.${number}`;

// Scripts on the machines inherit this environment, and must use neither this machine's proxy nor its certificate authorities.
Object.assign(process.env, { no_proxy: '*', SSL_CERT_FILE: '/etc/ssl/certs/ca-certificates.crt', CURL_CA_BUNDLE: '/etc/ssl/certs/ca-certificates.crt' });

export class Cloud {
  /**
   * `numbers`: of the machines. NAME leads to `balancer`, whose certificate all machines trust. `install` puts inkmesh on a machine in place of
   * the package.
   */
  static async boot(numbers, balancer, install = undefined) {
    const cloud = new Cloud();
    cloud.machines = new Map(await Promise.all(numbers.map(async (number) => [number, await Machine.boot({ withPackages: !install })])));
    cloud.router = new Child('unshare', ['--net', 'setpriv', '--pdeathsig', 'KILL', 'sleep', 'infinity']);
    const ownNetwork = await readlink('/proc/self/ns/net');
    await until('the router has its own network', async () => await readlink(`/proc/${cloud.router.pid}/ns/net`) !== ownNetwork);
    await cloud.atRouter(`echo 1 >/proc/sys/net/ipv4/ip_forward
      nft 'add table nat; add chain nat in { type nat hook prerouting priority -100; }; add chain nat out { type nat hook postrouting priority 100; }'`);
    const first = cloud.machines.get(numbers[0]);
    await first.sh(`ssh-keygen -q -t ed25519 -N '' -f key
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=authority -keyout ca.key -out ca.crt 2>/dev/null`);
    cloud.shared = first.folder;
    await Promise.all(numbers.map((number) => cloud.#prepare(number, balancer)));
    await Promise.all([...cloud.machines.values()].map(install ?? ((machine) => machine.dpkg('--install new.deb'))));
    return cloud;
  }

  async atRouter(script) {
    const { code, stderr } = await run('nsenter', ['-t', String(this.router.pid), '--net', 'sh', '-ec', script]);
    assert.equal(code, 0, `${script}\n${stderr}`);
  }

  async #prepare(number, balancer) {
    const machine = this.machines.get(number);
    const own = `192.168.${number}.2`;
    await this.atRouter(`ip link add name to${number} type veth peer name eth0 netns ${machine.systemd.stdout.trim()}
      ip address add 192.168.${number}.1/24 dev to${number}
      ip link set to${number} up
      nft 'add rule nat in ip daddr ${publicAddress(number)} dnat to ${own}; add rule nat out ip saddr ${own} snat to ${publicAddress(number)}'`);
    if (machine.folder !== this.shared) await machine.sh(`cp ${this.shared}/key* ${this.shared}/ca.crt .`);
    await machine.inside(`ip address add ${own}/24 dev eth0
      ip link set eth0 up
      ip route add default via 192.168.${number}.1
      printf '127.0.0.1 localhost %s\\n${publicAddress(balancer)} ${NAME}\\n' "$(hostname)" >/etc/hosts
      cat ca.crt >>/etc/ssl/certs/ca-certificates.crt
      useradd --create-home --password '*' ${USER}
      echo '${USER} ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/${USER}
      install -d -o ${USER} ~${USER}/.ssh
      install -o ${USER} -m 600 key ~${USER}/.ssh/id_ed25519
      install -o ${USER} -m 600 key.pub ~${USER}/.ssh/authorized_keys
      echo 'StrictHostKeyChecking accept-new' >/etc/ssh/ssh_config.d/new.conf
      rm -f /run/nologin
      systemctl start ssh`);
  }

  /** The text of a certificate with so many days left of 90, and of its key. */
  async certificate(days = 90, name = NAME) {
    const first = [...this.machines.values()][0];
    const at = (offset) => new Date(Date.now() + offset * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, '');
    await first.sh(`rm -f index*; touch index; echo 01 >serial
      printf '[ca]\\ndefault_ca=c\\n[c]\\ndatabase=index\\nserial=serial\\nnew_certs_dir=.\\npolicy=p\\ndefault_md=sha256\\ncopy_extensions=copy\\n[p]\\ncommonName=supplied\\n' >ca.conf
      openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -addext subjectAltName=DNS:${name} -keyout site.key -out site.csr
      openssl ca -batch -notext -config ca.conf -cert ca.crt -keyfile ca.key -startdate ${at(days - 90)} -enddate ${at(days)} -in site.csr -out site.crt`);
    const pem = await Promise.all(['site.crt', 'site.key'].map((file) => readFile(path.join(this.shared, file), 'utf8')));
    return pem.join('');
  }

  /** Gives a balancer such a certificate by hand. */
  async certify(number, days = 90, name = NAME) {
    const pem = await this.certificate(days, name);
    await this.on(number, `umask 077; echo '${pem}' >/etc/haproxy/${NAME}.pem; systemctl reset-failed; systemctl try-restart haproxy`);
  }

  /** Runs a script as root, and returns its output. */
  on(number, script) {
    return this.machines.get(number).inside(script);
  }

  /** Runs a script as USER in the home folder, and returns its exit code and output. */
  attemptAsUser(number, script) {
    return this.machines.get(number).attempt(`runuser -l ${USER} -s /bin/sh -c 'sh -e' <<'END_OF_SCRIPT'\n${script}\nEND_OF_SCRIPT`);
  }

  async asUser(number, script) {
    const { code, stdout, stderr } = await this.attemptAsUser(number, script);
    assert.equal(code, 0, `${script}\n${stdout}${stderr}`);
    return stdout + stderr;
  }

  /** Changes when a file of the folder on the machine `laptop`, an installed file or a node's process does. */
  fingerprint(laptop) {
    return Promise.all([...this.machines.keys()].map((number) => this.on(number, number === laptop
      ? `find ~${USER}/${NAME} -type f -printf '%p %T@\\n' | sort`
      : "find /etc/inkmesh /etc/haproxy -type f -printf '%p %T@\\n' | sort; pgrep -x inkmesh -u inkmesh || true")));
  }

  /** The machine is gone, and its address answers nothing. */
  async destroy(number) {
    await this.machines.get(number).stop();
    this.machines.delete(number);
  }

  async stop() {
    await Promise.all([...this.machines.values()].map((machine) => machine.stop()));
    await this.router.stop('SIGKILL');
  }
}
