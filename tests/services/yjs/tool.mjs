// Starts yjs_tool (yjs_tool.cpp), which does with updates what a node does.
import { spawn } from 'node:child_process';

const program = process.env.YJS_TOOL ?? new URL('../../../build/release/yjs_tool', import.meta.url).pathname;

/** Bytes behind their size. @param {Uint8Array} bytes */
function framed(bytes) {
  const size = Buffer.alloc(4);
  size.writeUInt32LE(bytes.length);
  return Buffer.concat([size, bytes]);
}

export class Tool {
  #process = spawn(program, [], { stdio: ['pipe', 'pipe', 'inherit'] });
  #parts = this.#process.stdout[Symbol.asyncIterator]();
  #unread = Buffer.alloc(0);
  /** The answer to the last request. Answers come in the order of requests. @type {Promise<unknown>} */
  #last = Promise.resolve();

  /** @param {number} size */
  async #read(size) {
    while (this.#unread.length < size) {
      const { value, done } = await this.#parts.next();
      if (done) throw new Error('yjs_tool has ended');
      this.#unread = Buffer.concat([this.#unread, value]);
    }
    const bytes = this.#unread.subarray(0, size);
    this.#unread = this.#unread.subarray(size);
    return bytes;
  }

  async #readAnswer() {
    return this.#read((await this.#read(4)).readUInt32LE());
  }

  /**
   * Throws when an update is refused.
   * @param {'m' | 'c' | 'd' | 'p' | 's' | 'r' | 'g' | 'v' | 'n' | 'y'} request see yjs_tool.cpp
   * @param {Uint8Array[]} inputs
   */
  async ask(request, inputs) {
    this.#process.stdin.write(Buffer.concat([framed(Buffer.from(request + inputs.length)), ...inputs.map(framed)]));
    const next = this.#last.then(() => this.#readAnswer());
    this.#last = next;
    const answer = await next;
    if (answer[0] !== '+'.charCodeAt(0)) throw new Error(`refused: ${answer.subarray(1)}`);
    return new Uint8Array(answer.subarray(1));
  }

  /**
   * For requests whose answer is several updates.
   * @param {'p' | 's'} request
   * @param {Uint8Array[]} updates
   * @param {string} argument
   */
  async askForSeveral(request, updates, argument) {
    const answer = Buffer.from(await this.ask(request, [...updates, Buffer.from(argument)]));
    const several = [];
    for (let at = 0; at < answer.length; at += 4 + answer.readUInt32LE(at)) {
      several.push(new Uint8Array(answer.subarray(at + 4, at + 4 + answer.readUInt32LE(at))));
    }
    return several;
  }

  end() {
    this.#process.stdin.end();
  }
}

/** Times and sizes of merging the updates. @param {string} file @returns {Promise<Record<string, number>>} */
export async function measure(file) {
  const child = spawn(program, ['measure', file], { stdio: ['ignore', 'pipe', 'inherit'] });
  let text = '';
  for await (const part of child.stdout) text += part;
  return JSON.parse(text);
}

/** The content of a file for measure(). @param {Uint8Array[]} updates */
export function fileOf(updates) {
  return Buffer.concat(updates.map(framed));
}
