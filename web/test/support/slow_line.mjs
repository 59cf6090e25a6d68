import { EventEmitter } from 'node:events';

const HANDSHAKE_BYTES = 500;

/**
 * A simulated line to a node of a FakeCluster. It carries only so many bytes a second in each direction of a connection, like a
 * telephone at the edge of its network. Clients use it through the class `line.WebSocket`.
 */
export class SlowLine {
  connections = 0;
  sent = 0; // bytes from clients

  /**
   * @param {{accept: (socket: object) => void}} node
   * @param {import('./fake_clock.mjs').FakeClock} clock
   * @param {number} bytesPerS
   */
  constructor(node, clock, bytesPerS) {
    const line = this;
    /** One direction of a connection: it calls `arrive` after these bytes and all earlier ones. */
    const direction = () => {
      let freeAt = 0;
      return (bytes, arrive) => {
        freeAt = Math.max(freeAt, clock.now()) + (1_000 * bytes) / bytesPerS;
        clock.setTimeout(arrive, freeAt - clock.now());
      };
    };

    this.WebSocket = class {
      readyState = 0;
      #up = direction();
      #down = direction();
      #atNode = Object.assign(new EventEmitter(), {
        readyState: 1,
        send: (data) => this.#down(data.length, () => this.onmessage?.({ data })),
      });

      constructor() {
        ++line.connections;
        node.accept(this.#atNode);
        this.#down(HANDSHAKE_BYTES, () => {
          this.readyState ||= 1;
          this.onopen?.({});
        });
      }

      send(text) {
        line.sent += text.length;
        this.#up(text.length, () => this.#atNode.emit('message', text));
      }

      close() {
        this.readyState = this.#atNode.readyState = 3;
        this.#atNode.emit('close');
      }
    };
  }
}
