/**
 * Reports when the page may have been asleep, and when it may end.
 *
 * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
 * @returns {AbortController} Ends this.
 */
export function watchPage(inkmesh) {
  const { document } = globalThis;
  const end = new AbortController();
  const changed = () => (document?.visibilityState === 'hidden' ? inkmesh.emit('hidden') : inkmesh.hurry());
  for (const event of ['online', 'offline']) globalThis.addEventListener?.(event, changed, end);
  document?.addEventListener('visibilitychange', changed, end);
  return end;
}
