// Random numbers from a seed (mulberry32), so that the same seed gives the same schedule.
export class Random {
  constructor(seed) {
    this.state = seed >>> 0;
  }
  next() {
    this.state = (this.state + 0x6d2b79f5) >>> 0;
    let t = this.state;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  }
  between(low, high) {
    return low + this.next() * (high - low);
  }
  whole(low, high) {
    return Math.floor(this.between(low, high + 1));
  }
  /** Logarithmic distribution: each order of magnitude is equally likely. */
  spread(low, high) {
    return low * (high / low) ** this.next();
  }
  chance(probability) {
    return this.next() < probability;
  }
  /** A whole number. Each order of magnitude is equally likely. */
  size(low, high) {
    return Math.round(this.spread(low, high));
  }
  /** @param {[number, any][]} choices weights and values */
  weighted(choices) {
    let left = this.next() * choices.reduce((sum, [weight]) => sum + weight, 0);
    return choices.find(([weight]) => (left -= weight) < 0)[1];
  }
  pick(list) {
    return list[Math.floor(this.next() * list.length)];
  }
  shuffled(list) {
    const result = [...list];
    for (let i = result.length - 1; i > 0; --i) {
      const j = this.whole(0, i);
      [result[i], result[j]] = [result[j], result[i]];
    }
    return result;
  }
}
