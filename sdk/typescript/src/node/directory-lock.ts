import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { constants, open, realpath } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';

/** O_EXLOCK from fcntl.h on macOS and the BSDs. Node does not export it. */
const exclusiveLock = 0x20;

/**
 * lockDirectory returns a function that unlocks the directory, or throws if it is already locked. The operating
 * system releases the lock when the process dies, so unlike a PID file, it is never stale.
 */
export async function lockDirectory(directory: string): Promise<() => Promise<unknown>> {
  if (/darwin|bsd/.test(process.platform)) {
    const file = await open(join(directory, 'lock'), constants.O_CREAT | constants.O_NONBLOCK | exclusiveLock, 0o600);
    return () => file.close();
  }
  // Node has no flock, so the lock is a named pipe on Windows, and an abstract socket on Linux.
  const hash = createHash('sha256').update(await realpath(directory));
  const namespace = process.platform === 'win32' ? '\\\\.\\pipe\\' : '\0';
  const server = createServer((socket) => socket.destroy()).unref();
  await once(server.listen({ path: `${namespace}kith-${hash.digest('hex')}`, exclusive: true }), 'listening');
  return () => once(server.close(), 'close');
}
