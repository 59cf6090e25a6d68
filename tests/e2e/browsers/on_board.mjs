// What a person of person.mjs does and sees on a board.

export const saved = (person) => person.sees('.mark[data-tone=good]');

export async function hasShapes(person, ...types) {
  await person.until(`the board has [${types}]`, (wanted) => {
    const { excalidraw, state } = window.inkmesh;
    const shown = excalidraw.getSceneElements().map(({ type }) => type).sort().join();
    if (shown !== wanted) throw new Error(`it has [${shown}]`);
    return state.connection === 'live' && !excalidraw.getAppState().isLoading;
  }, types.sort().join());
  await saved(person);
}

export async function chooseInBoardMenu(person, item) {
  await person.click('[data-testid=main-menu-trigger]');
  await person.click('.dropdown-menu-item', item);
}

/** @param {Buffer} bytes @param {string} name @param {string} type */
export function dropFile(person, bytes, name, type) {
  return person.run((content, fileName, fileType) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([new Uint8Array(content)], fileName, { type: fileType }));
    const drop = new MouseEvent('drop', { bubbles: true, cancelable: true, clientX: 320, clientY: 400 });
    document.querySelector('.excalidraw-container').dispatchEvent(Object.assign(drop, { dataTransfer }));
  }, [...bytes], name, type);
}

export const hasTool = (person, tool) =>
  person.until(`the tool is ${tool}`, (type) => window.inkmesh.excalidraw.getAppState().activeTool.type === type, tool);

export async function draw(person, tool, [x, y], pointer) {
  await person.click(`[data-testid=toolbar-${tool}]`);
  await hasTool(person, tool);
  await person.drag([[x, y], [x + 40, y + 30], [x + 80, y + 60]], pointer);
  await hasTool(person, 'selection');
}
