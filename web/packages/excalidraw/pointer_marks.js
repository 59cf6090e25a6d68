// Marks at the pointers of people who have signed in. The editor paints a pointer's name as text, in which anybody could imitate a mark.

const [POINTER_WIDTH, POINTER_HEIGHT] = [11, 14]; // nearer to the edge than this, the editor shows no name
const [LEFT_PX, BELOW_PX] = [14, 18]; // from the pointer's tip to the mark, which stands before the name

/**
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} api
 * @param {() => HTMLElement} makeMark Returns a new mark that is in the page, above the editor's canvas.
 */
export function markPointers(api, makeMark) {
  /** By client. @type {Map<string, HTMLElement>} */
  const marks = new Map();
  api.onChange((_, { collaborators, scrollX, scrollY, zoom, width, height }) => {
    const left = new Set(marks.keys());
    for (const [client, person] of collaborators) {
      if (!('user' in person && person.user && person.pointer)) continue;
      const [x, y] = [(person.pointer.x + scrollX) * zoom.value, (person.pointer.y + scrollY) * zoom.value];
      if (x < 0 || y < 0 || x > width - POINTER_WIDTH || y > height - POINTER_HEIGHT) continue;
      if (!left.delete(client)) marks.set(client, makeMark());
      const place = { position: 'absolute', left: `${x - LEFT_PX}px`, top: `${y + BELOW_PX}px` };
      Object.assign(marks.get(client).style, { ...place, zIndex: 3, margin: 0, pointerEvents: 'none' });
    }
    for (const client of left) {
      marks.get(client).remove();
      marks.delete(client);
    }
  });
}
