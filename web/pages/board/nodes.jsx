import { Footer, useDevice } from '@excalidraw/excalidraw';
import { Fragment, useEffect, useReducer, useState } from 'react';
import { findControls } from '../common/node_controls.js';

const ACT_MS = 500; // until an action shows
const REFRESH_MS = 2_000; // other pages have such buttons, too

/**
 * Buttons that kill and start the nodes of `inkmesh dev`: drawing goes on. Other clusters have none.
 *
 * @param {{connected?: string}} properties `connected`: the id of the node to which this page is connected.
 */
export function Nodes({ connected }) {
  const Place = useDevice().editor.isMobile ? Fragment : Footer; // a narrow editor has no footer
  const [controls, setControls] = useState();
  const [, repaint] = useReducer((count) => count + 1, 0);
  const warn = (error) => console.warn('inkmesh: the buttons for nodes do not work:', error.message);
  useEffect(() => void findControls().then(setControls, warn), []);
  useEffect(() => {
    if (!controls) return undefined;
    const refresh = () => document.hidden || controls.refresh().then(repaint, warn);
    refresh();
    const timer = setInterval(refresh, REFRESH_MS);
    return () => clearInterval(timer);
  }, [controls, connected]);
  if (!controls) return null;

  const press = async ({ id, running }) => {
    await controls.act(id, running ? 'kill' : 'start');
    setTimeout(() => controls.refresh().then(repaint, warn), ACT_MS);
  };
  return (
    <Place>
      <div className="nodes">
        {controls.nodes.map((node) => (
          <button
            key={node.id}
            type="button"
            data-running={node.running}
            aria-current={node.id === connected}
            title={node.id === connected ? 'This page is connected to it' : undefined}
            onClick={() => press(node).catch(warn)}
          >
            {node.running ? 'Kill' : 'Start'} {node.id}
          </button>
        ))}
      </div>
    </Place>
  );
}
