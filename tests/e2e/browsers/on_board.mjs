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

export const hasTool = (person, tool) =>
  person.until(`the tool is ${tool}`, (type) => window.inkmesh.excalidraw.getAppState().activeTool.type === type, tool);

export async function draw(person, tool, [x, y], pointer) {
  await person.click(`[data-testid=toolbar-${tool}]`);
  await hasTool(person, tool);
  await person.drag([[x, y], [x + 40, y + 30], [x + 80, y + 60]], pointer);
  await hasTool(person, 'selection');
}
