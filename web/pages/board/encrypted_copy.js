// A new encrypted board can begin with what another page shows. It goes from window to window, so no server and no disk gets it readable.
const IMAGES_MS = 20_000; // the other page may still load images
const PAUSE_MS = 200;

/**
 * Lets the page that is opened next have this board.
 *
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} excalidraw
 * @param {string} title
 */
export function offer(excalidraw, title) {
  Object.assign(window, {
    offeredBoard: () => {
      const { viewBackgroundColor } = excalidraw.getAppState();
      return { elements: excalidraw.getSceneElements(), files: excalidraw.getFiles(), viewBackgroundColor, title };
    },
  });
}

/** Undefined if the page that has opened this one is closed, or comes from elsewhere. */
function read() {
  try {
    return window.opener.offeredBoard();
  } catch {
    return undefined;
  }
}

const hasImages = ({ elements, files }) => elements.every(({ fileId }) => !fileId || files[fileId]);

/**
 * Takes over the board of the page that has opened this one.
 *
 * @param {import('@excalidraw/excalidraw/types').ExcalidrawImperativeAPI} excalidraw
 * @param {(title: string) => void} rename
 * @returns {Promise<boolean>} False if something is missing, because the other page is closed or cannot load an image.
 */
export async function takeOver(excalidraw, rename) {
  const end = Date.now() + IMAGES_MS;
  let offered = read();
  while (excalidraw.getAppState().isLoading || (offered && !hasImages(offered) && Date.now() < end)) {
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    offered = read() ?? offered;
  }
  if (!offered) return false;
  const { elements, files, viewBackgroundColor, title } = structuredClone(offered);
  if (title) rename(title);
  excalidraw.addFiles(Object.values(files));
  excalidraw.updateScene({ elements, appState: { viewBackgroundColor }, captureUpdate: 'NEVER' });
  excalidraw.scrollToContent(undefined, { animate: false });
  return hasImages({ elements, files });
}
