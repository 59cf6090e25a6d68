// A load balancer for tests of upgrades: the test says which node answers which request.
import http from 'node:http';
import net from 'node:net';
import { freePort } from './process.mjs';

export class Splitter {
  /**
   * @param {(request: {path: string, query: string, isSocket: boolean, number: number}) => {port: number}} choose Returns the node.
   *     `number` counts the requests from 0.
   */
  static async listen(choose) {
    const splitter = new this();
    splitter.choose = choose;
    splitter.requests = []; // {url, status}, in the order of the answers
    splitter.count = 0;
    splitter.tunnels = [];
    splitter.port = await freePort();
    splitter.http = `http://127.0.0.1:${splitter.port}`;
    splitter.server = http.createServer((request, response) => splitter.forward(request, response));
    splitter.server.on('upgrade', (request, socket, head) => splitter.tunnel(request, socket, head));
    await new Promise((resolve) => splitter.server.listen(splitter.port, '127.0.0.1', resolve));
    return splitter;
  }

  target(request, isSocket) {
    const { pathname: path, search: query } = new URL(request.url, this.http);
    return this.choose({ path, query, isSocket, number: this.count++ }).port;
  }

  forward(request, response) {
    const { method, headers, url } = request;
    const onward = http.request({ port: this.target(request, false), host: '127.0.0.1', method, path: url, headers, agent: false });
    onward.on('response', (answer) => {
      this.requests.push({ url, status: answer.statusCode });
      response.writeHead(answer.statusCode, answer.headers);
      answer.pipe(response);
    });
    onward.on('error', () => response.headersSent ? response.destroy() : response.writeHead(502).end());
    request.pipe(onward);
  }

  tunnel(request, socket, head) {
    this.tunnels.push(socket);
    const onward = net.connect(this.target(request, true), '127.0.0.1', () => {
      const lines = [];
      for (let i = 0; i < request.rawHeaders.length; i += 2) lines.push(`${request.rawHeaders[i]}: ${request.rawHeaders[i + 1]}\r\n`);
      onward.write(`GET ${request.url} HTTP/1.1\r\n${lines.join('')}\r\n`);
      onward.write(head);
      socket.pipe(onward).pipe(socket);
    });
    for (const [one, other] of [[socket, onward], [onward, socket]]) {
      one.on('error', () => other.destroy());
      one.on('close', () => other.destroy());
    }
  }

  close() {
    this.server.closeAllConnections(); // but for WebSockets
    for (const socket of this.tunnels) socket.destroy();
    return new Promise((resolve) => this.server.close(resolve));
  }
}
