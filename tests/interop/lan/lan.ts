/**
 * Boxes on a switch, each in a network namespace, and what can happen to their network.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { patienceMs } from "../../support/netns_process.ts";
import type { BoxOptions } from "./box_program.ts";

/** The command that runs `box_program.ts` on the box with this id. */
export type Runtime = (options: BoxOptions, id: number) => readonly string[];

const limitMs = Number(Deno.env.get("ROOKERY_LAN_MS") ?? patienceMs);

export async function sh(script: string) {
  return (await promisify(execFile)("sh", ["-ec", script])).stdout;
}

/** Resolves to whether `holds` has become true in time. */
export async function until(holds: () => unknown, ms = patienceMs) {
  const endMs = Date.now() + ms;
  while (!holds() && Date.now() < endMs) await sleep(100);
  return !!holds();
}

export class Box {
  name = "";
  /** Its warnings. */
  printed = "";
  readonly seen = new Map<string, number>();
  #child: ChildProcess | undefined;
  #closed: Promise<unknown> | undefined;

  constructor(
    readonly lan: Lan,
    readonly id: number,
    readonly space = `${lan.space}-${id}`,
  ) {}

  ip(...lines: string[]) {
    return sh(`echo '${lines.join("\n")}' | ip -n ${this.space} -batch -`);
  }

  /** Creates eth0 on the switch, without an IPv4 address. */
  async plug() {
    const { id, space, lan } = this;
    await sh(`
      ip -n ${space} link add eth0 type veth peer name port${id} netns ${lan.space}
      ip netns exec ${space} sh -c 'cd /proc/sys/net
        echo 500 > ipv4/conf/eth0/igmpv2_unsolicited_report_interval
        echo 500 > ipv6/conf/eth0/mldv1_unsolicited_report_interval
        echo 0 > ipv6/conf/eth0/accept_dad'
      ip -n ${space} link set eth0 up
      ip -n ${lan.space} link set port${id} master switch up`);
  }

  /** Does what DHCP does. */
  async lease({ host = this.id, net = 0, router = true } = {}) {
    await this.release();
    await this.ip(
      `addr add 10.9.${net}.${host}/24 dev eth0`,
      router ? `route replace default via 10.9.${net}.254 metric 100` : "",
    );
  }

  release() {
    return sh(`ip -4 -n ${this.space} addr flush dev eth0`);
  }

  /** Adds an interface that leads to no other box. */
  deadEnd(name: string, address: string, route?: string) {
    return this.ip(
      `link add ${name} type veth peer name ${name}x`,
      `addr add ${address} dev ${name}`,
      `link set ${name}x up`,
      `link set ${name} up`,
      route ? `route add ${route} dev ${name}` : "",
    );
  }

  vpn() {
    return this.deadEnd("tun0", `10.8.${this.id}.2/24`, "default");
  }

  docker(route?: string) {
    return this.deadEnd("docker0", "172.17.0.1/16", route);
  }

  /** Silently drops the packets from the LAN that match; without a rule, none. */
  drop(rule?: string) {
    const line = rule === undefined
      ? ""
      : `iifname eth0 ip saddr != 10.9.0.${this.id} ${rule} drop;`;
    return sh(`ip netns exec ${this.space} nft 'flush ruleset
      table ip t { chain c { type filter hook input priority 0; ${line} }; }'`);
  }

  async outage(ms: number, rule = "") {
    await this.drop(rule);
    await sleep(ms);
    await this.drop();
  }

  tell(line: string) {
    this.#child!.stdin!.write(`${line}\n`);
  }

  saw(what: string, sinceMs = 0) {
    return (this.seen.get(what) ?? -1) >= sinceMs;
  }

  async sees(what: string) {
    assert(await until(() => this.saw(what)), `no ${what} on box ${this.id}`);
  }

