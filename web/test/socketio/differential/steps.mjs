// What each type of step does in a world. Its result must be the same in both.
import { sleep } from '../../../../tests/e2e/support/process.mjs';
import * as allowed from './allowed.mjs';
import { CHILDREN } from './script.mjs';
import { VALUES } from './values.mjs';
import { detailsOf } from './world.mjs';

const sorted = (answers) => answers.sort((a, b) => (a.index < b.index ? -1 : 1));

function senderOf(world, { via, server, client }) {
  if (via === 'emitter') return world.emitter;
  const own = via === 'socket' && world.clients[client];
  return own?.isConnected ? { ...world.use(own.server), socket: own.socket } : world.server(server);
}

function select(world, sender, { via, nsp, to = [], except = [] }) {
  const nameOf = (room) => (typeof room === 'number' ? (world.clients[room].socket?.id ?? 'nobody') : room);
  const selection = (sender.socket ?? sender.io.of(nsp)).to(to.map(nameOf)).except(except.map(nameOf));
  return via === 'local' ? world.local(sender, selection) : selection;
}

/** Recovery replays by the rooms at the time of the disconnection. An event after each change of rooms keeps that unambiguous. */
function renewOffsets({ name, io }, nsp, tag) {
  io.of(nsp).emit('event', 'rooms have changed', tag(name));
}

export const STEPS = {
  emit(world, step, tag) {
    const sender = senderOf(world, step);
    return select(world, sender, step).compress(step.compress).emit('event', VALUES[step.value], tag(sender.name));
  },

  async volatile(world, step, tag) {
    const send = (sender) =>
      select(world, sender, step).volatile.emit('event', VALUES[step.value], { ...tag(sender.name), volatile: true });
    if (step.via === 'emitter') await world.withEmitter('an emitter', world.script.emitter, send);
    else send(senderOf(world, step));
  },

  /** All servers send at once. During a fault the next steps do not wait, so a burst has a sequence of its own. */
  async burst(world, step, tag) {
    const selections = world.servers.map((server) => [server.name, select(world, world.use(server), step)]);
    for (let i = 0; i < step.count; ++i) {
      for (const [name, selection] of selections) selection.emit('event', i, tag(`${name} in burst ${tag().step}`));
      if (!world.isReference && i % 3 !== 1) await sleep(1);
    }
  },

  async emitters(world, step, tag) {
    const send = (sender) => select(world, sender, step).emit('event', null, tag(sender.name));
    const names = Array.from({ length: step.count }, (_, i) => `emitter ${tag().step}.${i}`);
    await Promise.all(names.map((name) => world.withEmitter(name, step.release, send)));
  },

  parent(world, step, tag) {
    const { name, io, parent } = world.server(step.server);
    allowed.createChildren(io, CHILDREN);
    parent.emit('event', VALUES[step.value], tag(name));
  },

  serverSide(world, step, tag) {
    const sender = senderOf(world, step);
    world.tellServers(sender, VALUES[step.value], tag(sender.name));
  },

  async askServers(world, step) {
    return sorted(await world.askServers(world.server(step.server), VALUES[step.value]));
  },

  async fetch(world, step) {
    return sorted((await select(world, senderOf(world, step), step).fetchSockets()).map(detailsOf));
  },

  async acknowledged(world, step, tag) {
    const sender = senderOf(world, step);
    const selection = select(world, sender, step).timeout(
      step.phase === 'fault' && !world.isReference ? 5_000 : 60_000,
    );
    return sorted(await selection.emitWithAck('event', VALUES[step.value], tag(sender.name)));
  },

  /** The calls that follow at once must see the change. */
  rooms(world, step, tag) {
    const sender = senderOf(world, step);
    const inRoom = { ...step, to: [step.room], except: [] };
    select(world, sender, step)[step.call](step.room);
    STEPS.emit(world, inRoom, tag);
    renewOffsets(sender, step.nsp, tag);
    return step.via === 'emitter' ? undefined : STEPS.fetch(world, inRoom);
  },

  async remote(world, step, tag) {
    const server = world.server(step.server);
    const { nsp } = world.clients[step.client];
    const [socket] = await select(world, server, { nsp, to: [step.client] }).fetchSockets();
    socket?.join(step.room);
    renewOffsets(server, nsp, tag);
    const ask = (resolve) =>
      socket.timeout(60_000).emit('event', VALUES[step.value], tag(server.name), (...all) => resolve(all));
    return socket && new Promise(ask);
  },

  data(world, step) {
    const { isConnected, socket } = world.clients[step.client];
    if (isConnected) socket.data = { value: VALUES[step.value] };
  },

  disconnect(world, step) {
    select(world, senderOf(world, step), step).disconnectSockets(step.close);
  },

  /** Connects the next client that is away. */
  async connect(world, { client: first, server, refused }) {
    const client = [...world.clients.slice(first), ...world.clients].find(({ isConnected }) => !isConnected);
    const results = [];
    if (client && refused) results.push(await client.connect(world.server(server + 1), 'expired'));
    if (client && !client.isConnected) results.push(await client.connect(world.server(server), 'valid'));
    return results;
  },

  async drop(world, step) {
    const client = world.clients[step.client];
    if (client.isConnected) world.use(client.server);
    await client.drop();
  },

  /** A client reconnects at once. With recovery, events are under way meanwhile. */
  async move(world, step, tag) {
    const burst = world.script.recovery && world.clients[step.client].isConnected && STEPS.burst(world, step, tag);
    await STEPS.drop(world, step);
    const results = await STEPS.connect(world, step);
    await burst;
    return results;
  },

  async start(world, { options }, tag) {
    if (world.servers.length < 4) await world.start(`server of step ${tag().step}`, options);
  },

  /** `lateMs`: a handler is still running, and emits so long after the start of io.close(). */
  async stop(world, { server: number, kill, nsp, lateMs }, tag) {
    if (world.servers.length === 1) return;
    const victim = kill && world.servers.find(({ options }) => options.stay);
    const server = victim || world.servers[number % world.servers.length];
    world.servers.splice(world.servers.indexOf(server), 1);
    if (victim) return world.kill(server);
    const namespace = server.io.of(nsp);
    const closed = world.close(server);
    if (lateMs !== undefined) {
      await (world.isReference ? closed : sleep(lateMs));
      namespace.emit('event', 'late', tag(`${world.use(server).name} while closing`));
    }
    await closed;
  },
};
