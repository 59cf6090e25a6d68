/**
 * Ends a TCP connection with a reset. A socket that has begun to shut down cannot be reset: resetAndDestroy() fails there, and leaves a
 * handle on which Node.js spins forever when the process ends. Such a socket is just closed.
 * @param {import('node:net').Socket} socket
 */
export function resetSocket(socket) {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}
