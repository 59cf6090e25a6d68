// A board of cards. If one person renames a card while another moves it, both changes stay.
import { DrawingProvider, InkmeshProvider } from 'inkmesh-client/react';
import { useDrawing, usePeople, useSaving, useShape, useShapeIds, useUndo } from 'inkmesh-client/react';
import { createRoot } from 'react-dom/client';

const COLUMNS = ['To do', 'Doing', 'Done'];

function Card({ id }) {
  const drawing = useDrawing();
  const { title, column } = useShape(id);
  const point = (card) => drawing.setPresence({ card });
  return (
    <article style={{ gridColumn: column + 1 }} onFocus={() => point(id)} onBlur={() => point(null)}>
      <input aria-label="Title" value={title} onChange={(e) => drawing.updateShape(id, { title: e.target.value })} />
      <button onClick={() => drawing.updateShape(id, { column: (column + 1) % COLUMNS.length })}>Move</button>
      <button onClick={() => drawing.deleteShape(id)}>Delete</button>
      <Visitors id={id} />
    </article>
  );
}

function Visitors({ id }) {
  const here = usePeople().filter(({ presence }) => presence.card === id);
  return here.map(({ client, name }) => <mark key={client}>{name} is editing</mark>);
}

function Tools() {
  const drawing = useDrawing();
  const { undo, canUndo } = useUndo();
  const { status, error } = useSaving();
  return (
    <p>
      <button onClick={() => drawing.setShape(crypto.randomUUID(), { title: 'New card', column: 0 })}>Add</button>
      <button onClick={undo} disabled={!canUndo}>
        Undo
      </button>
      <output>{error?.message ?? status}</output>
    </p>
  );
}

function Board() {
  const cards = useShapeIds().map((id) => <Card key={id} id={id} />);
  const headings = COLUMNS.map((name) => <h2 key={name}>{name}</h2>);
  return <main style={{ display: 'grid', grid: 'auto-flow dense / 1fr 1fr 1fr' }}>{[...headings, ...cards]}</main>;
}

createRoot(document.getElementById('root')).render(
  <InkmeshProvider discover="http://127.0.0.1:8081" name={new URLSearchParams(location.search).get('name') ?? 'Guest'}>
    <DrawingProvider channel="cards" fallback="Opening…">
      <Tools />
      <Board />
    </DrawingProvider>
  </InkmeshProvider>,
);