  async start(options: BoxOptions = {}) {
    const { id, space, lan } = this;
    const run = [...lan.runtime(options, id), `${id}`, JSON.stringify(options)];
    const child = this.#child = spawn("ip", ["netns", "exec", space, ...run]);
    this.#closed = once(child, "close");
    child.stderr.on("data", (text) => this.printed += text);
    createInterface({ input: child.stdout }).on("line", (line) => {
      const { name, what, atMs } = JSON.parse(line);
      if (name) this.name = name;
      else if (!this.saw(what, atMs)) this.seen.set(what, atMs);
    });
    await until(() => this.name || child.exitCode !== null, 2 * patienceMs);
    assert(this.name, `box ${id} hasn't started`);
  }

  async kill() {
    this.#child?.kill("SIGKILL");
    await this.#closed;
  }
}

export class Lan implements AsyncDisposable {
  readonly space = `rookery-${Deno.pid}-${crypto.randomUUID().slice(0, 8)}`;
  readonly boxes: Box[] = [];
  /** What has happened, and how long the boxes took. */
  readonly notes: string[] = [];

  constructor(readonly runtime: Runtime) {}

  /** A snooping switch forgets a membership after 12 s instead of 260 s, and never asks again. */
  async build(count: number, { isSnooping = false } = {}) {
    const ip = `ip -n ${this.space}`, flag = Number(isSnooping);
    await sh(`
      ip netns add ${this.space}
      ${ip} link add switch type bridge mcast_snooping ${flag} \
        mcast_membership_interval 1200 mcast_query_response_interval 100 \
        mcast_query_interval 100000 mcast_startup_query_interval 100000
      ${ip} addr add fe80::ff/64 dev switch nodad
      ${ip} link set switch type bridge mcast_querier ${flag}
      ${ip} link set switch up`);
    for (let id = 1; id <= count; id++) {
      const box = new Box(this, id);
      await sh(`ip netns add ${box.space}; ip -n ${box.space} link set lo up`);
      this.boxes.push(box);
      await box.plug();
    }
    return [...this.boxes] as [Box, Box, Box];
  }

  async each(work: (box: Box) => unknown) {
    for (const end of await Promise.allSettled(this.boxes.map(work))) {
      if (end.status === "rejected") throw end.reason;
    }
  }

  start(options?: BoxOptions) {
    return this.each((box) => box.start(options));
  }

  /** Two boxes that have met on a LAN with a router. */
  async running(options?: BoxOptions, { isSnooping = false } = {}) {
    const boxes = await this.build(2, { isSnooping });
    await this.each((box) => box.lease());
    await this.start(options);
    await this.together();
    return boxes;
  }

  /** Waits until a call and an overlay event, both begun from now on, have passed between all pairs, and all are ready. */
  async together({ boxes = this.boxes, overlay = true } = {}) {
    const sinceMs = Date.now();
    const missingAt = (box: Box) =>
      boxes.filter((other) => other !== box)
        .flatMap((
          { name, id },
        ) => [`call ${name}`, ...overlay ? [`event ${id}`] : []])
        .filter((what) => !box.saw(what, sinceMs))
        .map((what) => `${what} on box ${box.id}`);
    await until(() => boxes.flatMap(missingAt).length === 0, limitMs);
    assert.deepEqual(boxes.flatMap(missingAt), []);
    const metAtMs = Date.now();
    this.notes.push(`${metAtMs - sinceMs} ms`);
    const areReady = () => boxes.every((box) => box.saw("ready", metAtMs));
    assert(await until(areReady), "a box isn't ready");
  }

  /** Waits until each box has printed these warnings. */
  async says(...patterns: RegExp[]) {
    for (const pattern of patterns) {
      const isSaid = () => this.boxes.every((box) => pattern.test(box.printed));
      assert(await until(isSaid), `no warning with ${pattern}`);
    }
  }

  async [Symbol.asyncDispose]() {
    await this.each((box) => box.kill());
    const spaces = new Set([this, ...this.boxes].map(({ space }) => space));
    for (const space of spaces) await sh(`ip netns delete ${space}`);
  }
}
