// types.test.mjs compiles this. Each line after @ts-expect-error must be an error.
import { InkmeshError, connect, open } from 'inkmesh-client';
import type { ClientState, Editor, PresentPerson, Saving, Stroke, Subscription } from 'inkmesh-client';
import { DrawingProvider, InkmeshProvider } from 'inkmesh-client/react';
import { useDrawing, usePeople, useSaving, useShape, useShapeIds, useShapes, useUndo } from 'inkmesh-client/react';

interface Card {
  title: string;
  column: number;
}

export async function shapes(): Promise<string | undefined> {
  const drawing: Editor<Card> = await open<Card>('cards', { discover: 'http://127.0.0.1:8081', name: 'Ann' });
  drawing.batch(() => {
    drawing.setShape('a', { title: 'Milk', column: 0 });
    drawing.updateShape('a', { column: 1 }, { sameStep: true });
  });
  // @ts-expect-error
  drawing.setShape('a', { title: 'Milk' });
  // @ts-expect-error
  drawing.updateShape('a', { colunm: 1 });
  // @ts-expect-error
  drawing.shapes.set('a', { title: 'Milk', column: 0 });
  // @ts-expect-error
  drawing.shapes.get('a')!.column = 2;
  // @ts-expect-error
  drawing.on('shapes', (changed) => changed.forEach((card) => card.title));
  return drawing.shape('a')?.title;
}

export async function events(name: string): Promise<unknown[]> {
  const client = await connect({ token: async () => 'token' });
  const drawing = await client.open<Card>('cards');
  const subscription: Subscription = client.subscribe('cards');
  const strokes: Stroke[] = await subscription.once('strokes');
  drawing.on('people', (people: readonly PresentPerson[]) => people.length);
  drawing.on('saving', ({ error }: Saving) => error instanceof InkmeshError);
  client.on('state', ({ waiting }: ClientState) => waiting.toFixed());
  // @ts-expect-error
  subscription.on('stroke', () => {});
  // @ts-expect-error
  await subscription.once('stroke');
  // @ts-expect-error
  drawing.on('shape', () => {});
  // @ts-expect-error
  drawing.on(name, () => {});
  // @ts-expect-error
  client.on('connected', () => {});
  // @ts-expect-error
  client.on('state', (state: { online: boolean }) => state.online);
  // @ts-expect-error
  drawing.client.on('status', () => {});
  // @ts-expect-error
  drawing.subscription.on('stroke', () => {});
  return [
    strokes,
    subscription.state === 'live' && client.state.phase === 'connected' && drawing.saving.status === 'saved',
    // @ts-expect-error
    subscription.state === 'alive',
    // @ts-expect-error
    client.state.phase === 'online',
    // @ts-expect-error
    client.state.transport === 'ws',
    // @ts-expect-error
    client.state.trouble === 'frozen',
    // @ts-expect-error
    drawing.saving.status === 'synced',
  ];
}

function Board() {
  const drawing = useDrawing<Card>();
  const titles: string[] = [...useShapes<Card>().values()].map(({ title }) => title);
  const names: (string | undefined)[] = usePeople().map(({ name }) => name);
  const card = useShape<Card>(useShapeIds()[0]);
  const { undo, canUndo } = useUndo();
  // @ts-expect-error
  drawing.updateShape('a', { column: 'done' });
  // @ts-expect-error
  titles.push(card.title);
  // @ts-expect-error
  const isSaved = useSaving().status === 'synced';
  return <button onClick={undo} disabled={!canUndo || isSaved}>{names}</button>;
}

export const app = (
  <InkmeshProvider discover="http://127.0.0.1:8081" user="ann" token={async () => 'token'}>
    <DrawingProvider channel="cards" fallback={<p>Opening</p>}><Board /></DrawingProvider>
    {/* @ts-expect-error */}
    <DrawingProvider><Board /></DrawingProvider>
    {/* @ts-expect-error */}
    <InkmeshProvider discovery="http://127.0.0.1:8081" />
  </InkmeshProvider>
);
