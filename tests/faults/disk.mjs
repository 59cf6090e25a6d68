// A disk in a file that is mounted, for one node. It can lose its power, and it can run out of room below the file system, which
// makes the kernel's own flushes fail.
import { existsSync } from 'node:fs';
import { mkdir, rm, statfs } from 'node:fs/promises';
import path from 'node:path';
import { sh } from './lab.mjs';

const BLOCK = 4096;

// FS_IOC_SHUTDOWN without a log flush drops all data that was not synced, as a power cut does.
const POWER_CUT = `import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587d, struct.pack("I", 2))`;

const MAKE = {
  ext4: ['mkfs.ext4', '-q', '-F', '-m', '0'],
  xfs: ['mkfs.xfs', '-q', '-f'],
  btrfs: ['mkfs.btrfs', '-q', '-f'],
};

/** Why this file system is impossible here, or undefined. */
export const obstacleTo = (type) => ((process.env.PATH ?? '').split(':').some((folder) => existsSync(path.join(folder, MAKE[type][0])))
  ? undefined : `${MAKE[type][0]} is missing`);

export class Disk {
  /** `image`: the file of the disk. All its blocks are reserved. */
  static async make({ image, folder, type = 'ext4', mib }) {
    const disk = new Disk();
    Object.assign(disk, { image, folder, type });
    await mkdir(folder, { recursive: true });
    await sh('truncate', ['-s', `${mib}M`, image]);
    await sh(MAKE[type][0], [...MAKE[type].slice(1), image]);
    await sh('fallocate', ['-l', `${mib}M`, image]); // after mkfs, which makes holes
    await disk.mount();
    return disk;
  }

  async mount() {
    await sh('mount', ['-o', 'loop', this.image, this.folder]);
  }
  async unmount() {
    await sh('umount', [this.folder]);
  }
  async remove() {
    await sh('umount', [this.folder]).catch(() => sh('umount', ['-l', this.folder]).catch(() => {}));
    await rm(this.image, { force: true });
  }

  async cutPower() {
    await sh('python3', ['-c', POWER_CUT, this.folder]);
  }

  /** Takes all free space. */
  async fill() {
    this.ballast = [path.join(this.folder, 'ballast')];
    // Most of it needs no writing.
    const bulk = await this.#freeBytes() - 8 * 1024 * 1024;
    if (bulk > 0) await sh('fallocate', ['-l', String(bulk), this.ballast[0]]).catch(() => {});
    // Some file systems free reserved blocks only when they are nearly full.
    for (const size of ['1M', '64k', '4k']) {
      const file = path.join(this.folder, `ballast_${size}`);
      this.ballast.push(file);
      await sh('dd', ['if=/dev/zero', `of=${file}`, `bs=${size}`, 'status=none', 'conv=fsync']).catch(() => {});
    }
    return this.#freeBytes();
  }
  async #freeBytes() {
    const { bavail, bsize } = await statfs(this.folder);
    return bavail * bsize;
  }
  async free() {
    for (const file of this.ballast) await rm(file, { force: true });
    await sh('sync', ['-f', this.folder]);
  }

  /** Takes the blocks of a file out of the image: writing to them needs new room below the file system (ext4). */
  async punch(file) {
    await sh('sync', ['-f', this.folder]);
    const map = await sh('filefrag', ['-v', `-b${BLOCK}`, file]);
    // ext: logical_offset: physical_offset: length: ...
    for (const [, first, , blocks] of map.matchAll(/^\s*\d+:\s*\d+\.\.\s*\d+:\s*(\d+)\.\.\s*(\d+):\s*(\d+):/gm)) {
      await sh('fallocate', ['--punch-hole', '-o', String(first * BLOCK), '-l', String(blocks * BLOCK), this.image]);
    }
  }
}
