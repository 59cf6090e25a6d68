import { Emitter } from 'inkmesh-socketio';

export async function POST() {
  const emitter = new Emitter({ urls: [process.env.NEXT_PUBLIC_INKMESH] });
  emitter.to('user:42').emit('invoice', { id: 7 });
  await emitter.close();
  return new Response(null, { status: 204 });
}
