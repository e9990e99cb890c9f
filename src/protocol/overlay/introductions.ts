/**
 * Introduces a node of a unicast overlay to each other node, since streams have no seed in between.
 *
 * @module
 */
import type { Endpoint } from "../../ports/world.ts";
import type { Trailer } from "../../wire/gossiperl/frames.ts";
import type { Answers } from "./answers.ts";
import type { MemberNotification } from "./reported_members.ts";
import type { OverlayState } from "./state.ts";

/** Seeds, and nodes known only through others, that get a digest at once. Reports can make up any number. */
const targetsMax = 16;

export class Introductions {
  readonly #state: OverlayState;
  readonly #answers: Answers;
  /** The seeds that have not answered the greeting yet. */
  #seeds = new Set<string>();

  constructor(state: OverlayState, answers: Answers) {
    this.#state = state;
    this.#answers = answers;
  }

  /** Greets these seeds, and the nodes that they list. */
  start(seeds: readonly string[]): void {
    const { streams, settings: { port }, ambient } = this.#state;
    this.#seeds = new Set(seeds);
    streams.opened(() => {
      const seeds = [...this.#seeds].map((address) => ({ address, port }));
      this.#greet([...this.#some(seeds), ...this.indirect()], ambient.nowMs());
    });
  }

  /** Some of the nodes that are known only through others. */
  indirect(): readonly Endpoint[] {
    const members = this.#state.envelopes.indirect();
    return this.#some(members.map(({ endpoint }) => endpoint));
  }

  /** Handles the answer to one of our digests, with the members that it has reported. */
  answered(
    name: string,
    trailer: Trailer | undefined,
    from: Endpoint,
    reported: readonly MemberNotification[],
    nowMs: number,
  ): void {
    const { registry, streams: { directory, output, greeting } } = this.#state;
    const member = registry.table.get(name);
    this.#seeds.delete(from.address);
    if (member && !directory.linkTo(name)) member.isOlder = !trailer;
    if (!trailer) return;
    if (!directory.link(trailer.session)) {
      // An answer shows no secret, so only the node's next frames create its link.
      output.send(
        {
          kind: "sync",
          to: trailer.session,
          revision: 0,
          wantsAnswer: true,
          isUrgent: false,
        },
        { socket: "nodes", endpoint: from },
      );
    }
    const targets = reported.filter((each) =>
      each.isNew && each.member !== member
    )
      .map((each) => each.member.endpoint);
    // Each answer lists further members.
    if (targets.length > 0 && greeting.isEarly) targets.push(from);
    this.#greet(targets, nowMs);
  }

  #greet(targets: readonly Endpoint[], nowMs: number): void {
    if (targets.length === 0) return;
    const digest = this.#answers.presence(nowMs);
    for (const endpoint of targets) {
      this.#state.streams.output.post(digest, { socket: "nodes", endpoint });
    }
  }

  #some(targets: readonly Endpoint[]): readonly Endpoint[] {
    if (targets.length <= targetsMax) return targets;
    const start = Math.floor(this.#state.ambient.random() * targets.length);
    return [...targets, ...targets].slice(start, start + targetsMax);
  }
}
