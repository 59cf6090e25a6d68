// An application with one component for each hook. Each tells `rendered()` when it renders.
import { StrictMode, useEffect } from 'react';
import { DrawingProvider, InkmeshProvider } from 'inkmesh-client/react';
import { useDrawing, usePeople, useSaving, useShape, useShapeIds, useShapes, useUndo } from 'inkmesh-client/react';

export const renders = new Set();
export const drawings = {};
const rendered = (name) => renders.add(name);
const found = (drawing) => (drawings[drawing.channel] = drawing);

function Item({ id }) {
  rendered(id);
  return <li>{useShape(id).text}</li>;
}

function List() {
  rendered('List');
  found(useDrawing());
  return <ul>{useShapeIds().map((id) => <Item key={id} id={id} />)}</ul>;
}

function All() {
  rendered('All');
  return <p className="all">{[...useShapes().values()].map(({ text }) => text).join()}</p>;
}

function People() {
  rendered('People');
  return <p className="people">{usePeople().map(({ name, presence }) => `${name} ${presence.at}`).join()}</p>;
}

function Undo() {
  rendered('Undo');
  const { undo, redo, canUndo, canRedo } = useUndo();
  return <p><button disabled={!canUndo} onClick={undo}>Undo</button><button disabled={!canRedo} onClick={redo}>Redo</button></p>;
}

function Saving() {
  rendered('Saving');
  const { status, error } = useSaving();
  return <output>{status}{error && ` ${error.code}`}</output>;
}

function Dialog() {
  const drawing = useDrawing();
  useEffect(() => {
    drawing.setPresence({ at: 'dialog' });
    return () => drawing.setPresence({ at: undefined });
  }, [drawing]);
  return null;
}

export function App({ channels, hasDialog, ...options }) {
  return (
    <StrictMode>
      <InkmeshProvider {...options}>
        {channels.map((channel, place) => (
          <section key={place}>
            <DrawingProvider channel={channel} fallback="Opening">
              <List /><All /><People /><Undo /><Saving />
            </DrawingProvider>
          </section>
        ))}
        {hasDialog && <DrawingProvider channel={channels[0]}><Dialog /></DrawingProvider>}
      </InkmeshProvider>
    </StrictMode>
  );
}
