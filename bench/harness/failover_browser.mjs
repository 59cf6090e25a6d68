// Recovery of the whiteboard in headless Chromium after its node is killed: see failover.mjs.
import { launch, Window } from '../../tests/e2e/support/browser.mjs';
import { measureFailover } from './failover.mjs';

const browser = await launch();
await measureFailover(async ({ node, http, board }) => {
  const window = await Window.open(browser, http, board);
  await window.watchReturn(node);
  return {
    async recovered(killedMs) {
      const { connectedAt, backAt, drawn } = await window.returned();
      const { violations } = await window.holds(drawn);
      return {
        back_ms: [backAt - killedMs], connected_ms: [connectedAt - killedMs], drawn, channels: [`drawing_${board}`], violations,
      };
    },
    close: () => window.close(),
  };
});
await browser.close();
