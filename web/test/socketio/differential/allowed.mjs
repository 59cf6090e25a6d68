// Every way in which several servers may differ from one. docs/guarantees/socketio.md lists the same limits.
import { isDeepStrictEqual } from 'node:util';
import { BIG_INTS, BUILT_IN, INSTANCES, PLAIN, TO_JSON } from './values.mjs';

// 1. Calls take effect later at other servers, and are ordered per sender only. Events may overtake volatile events and requests.
export const sequenceOf = (receiver, { from, volatile }) => `${receiver} from ${from}${volatile ? ' (volatile)' : ''}`;
export const isOvertaken = ({ volatile, step }, currentStep) => volatile && step !== currentStep;

// 2. Volatile events may be dropped during a fault. With recovery they carry an offset, so offsets are not compared.
export const mayBeDropped = ({ volatile, duringFault }) => volatile && duringFault;

// 3. A killed server loses its sessions, and events that are not stored yet. So a script kills it between steps.
export const loseSession = (referenceSocket) => referenceSocket.disconnect(true);

// 4. `local` events are not replayed, a session is recovered only once, and a refused client gets no missed events. (The built-in
//    adapter sends them before the middlewares run, and again at the next attempt.)
export const outOfLocalReach = (clients, server) => clients.filter((c) => c.server !== server || !c.isConnected);
export const useUpSession = (referenceSocket) => referenceSocket.nsp.adapter.sessions?.delete(referenceSocket.pid);
export const forgetRefusedEvents = (referenceClient) => referenceClient.receiveBuffer.splice(0);

// 5. A parent namespace reaches only the children that the sending server has. adapter.rooms is local, and not used.
export const createChildren = (io, names) => names.forEach((name) => io.of(name));

// 6. Instances lose their class in socket.data and in the events of an emitter, which has no parser. serverSideEmit() carries JSON and
//    binary data only.
export function valuesFor(parser) {
  const bigInts = parser === 'default' ? {} : BIG_INTS;
  const toJson = parser === 'default' ? TO_JSON : {};
  return {
    event: { ...PLAIN, ...BUILT_IN, ...INSTANCES, ...bigInts, ...toJson },
    emitter: { ...PLAIN, ...BUILT_IN, ...toJson, ...(parser === 'default' ? INSTANCES : bigInts) },
    data: { ...PLAIN, ...BUILT_IN, ...BIG_INTS },
    serverSide: PLAIN,
  };
}

// 7. Requests leave out a server before it is `ready`, so scripts wait for that. During a fault they may time out, or leave out
//    servers that are not connected, which they report. The comparison with Redis has the exact rules.
export const isLeftOutReport = (error) => /leave out/.test(error.message);
export const isPartOf = (expected, actual) =>
  Array.isArray(actual) && actual.every((one) => expected.some((other) => isDeepStrictEqual(one, other)));
export const isTimeout = (error) => /timeout reached|timed out/.test(error.message);
// A report that events wait is no difference, because they must still arrive.
export const isDelayReport = (error) => /events for other servers wait|they wait in this process/.test(error.message);
// Nor is a report that a fault has postponed the removal of expired events.
export const isExpiryReport = (error) => /old events stay on the nodes until the next attempt/.test(error.message);
