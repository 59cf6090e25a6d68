// A drawing of your own in a React application. Its packages:
//   npm install react react-dom http://127.0.0.1:8081/inkmesh-client.tgz
import { useEffect, useState } from 'react';
import { open } from 'inkmesh-client';

/** Opens a drawing while the component is shown. Undefined until it is open. `options` are those of open(). */
export function useDrawing(channel, options) {
  const [{ drawing }, show] = useState({});
  useEffect(() => {
    const opened = open(channel, options);
    opened.then((fresh) => {
      const render = () => show({ drawing: fresh });
      fresh.on('changed', render);
      for (const source of [fresh.client, fresh.subscription]) source.on('state', render);
    });
    return () => opened.then(({ client }) => client.close());
  }, [channel]);
  return drawing;
}

/** Each click adds a dot, for everybody. A click on a dot erases it. */
export function Dots({ channel, discover }) {
  const drawing = useDrawing(channel, { discover });
  if (drawing?.client.state.phase === 'refused' || drawing?.subscription.state === 'refused')
    return <p role="alert">You have no access to this drawing.</p>;
  const strokes = drawing ? [...drawing.strokes, ...drawing.waiting] : [];
  return (
    <svg width="800" height="600" onClick={({ nativeEvent: at }) => drawing?.draw({ x: at.offsetX, y: at.offsetY })}>
      {strokes.map((stroke) => (
        <circle
          key={stroke.op}
          cx={stroke.data.x}
          cy={stroke.data.y}
          r="8"
          onClick={(event) => {
            event.stopPropagation();
            drawing.erase([stroke]);
          }}
        />
      ))}
    </svg>
  );
}
