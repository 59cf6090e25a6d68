// A cgroup with a memory limit, for the processes of one workload.
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';

/**
 * Null if this user or machine cannot make one. The kernel kills a process of the group that needs more.
 * @param {number} bytes
 * @returns {{ add: (pid: number) => void, remove: () => void } | null}
 */
export function memoryCgroup(bytes) {
  // In version 2, only the root can have both processes and children with limits.
  const ownOfVersion1 = /^\d+:memory:(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
  const folder = `/sys/fs/cgroup${ownOfVersion1 ? `/memory${ownOfVersion1}` : ''}/inkmesh-bench-${process.pid}`;
  try {
    mkdirSync(folder);
  } catch (error) {
    if (['EACCES', 'EPERM', 'EROFS', 'ENOENT'].includes(/** @type {NodeJS.ErrnoException} */ (error).code ?? '')) return null;
    throw error;
  }
  const remove = () => rmdirSync(folder);
  const limit = `${folder}/${ownOfVersion1 ? 'memory.limit_in_bytes' : 'memory.max'}`;
  if (!existsSync(limit)) {
    remove();
    return null;
  }
  writeFileSync(limit, `${bytes}`);
  return { add: (pid) => writeFileSync(`${folder}/cgroup.procs`, `${pid}`), remove };
}
