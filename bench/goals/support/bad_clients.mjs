// HTTP clients that hold a node's memory for as long as they can, and an ordinary one.
import { request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import { sleep } from '../../../tests/e2e/support/process.mjs';

/** @typedef {{ port: number, from: string, method: string, path: string, body?: Buffer }} Call `from`: an address of the loopback */

/** Connects, and sends the head. Errors only end the connection, because the node may cut such a client off. @param {Call} call */
function begin({ port, from, method, path, body }) {
  const socket = connect({ port, host: '127.0.0.1', localAddress: from }).on('error', () => socket.destroy());
  socket.write(`${method} ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body?.length ?? 0}\r\n\r\n`);
  return socket;
}

/**
 * Sends nine tenths of its body and then 100 bytes a second, or reads 16 KiB a second.
 * @param {Call} call @param {AbortSignal} signal
 */
export async function slowClient(call, signal) {
  const { body } = call;
  while (!signal.aborted) {
    const socket = begin(call);
    let sent = Math.floor((body?.length ?? 0) * 0.9);
    if (body) socket.write(body.subarray(0, sent));
    for (; !signal.aborted && !socket.destroyed; sent += 25) {
      if (body) socket.write(body.subarray(sent, sent + 25));
      socket.read(Math.min(4096, socket.readableLength));
      await sleep(250);
    }
    socket.destroy();
  }
}

/** Hangs up within 200 ms, with a reset or without one, and asks again. @param {Call} call @param {AbortSignal} signal */
export async function vanishingClient(call, signal) {
  while (!signal.aborted) {
    const socket = begin(call);
    if (call.body) socket.write(call.body);
    await sleep(20 + Math.random() * 180);
    if (Math.random() < 0.5 && !socket.connecting && !socket.destroyed) socket.resetAndDestroy();
    else socket.destroy();
  }
}

/**
 * Resolves with the status of the whole answer, or with 0 if the connection fails.
 * @param {Call} call @param {boolean} [isEndless] only the head is awaited
 * @returns {Promise<number>}
 */
export function ordinaryClient({ port, from, method, path, body }, isEndless) {
  return new Promise((resolve) => {
    const request = httpRequest({ port, host: '127.0.0.1', localAddress: from, method, path, agent: false }, (answer) => {
      answer.on('close', () => resolve(answer.complete || isEndless ? answer.statusCode ?? 0 : 0)).resume();
      if (isEndless) answer.destroy();
    });
    request.on('error', () => resolve(0)).end(body);
  });
}
