/**
 * The nodes of the trial, and what happens to them.
 *
 * @module
 */
import type { NodeEvent } from "../../../src/api/events.ts";
import { runNode } from "../../../src/node.ts";
import { Callers } from "./callers.ts";
import { hostAll } from "./machines.ts";
import type { Member, Referee } from "./referee.ts";
import { RECOVER_MS, type World } from "./world.ts";

export class Cluster {
  readonly members: Member[] = [];
  readonly callers: Callers;
  /** Hosts that died with keys, and the hosts that knew them. */
  readonly witnesses = new Map<Member, readonly Member[]>();
  readonly #world: World;
  readonly #referee: Referee;
  readonly #usesMulticast: boolean;
  /** The calls of `stop()` that haven't ended. */
  readonly #stops = new Map<Member, Promise<unknown>>();
  #addressesUsed = 0;

  constructor(world: World, referee: Referee) {
    this.#world = world;
    this.#referee = referee;
    this.#usesMulticast = !world.isSafe || world.chance(0.5);
    this.callers = new Callers(world, referee, () => this.up);
  }

  get up(): readonly Member[] {
    return this.members.filter(({ state }) => state === "up");
  }

  get #present(): readonly Member[] {
    return this.members.filter(({ state }) =>
      state === "up" || state === "starting"
    );
  }

  async join(
    isHost: boolean,
    address = this.#world.addresses[this.#addressesUsed++]!,
  ): Promise<void> {
    const world = this.#world, referee = this.#referee;
    const known = this.#present.map(({ address }) => `n@${address}`);
    const on: Member = {
      id: `n${address.slice(7)}.${this.members.length}`,
      address,
      isHost,
      version: world.kind === "change" && world.chance(0.5) ? "2" : "1",
      state: "starting",
      node: undefined!,
      joinedAt: Infinity,
      sent: 0,
    };
    this.members.push(on);
    world.say(`${on.id} joins${isHost ? "" : ", and hosts nothing"}`);
    world.count("joins");
    const connect = this.#usesMulticast ? [] : known;
    on.node = await runNode({
      name: `n@${address}`,
      ...(!this.#usesMulticast && { topologies: {} }),
      distribution: { cookie: "a secret for this test", connect },
    }, {
      world: world.sim.host(address),
      onEvent: (event: NodeEvent) => referee.heard(on, event),
    });
    if (isHost) hostAll(on, world, referee);
    on.state = "up";
    on.joinedAt = world.now;
    // It hasn't found any peer yet.
    if (world.chance(0.5)) this.callers.burst(on);
    if (world.kind !== "split") return;
    for (const key of "012") this.callers.watch(on, `counter/${key}`, true);
  }

  async stop(on: Member): Promise<void> {
    const world = this.#world, at = world.now;
    const isChecked = world.isSafe && !world.isOver;
    world.say(`${on.id} stops`);
    world.count("stops");
    on.state = "stopping";
    if (isChecked && world.chance(0.4)) void this.callers.chatter();
    const stopped = this.callers.track(on, "stop()", on.node.stop());
    this.#stops.set(on, stopped);
    await stopped;
    this.#stops.delete(on);
    // A key that no host can run waits 4 s for one that can, and is then offered once more.
    if (isChecked && world.now - at > (on.wasRefused ? 5_000 : 4_000)) {
      world.fault("stop", `${on.id} needs ${world.now - at} ms to stop`);
    }
    if (on.state === "stopping") on.state = "stopped";
    for (const [id, { running }] of this.#referee.keys) {
      if (!running.values().some((copy) => copy.on === on)) continue;
      world.fault("stop", `${id} still runs on ${on.id}`);
    }
    world.say(`${on.id} has stopped`);
  }

  /** Lets nodes that died while they stopped finish, since their waits hold real timers, which would outlive the test. */
  async finishStops(): Promise<void> {
    for (const [on, stopped] of this.#stops) {
      this.#world.sim.host(on.address).clock.wake();
      await stopped;
    }
  }

  /** Lets nodes join and stop, and in some worlds die or be cut off. */
  async churn(): Promise<void> {
    const world = this.#world, running: Promise<unknown>[] = [];
    const joinOne = () => {
      if (this.#present.length >= 6 || this.#addressesUsed >= 39) return;
      running.push(this.join(world.chance(0.85)));
    };
    const stopOne = (on = world.pick(this.up)) => {
      if (this.#present.length > 2 && this.#mayGo(on)) {
        running.push(this.stop(on));
      }
      return on;
    };
    const twice = (change: () => unknown) => () => [change(), change()];
    const joinAndStop = async () => {
      joinOne();
      await world.sleep(world.below(20 * world.slowest));
      stopOne();
    };
    const comeAndGo = async () => {
      const at = this.members.length;
      joinOne();
      await world.sleep(world.below(30 * world.slowest));
      if (this.members[at]) stopOne(this.members[at]);
    };
    const kill = async () => {
      const isMoving = world.chance(0.5),
        isStopping = isMoving && world.chance(0.5);
      if (isMoving && !isStopping) joinOne();
      const on = isStopping ? stopOne() : world.pick(this.up);
      if (isMoving) await world.sleep(world.upTo(10 * world.slowest));
      const maySpare = this.#present.length > 2 && this.#mayGo(on);
      if (on.state === "stopping" || maySpare) this.#die(on);
    };
    const splitOrHeal = async () => {
      if (world.troubleUntil === Infinity) world.heal();
      else if (this.up.length > 1) {
        world.split(this.up.map(({ address }) => address));
      }
      await world.sleep(world.below(9_000));
    };
    const changes: (() => unknown)[] = [
      ...[joinOne, twice(joinOne), stopOne, twice(stopOne)],
      ...[joinAndStop, comeAndGo, () => this.#restartAll()],
      ...world.kind === "death" ? [kill, kill, kill] : [],
      ...world.kind === "split" ? [kill, ...Array(4).fill(splitOrHeal)] : [],
    ];
    for (let left = 4 + world.below(5); left > 0; left--) {
      await world.sleep(world.upTo(world.pick([0, 5, 50, 300, 1_500, 3_000])));
      await world.pick(changes)();
    }
    await Promise.race([Promise.all(running), world.sleep(8_000)]);
  }

  async grow(): Promise<void> {
    for (let left = 3; left > 0; left--) {
      await this.join(true);
      await this.#world.sleep(this.#world.below(3_000));
    }
  }

  async cutOneLink(): Promise<void> {
    const world = this.#world, [one, other] = this.up as [Member, Member];
    world.say(`cut ${one.id} | ${other.id}`);
    world.troubleUntil = Infinity;
    world.cut(one.address, other.address);
    if (world.chance(0.5)) world.cut(other.address, one.address);
    await world.sleep(3_000 + world.below(12_000));
  }

  async #restartAll(): Promise<void> {
    const world = this.#world, keepsNames = world.chance(0.5);
    world.say("rolling restart");
    world.count("rolling restarts");
    for (const on of this.up) {
      for (let n = 0; n < 12 && !this.#mayGo(on); n++) await world.sleep(100);
      if (!this.#mayGo(on) || this.#addressesUsed > 37) continue;
      if (!keepsNames) await this.join(on.isHost);
      await this.stop(on);
      if (keepsNames) await this.join(on.isHost, on.address);
      await world.sleep(world.below(400));
    }
  }

  #die(on: Member): void {
    const world = this.#world, isSilent = world.chance(0.5);
    world.say(`${on.id} ${isSilent ? "loses power" : "is killed"}`);
    world.count("deaths");
    const wasUp = on.state === "up";
    on.state = "dead";
    world.troubleUntil = Math.max(world.troubleUntil, world.now + RECOVER_MS);
    const hadKeys = this.#referee.died(on, isSilent);
    if (hadKeys && wasUp && world.kind === "death") {
      const knew = (other: Member) => other.isHost && this.#hasMet(other, on);
      this.witnesses.set(on, this.up.filter(knew));
    }
    const { network, clock } = world.sim, host = network.host(on.address);
    if (isSilent) host.setInterface("down");
    host.kill();
    // Its timers end too; its resets have left by then.
    clock.setTimeout(() => world.sim.host(on.address).clock.sleep(), 0);
  }

  /** A host that has been in the cluster for a while always stays: nobody can hand over to a node that it hasn't met. */
  #mayGo(on: Member): boolean {
    const world = this.#world;
    const isOld = ({ joinedAt }: Member) => world.now - joinedAt > 1_000;
    return on.state === "up" &&
      this.up.some((other) =>
        other !== on && other.isHost && isOld(other) &&
        (!isOld(on) || this.#hasMet(on, other) || world.maySplit)
      );
  }

  #hasMet(on: Member, other: Member): boolean {
    const nowMs = this.#world.sim.clock.nowMs();
    return on.node.nodes().some(({ node, sinceMs }) =>
      node === other.node.name && nowMs - sinceMs > 300
    );
  }
}
