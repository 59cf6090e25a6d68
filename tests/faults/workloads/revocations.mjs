// A back end that revokes tokens, and their owners, who keep trying them (docs/operating/revoking.md).
import { TOKEN_TTL_S } from '../access.mjs';
import { Ban } from './ban.mjs';
import { Workload, everywhere } from './workload.mjs';

const HISTORY = '/channels/empty/strokes';
const POLL = '/channels/empty/events?once=1&wait=0';

export class Revocations extends Workload {
  /** {claims, ban} */
  revoked = [];

  start() {
    void this.every(4_000, () => this.#revoke());
    this.probe(500, (host) => {
      const entry = this.random.pick(this.revoked.slice(this.random.pick([0, -3])));
      return entry && this.tryToken(host, entry, this.random.pick([HISTORY, POLL]));
    });
  }

  async #revoke() {
    const nowMs = Date.now();
    const subject = { [this.random.pick(['sub', 'jti'])]: `banned${this.revoked.length}` };
    const claims = { ...subject, iat: Math.floor(nowMs / 1000) - 600 };
    const watch = await this.world.readers?.witness({ ending: 'revoked', channel: 'empty', claims });
    const ban = new Ban(this.checker, 'revocations');
    watch?.(ban);
    this.revoked.push({ claims, ban });
    await this.send(ban.write, 'POST', '/revocations', () => ({
      ...subject,
      before: new Date(nowMs),
      until: new Date(nowMs + 2_000 * TOKEN_TTL_S),
    }));
  }

  /** Checks one answer. Returns whether the node has refused the token as revoked. */
  async tryToken(host, { claims, ban }, route = HISTORY) {
    const { child, wentBack } = host;
    const asked = this.checker.tick();
    const { status, text } = await host.call(route, {
      token: this.world.access.token('read', claims),
    });
    if (host.child !== child) return false;
    const isRefused = status === 401 && /revoked/.test(text);
    if (isRefused) ban.refusedBy(child);
    // A node that knows of its resync takes no token before it has caught up. Any other node does when it reaches no peer.
    const reason =
      status === 200 &&
      !ban.mayAwaitRestore(child, asked) &&
      ban.reasonToRefuse(child, asked, { hasCaughtUp: child.startsWithResync, mayHaveForgotten: wentBack });
    if (reason)
      this.checker.violation(
        `${host.id} accepts the token of ${claims.sub ?? claims.jti} despite its revocation, although ${reason}`,
      );
    return isRefused;
  }

  async findSurvivors(host) {
    for (const entry of this.revoked) if (await this.tryToken(host, entry)) this.checker.survives(entry.ban.write);
  }

  async audit(hosts) {
    for (const entry of this.revoked.filter(({ ban }) => this.checker.isDue(ban.write))) {
      await everywhere(hosts, `${JSON.stringify(entry.claims)} is refused`, (host) => this.tryToken(host, entry));
      entry.ban.everywhereAt = this.checker.tick();
    }
  }
}
