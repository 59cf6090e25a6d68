/** Excalidraw shows this message in its window for Mermaid diagrams. */
export async function parseMermaidToExcalidraw() {
  throw new Error('This board has no Mermaid diagrams.');
}
