// What changes in a flood whose sender holds only edit links: one for the drawing `heavy`, and one for the room of that name.

/** @type {{drawing: string, room: string} | null} */
const tokens = JSON.parse(process.env.INKMESH_FLOOD_LINKS ?? 'null');

/** The drawing or room that the flood uses in place of that one. Any other one would just be forbidden. @param {string} name */
export const usable = (name) => (tokens ? 'heavy' : name);

/** For the handshake of a WebSocket. @param {string} path @returns {Record<string, string>} */
export const handshakeHeaders = (path) => (tokens ? { Authorization: `Bearer ${path.startsWith('/yjs') ? tokens.room : tokens.drawing}` } : {});

/** The header lines that each HTTP request for a drawing has. */
export const HEADERS = `Host: localhost\r\n${tokens ? `Authorization: Bearer ${tokens.drawing}\r\n` : ''}`;
