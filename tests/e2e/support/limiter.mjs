/** Returns a function that runs tasks, at most `limit` at a time. */
export function limiter(limit) {
  const waiting = [];
  let running = 0;
  return async (task) => {
    if (running >= limit) await new Promise((resolve) => waiting.push(resolve));
    else ++running;
    try {
      return await task();
    } finally {
      if (waiting.length > 0) waiting.shift()();
      else --running;
    }
  };
}
