import { CaptureUpdateAction, convertToExcalidrawElements } from '@excalidraw/excalidraw';

const SIZE = 120;
const SHAPES = ['rectangle', 'diamond', 'ellipse'];

/**
 * Lets people draw without a pointer: R, D or O chooses a shape, and Enter puts it into the middle of the window. Excalidraw has the
 * rest: arrows move the shape, Enter writes into it, and Ctrl with an arrow adds the next one.
 *
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 */
export function drawByKeyboard(api) {
  addEventListener('keydown', (event) => {
    const appState = api.getAppState();
    const { type } = appState.activeTool;
    const isElsewhere = event.target.closest('input, textarea, select, button, a, [role="dialog"], [contenteditable]');
    if (event.key !== 'Enter' || !SHAPES.includes(type) || isElsewhere || appState.viewModeEnabled) return;
    event.preventDefault();
    const { width, height, zoom, scrollX, scrollY } = appState;
    const [shape] = convertToExcalidrawElements([
      {
        type,
        x: width / 2 / zoom.value - scrollX - SIZE / 2,
        y: height / 2 / zoom.value - scrollY - SIZE / 2,
        width: SIZE,
        height: SIZE,
        strokeColor: appState.currentItemStrokeColor,
        backgroundColor: appState.currentItemBackgroundColor,
        fillStyle: appState.currentItemFillStyle,
        strokeWidth: appState.currentItemStrokeWidth,
        strokeStyle: appState.currentItemStrokeStyle,
        roughness: appState.currentItemRoughness,
        opacity: appState.currentItemOpacity,
      },
    ]);
    api.updateScene({
      elements: [...api.getSceneElementsIncludingDeleted(), shape],
      appState: { selectedElementIds: { [shape.id]: true } },
      captureUpdate: CaptureUpdateAction.IMMEDIATELY,
    });
    api.setActiveTool({ type: 'selection' });
  });
}
