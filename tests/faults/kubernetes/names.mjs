// The cluster's DNS. Each server has a cache of its own, which learns of a change after a lag.
import dgram from 'node:dgram';
import { once } from 'node:events';

const DOMAIN = 'default.svc.cluster.local';
const HEADER_BYTES = 12;
const TYPE_A = 1;
const [FOUND, NO_SUCH_NAME] = [0x8180, 0x8183];

function questionOf(query) {
  const labels = [];
  let at = HEADER_BYTES;
  for (; query[at] !== 0; at += query[at] + 1) labels.push(query.toString('latin1', at + 1, at + 1 + query[at]));
  return { name: labels.join('.').toLowerCase(), type: query.readUInt16BE(at + 1), end: at + 5 };
}

function answerTo(query, { type, end }, address) {
  const hasRecord = address !== undefined && type === TYPE_A;
  const head = Buffer.from(query.subarray(0, end));
  head.writeUInt16BE(address === undefined ? NO_SUCH_NAME : FOUND, 2);
  head.fill(0, 6, HEADER_BYTES).writeUInt16BE(Number(hasRecord), 6);
  if (!hasRecord) return head;
  // The question's name, type A, class IN, a lifetime of 0 s, and four bytes.
  const record = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 0, 0, 4, ...address.split('.').map(Number)];
  return Buffer.concat([head, Buffer.from(record)]);
}

export class Names {
  /** `server name` -> [{address, fromMs}], in the order of the changes. */
  #changes = new Map();
  #socket = dgram.createSocket('udp4');

  constructor(lab, journal) {
    Object.assign(this, { lab, journal });
  }

  /** As the kubelet writes it. */
  get resolvConf() {
    return `search ${DOMAIN} svc.cluster.local cluster.local\nnameserver ${this.lab.outside}\noptions ndots:5\n`;
  }

  async listen() {
    this.#socket.on('message', (query, from) => {
      const question = questionOf(query);
      const [server] = [...this.lab.places].find(([, { addresses }]) => addresses[0] === from.address) ?? [];
      const address = this.#find(server, question.name);
      this.#socket.send(answerTo(query, question, address), from.port, from.address);
    });
    await once(this.#socket.bind(53, this.lab.outside), 'listening');
  }
  close() {
    this.#socket.close();
  }

  /** `address`: undefined removes the name. `lagOf(server)`: in ms. */
  set(name, address, lagOf = () => 0) {
    const lags = {};
    for (const server of this.lab.places.keys()) {
      const key = `${server} ${name}.${DOMAIN}`;
      lags[server] = Math.round(lagOf(server));
      this.#changes.set(key, [...(this.#changes.get(key) ?? []), { address, fromMs: Date.now() + lags[server] }]);
    }
    this.journal.note('name', { name, address, lags_ms: lags });
  }

  /** The address that this server finds now. */
  find(server, name) {
    return this.#find(server, `${name}.${DOMAIN}`);
  }
  #find(server, fullName) {
    return this.#changes.get(`${server} ${fullName}`)?.findLast(({ fromMs }) => fromMs <= Date.now())?.address;
  }
}
