// Calls of inkmesh-client and its entries `encrypted` and `history`, made in Node.js. evaluate.mjs has the names that they use.

const FIELDS = ['{}', 'row', '{ id: 7, version: 3, limit: 5 }'];
const DATA = ['{ n: 1 }', 'null', '{ a: undefined, n: NaN, at: new Date(0), tags: new Map([[1, 2]]) }', 'new Id("a")'];
const SURPLUS = ['undefined', '0, []', 'row', 'model(row)'];
const STROKES = '[3, 1, 2].map((n) => ({ origin: "a~b", seq: n, ts: n, client: "c", op: n, data: n }))';

export const CLIENT_CALLS = [
  {
    source: 'closing(new InkmeshClient({ ...$fields, ...connect, ...$where, client: "page", token: $token, stay: $stay, name: $name })).publish(name, $data, $surplus).acked',
    effect: 'strokes',
    parts: {
      fields: FIELDS,
      where: ['{}', '{ urls: undefined, discover: url }', '{ urls: [], discover: url + "/" }'],
      token: ['admin', '() => admin', 'async () => admin'],
      stay: ['undefined', '"1"', 'null'],
      name: ['undefined', '"Ann"'],
      data: DATA,
      surplus: SURPLUS,
    },
  },
  {
    source: `{
      const client = page();
      const subscription = client.subscribe("team:1", { ...$fields, ...$options });
      const strokes = [];
      subscription.on("strokes", (some) => strokes.push(...some));
      await subscription.once("live");
      const result = [strokes, subscription.cursor, client.state.phase, client.nodes.length, client.waiting];
      client.unsubscribe("team:1");
      return result;
    }`,
    parts: { fields: FIELDS, options: ['{}', '{ cursor }', '{ cursor: null }', '{ cursor: {} }', '{ since: 1 }', '{ live: true }', '{ presence: "1" }'] },
  },
  {
    // Releases returned the first subscription again, so programs use subscribe() to look it up.
    source: `{
      const client = page();
      const [strokes, again] = [[], (options) => client.subscribe("team:1", options)];
      const first = again({ ...$options, presence: true });
      first.on("strokes", (some) => strokes.push(...some));
      const before = again().cursor;
      await again().once("live");
      await until("it is listed", () => again().present.length > 0);
      const [second, { state, complete, cursor: reached }] = [again(), again()];
      client.unsubscribe("team:1");
      return [strokes.map(({ data }) => data), before, state, complete, reached, first.state, second.state];
    }`,
    parts: { options: ['{}', '{ cursor }', '{ live: true }'] },
  },
  {
    source: `{
      const client = page();
      await client.ready;
      const cancelled = client.cancel(client.publish(name, 1).op);
      client.rename({ ...$fields, name: "Ann" });
      client.setToken(admin, 0, []);
      client.connect(0);
      client.hurry(0);
      client.emit("own", 1);
      await until("it is connected", () => client.state.phase === "connected");
      const result = [cancelled, client.signal(name, $data, "key")];
      client.close(0);
      return result;
    }`,
    parts: { fields: FIELDS, data: DATA },
  },
  { source: 'all(page().history("team:1", $after))', parts: { after: ['undefined', 'cursor', '{ removed: true }', '{ removed: "1", cursor }', '{ ...row, removed: true }'] } },
  {
    source: '{ const client = page(); return client.page("team:1", { last: $last, before: (await client.page("team:1", { last: 1 })).before }); }',
    isNew: true,
    parts: { last: ['1', '"2"'] },
  },
  {
    source: '{ const client = page(); const hash = await client.upload(name, $blob, $surplus); return [hash, await (await client.download(name, hash, $surplus)).text()]; }',
    parts: { blob: ['new Blob(["abc"])', 'new Blob(["abc"], { type: "image/png" })', 'Buffer.from("abc")'], surplus: SURPLUS },
  },
  { source: 'page().deleteChannel(name, $surplus)', effect: 'deleted', parts: { surplus: SURPLUS } },
  {
    source: `{
      const editor = await open(name, { ...$fields, ...connect, client: "page", presence: $presence });
      const steps = [await shown(editor)];
      for (const step of [
        () => editor.draw($data, 2, 3), () => editor.erase(editor.strokes.slice(-1), $surplus), () => editor.undo(0), () => editor.redo(0),
        () => editor.replace(editor.strokes[1], 4, $surplus), () => editor.clear(0), () => editor.forget((data) => data === 4), () => editor.undo(),
      ]) {
        step();
        steps.push(await shown(editor), editor.canUndo, editor.canRedo);
      }
      return steps;
    }`,
    parts: { fields: FIELDS, presence: ['undefined', '"1"'], data: DATA, surplus: SURPLUS },
  },
  {
    source: `{
      const client = page();
      await client.ready;
      $before;
      const editor = new Editor(client, name, { copy: { cursor: { "a~b": 3 }, strokes: ${STROKES} } });
      editor.clear();
      return [editor.strokes, client.waiting.map(({ removes }) => removes)];
    }`,
    parts: { before: ['', 'client.subscribe(name)'] },
  },
  {
    source: `{
      const drawing = new Drawing($surplus);
      const result = [drawing.add(${STROKES}, $surplus), [...drawing.strokes].reverse().sort(compareStrokes), drawing.copies("c", 1), drawing.content];
      result.push(drawing.versions("x"), drawing.latest("x"), drawing.setNext("x"));
      drawing.clear(0);
      return [result, drawing.strokes];
    }`,
    parts: { surplus: SURPLUS },
  },
  { source: '[randomClient(0).length, (await openIdentity()).client.length, new InkmeshError("a", "b").code]' },
  {
    source: `{
      const storage = new MemoryStorage();
      const client = page({ storage, WebSocket: class { close() {} addEventListener() {} } });
      await client.ready;
      client.publish(name, $data);
      await until("it is kept", async () => (await storage.clients()).length > 0);
      client.close();
      await sendLeftovers({ ...$fields, storage, connect });
    }`,
    effect: 'strokes',
    parts: { fields: FIELDS, data: DATA },
  },
  {
    source: `{
      const layer = encrypted(await newKey({ crypto: webcrypto }), { ...$fields, crypto: webcrypto });
      const writer = await open(name, { ...connect, layer });
      writer.draw($data);
      await shown(writer);
      const other = encrypted(await newKey({ crypto: webcrypto }), { crypto: webcrypto });
      const refusal = await other.open(await layer.seal(1)).catch((error) => error instanceof KeyError);
      return [await shown(await open(name, { ...connect, layer })), await layer.open(await layer.seal($data)), refusal];
    }`,
    parts: { fields: FIELDS, data: DATA },
  },
  {
    source: `{
      const { timeline, complete } = await readHistory(page(), "team:1", $options);
      return [complete, timeline.at(Infinity), timeline.changes, timeline.forgotten, timeline.lostSince(0), timeline.removesForGood(() => false)];
    }`,
    parts: { options: [...SURPLUS, '{ cursor, signal: null }', '{ timeline: new Timeline(row) }'] },
  },
];
