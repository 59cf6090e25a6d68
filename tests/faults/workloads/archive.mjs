// Drawings that are written through the nodes that a procedure is about to lose, and that nobody reads before the next audit. Only those
// nodes have some of them, so that `restore` or `retire` has strokes to give. The other workloads leave extra copies nearly everywhere.
import { Notes } from './notes.mjs';

const DRAWINGS = 18;
const EDITED_SHARE = 0.5;

export class Archive extends Notes {
  /** Takes part in all later audits. */
  static async create({ world, random }, hosts) {
    const archive = new Archive(world, random);
    const number = world.workloads.push(archive);
    archive.notes = Array.from({ length: DRAWINGS }, (_, i) => ({ channel: `archive_${number}_${i}`, writes: [] }));
    await Promise.all(archive.notes.map((note) => archive.addStroke(note, hosts)));
    return archive;
  }

  /** Deletes one drawing, and adds a stroke to some others, through any member. */
  async edit() {
    const [doomed, ...others] = this.random.shuffled(this.notes.filter(({ deletion }) => !deletion));
    const edited = others.slice(0, others.length * EDITED_SHARE);
    await Promise.all([this.delete(doomed), ...edited.map((note) => this.addStroke(note, this.world.members))]);
  }
}
