// Connects Selenium to Firefox without geckodriver, which Debian does not package. Firefox's own protocol, Marionette, has the
// commands of WebDriver as `LENGTH:JSON` over TCP.
import { once } from 'node:events';
import net from 'node:net';
import { Session, error } from 'selenium-webdriver';

const COMMANDS = {
  actions: 'WebDriver:PerformActions',
  executeScript: 'WebDriver:ExecuteScript',
  get: 'WebDriver:Navigate',
  getWindowRect: 'WebDriver:GetWindowRect',
  printPage: 'WebDriver:Print',
  quit: 'Marionette:Quit',
  screenshot: 'WebDriver:TakeScreenshot',
  setWindowRect: 'WebDriver:SetWindowRect',
};

/** An `Executor` of Selenium. */
export class Marionette {
  #socket;
  #received = Buffer.alloc(0);
  #waiting = new Map();
  #lastId = 0;

  /** @param {number} port */
  static async connect(port) {
    const socket = net.connect({ port, host: '127.0.0.1', noDelay: true });
    await once(socket, 'data'); // the greeting
    return new Marionette(socket);
  }

  /** @param {net.Socket} socket */
  constructor(socket) {
    this.#socket = socket;
    const fail = (reason) => this.#waiting.forEach((settle) => settle([{ error: 'unknown error', message: reason }]));
    socket.on('data', (bytes) => this.#read(bytes));
    socket.on('error', ({ message }) => fail(message));
    socket.on('close', () => fail('Firefox has ended'));
  }

  async execute(command) {
    const [name, parameters] = [command.getName(), command.getParameters()];
    if (name === 'newSession') {
      const { sessionId, capabilities } = await this.#ask('WebDriver:NewSession', parameters.capabilities.alwaysMatch);
      return new Session(sessionId, capabilities);
    }
    const result = await this.#ask(COMMANDS[name] ?? name, name === 'screenshot' ? { full: false } : parameters);
    return result && 'value' in result ? result.value : result;
  }

  async #ask(name, parameters) {
    if (this.#socket.destroyed) throw new Error('Firefox has ended');
    const id = ++this.#lastId;
    const text = JSON.stringify([0, id, name, parameters]);
    this.#socket.write(`${Buffer.byteLength(text)}:${text}`);
    const [failure, result] = await new Promise((resolve) => this.#waiting.set(id, resolve));
    this.#waiting.delete(id);
    if (failure) error.throwDecodedError(failure);
    return result;
  }

  #read(bytes) {
    this.#received = Buffer.concat([this.#received, bytes]);
    for (let colon; (colon = this.#received.indexOf(':')) > 0; ) {
      const end = colon + 1 + Number(this.#received.toString('ascii', 0, colon));
      if (this.#received.length < end) return;
      const [, id, ...answer] = JSON.parse(this.#received.toString('utf8', colon + 1, end));
      this.#received = this.#received.subarray(end);
      this.#waiting.get(id)(answer);
    }
  }
}
