/** The rules of bidding. The server enforces them, and the browser predicts with them. */

export interface Bid {
  by: string;
  cents: number;
}

export interface Bidding {
  seller: string;
  startCents: number;
  /** The latest bids, highest first. */
  bids: readonly Bid[];
}

const incrementCents = 100;
const bidsKept = 20;

export function minimumCents({ startCents, bids: [best] }: Bidding): number {
  return best ? best.cents + incrementCents : startCents;
}

/** Why an open lot refuses this bid, if it does. */
export function objection(lot: Bidding, bid: Bid): string | undefined {
  if (bid.by === lot.seller) return "You can't bid on your own lot.";
  const minimum = minimumCents(lot);
  if (bid.cents < minimum) return `Bid at least ${dollars(minimum)}.`;
}

export function withBid({ bids }: Bidding, { by, cents }: Bid): Bid[] {
  return [{ by, cents }, ...bids].slice(0, bidsKept);
}

export function dollars(cents: number): string {
  return (cents / 100).toLocaleString("en-US", {
    style: "currency",
    currency: "USD",
  });
}
