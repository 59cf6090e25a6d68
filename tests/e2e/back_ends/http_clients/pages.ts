// What the two generated clients share.
type Cursor = Record<string, number>;
type Result<T> = Promise<{ data?: T; error?: unknown }>;

export async function call<T>(result: Result<T>): Promise<T> {
  const { data, error } = await result;
  if (data === undefined) throw new Error(JSON.stringify(error));
  console.log(JSON.stringify(data));
  return data;
}

export async function readPages(read: (cursor?: Cursor) => Result<{ cursor?: Cursor; more: boolean; complete: boolean }>, cursor?: Cursor) {
  for (;;) {
    const page = await call(read(cursor));
    if (page.complete && !page.more) return;
    if (page.more && JSON.stringify(page.cursor) === JSON.stringify(cursor)) throw new Error('the node has ignored the cursor');
    cursor = page.cursor;
  }
}
