import { SeededRandom } from "rookery/sim";

export class Random extends SeededRandom {
  /** A whole number from 0 to `limit - 1`. */
  int(limit: number): number {
    return Math.floor(this.next() * limit);
  }
}
