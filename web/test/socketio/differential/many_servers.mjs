import { randomUUID } from 'node:crypto';
import { Relay } from '../../../../tests/e2e/support/relay.mjs';
import { adapters } from '../releases.mjs';
import * as allowed from './allowed.mjs';
import { Difference } from './ledger.mjs';
import { World } from './world.mjs';

/** The world in which servers and emitters are connected through the nodes. */
export class ManyServers extends World {
  #channel = `socket.io.${randomUUID()}`;
  #started = [];
  #emitter;
  #fences = 0;
  /** A server has reported that its requests leave out another one. */
  hasLeftOut = false;

  async start(name, options) {
    const { release, stay, requestsTimeout } = options;
    const node = this.run.stage.nodeFor(options.node);
    // Cutting the relay is, for everybody else, the same as killing the process.
    const relay = stay ? await Relay.listen(0, node.port) : undefined;
    const discover = stay ? `http://127.0.0.1:${relay.server.address().port}` : node.http;
    const server = { name, options, node, relay, awaited: new Set() };
    const adapter = adapters[release].createAdapter({
      ...this.#options(server),
      discover,
      stay,
      requestsTimeout,
    });
    Object.assign(server, await this.listen(options, adapter));
    server.io.on('fence', (number) => server.awaited.delete(number));
    server.io.on('tell', (value, tag) => this.record(name, tag, value));
    server.io.on('ask', (value, answer) => answer({ index: name, value }));
    this.servers.push(server);
    this.#started.push(server);
    await this.run.within('a server is ready', adapter.ready);
  }

  /** Waits until each server counts exactly those that run, and gets their answers. */
  async acquainted() {
    for (const { io } of this.servers) {
      const { length } = this.servers;
      await this.run.until('the servers know each other', async () => {
        if ((await io.of('/').adapter.serverCount()) !== length) return false;
        const answers = await io.serverSideEmitWithAck('ask', null).catch((error) => this.run.excuse(error));
        return answers?.length === length - 1;
      });
    }
  }

  close(server) {
    return (server.closed ??= server.io.close());
  }

  kill(server) {
    server.isKilled = true;
    server.relay.cut();
    void this.close(server);
    server.io.engine.close();
  }

  get emitter() {
    return this.use((this.#emitter ??= this.#newEmitter('the emitter', this.script.emitter)));
  }

  async withEmitter(name, release, use) {
    const emitter = this.#newEmitter(name, release);
    use(emitter);
    this.#fence(emitter);
    await emitter.io.close();
  }

  local(server, selection) {
    return selection.local;
  }

  tellServers({ io }, value, tag) {
    io.serverSideEmit('tell', value, tag);
  }

  askServers({ io }, value) {
    return io.serverSideEmitWithAck('ask', value);
  }

  /** Waits until all servers have carried out all calls, also those without a visible effect. */
  async fenced() {
    for (const sender of this.senders) this.#fence(sender);
    this.senders.clear();
    await this.run.until(
      'serverSideEmit() arrives',
      () => this.servers.every(({ awaited }) => awaited.size === 0),
      this.run.stage.lostAfterMs,
    );
  }

  async end() {
    for (const client of this.clients) client.close();
    for (const { relay } of this.#started) relay?.heal();
    try {
      await Promise.all([this.#emitter?.io.close(), ...this.#started.map((server) => this.close(server))]);
    } finally {
      await Promise.all(this.#started.map(({ relay }) => relay?.close()));
    }
  }

  #fence(sender) {
    const number = ++this.#fences;
    for (const server of this.servers) if (server !== sender) server.awaited.add(number);
    sender.io.serverSideEmit('fence', number);
  }

  #newEmitter(name, release) {
    const { cluster } = this.run.stage;
    const options = { ...this.#options({ name }), urls: cluster.urls, requestsTimeout: 60_000 };
    return { name, io: new adapters[release].Emitter(options) };
  }

  #options(owner) {
    const onError = (error) => {
      if (owner.isKilled || allowed.isDelayReport(error)) return;
      if (this.run.duringFault && allowed.isExpiryReport(error)) return;
      if (allowed.isLeftOutReport(error) && (this.run.duringFault || this.#started.some(({ isKilled }) => isKilled))) {
        this.hasLeftOut = true;
        return;
      }
      this.run.fail(new Difference('onError', `${owner.name}: ${error.message}`));
    };
    return { channel: this.#channel, onError };
  }
}
