/**
 * One run of the trial: pages and programs call a ledger, while connections break, actors move and the store fails. The
 * checks know only the final logs, and what each caller was told.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { connect, optimistic } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { SeededRandom, simulation } from "rookery/sim";
import { ledger, types } from "./ledger.ts";

const isVerbose = Deno.env.get("TRIAL_VERBOSE") !== undefined;

/** Returns what went wrong. */
export async function runTrial(kind: string, seed: number): Promise<string[]> {
  const sim = simulation({ seed }),
    random = new SeededRandom(seed).fork(kind),
    clock = sim.clock,
    t0 = clock.nowMs();
  const r = () => random.next(),
    pick = <T>(all: readonly T[]) => all[Math.floor(r() * all.length)]!;
  const sleep = (ms: number) =>
    new Promise<void>((wake) => clock.setTimeout(wake, ms));
  const say = (...what: any[]) =>
    isVerbose &&
    console.log(((clock.nowMs() - t0) / 1000).toFixed(3).padStart(9), ...what);
  const problems: string[] = [],
    isNamed = kind === "named",
    isStored = kind === "saved" || kind === "durable";
  const isWild = r() < 0.4,
    storeMs = pick([0, 2, 20]),
    webMs = pick([1, 10, 80]),
    way = pick(["alone", "batches", "socket"]);
  const mayKill = kind === "durable"
      ? r() < 0.7
      : kind === "saved" && r() < 0.3,
    isCalm = r() < 0.12;
  const postponedMax = pick([undefined, undefined, undefined, 4]),
    keys = isNamed ? [undefined] : ["1", "2"];
  if (r() < 0.5) sim.network.setConditions({ delayMsMax: 15 });
  // So many calls come at once before one of the faults. With `idleMs`, pages don't subscribe, so that saved actors stop.
  const burst = r() < 0.08 ? 300 : 0,
    burstAt = pick([5, 4, 3]),
    idleMs = kind === "saved" && r() < 0.2 ? 1_000 : 0;
  // A large state keeps no lanes, which then have rows of their own.
  const padding = "x".repeat(pick([0, 5_000]));
  const store = new MemoryStore(), delays = random.fork("delays");
  let mayForget = false, shutMs = 0, started = 0, faults = 0;
  const events: any[] = [], members: any[] = [];
  say({ isWild, storeMs, webMs, way, mayKill, isCalm, postponedMax });

  function link(member: any): any {
    const sleep = (ms: number) =>
      new Promise<void>((wake) =>
        sim.host(member.address).clock.setTimeout(wake, ms)
      );
    return new Proxy(store, {
      get(_, name) {
        const value = Reflect.get(store, name);
        if (typeof value !== "function" || name === "constructor") return value;
        if (name === "watchWriters" || name === "close") {
          return value.bind(store);
        }
        return async (...given: any[]) => {
          if (storeMs) await sleep(delays.next() * storeMs);
          if (member.isDead) return new Promise(() => {});
          if (member.outage === "down") throw new Error("store down");
          const result = await value.apply(store, given);
          if (storeMs) await sleep(delays.next() * storeMs);
          if (member.isDead) return new Promise(() => {});
          if (
            member.outage === "down" ||
            member.outage === "flaky" && delays.next() < 0.4
          ) throw new Error("answer lost");
          return result;
        };
      },
    });
  }

  async function start(isHost: boolean, serves = true): Promise<any> {
    const address = `10.0.0.${++started}`,
      world = sim.host(address),
      member: any = { address, isHost, serves, cuts: new Set() };
    const durable = isStored && (isHost || !serves)
      ? { durable: { store: link(member) } }
      : {};
    const node: any = member.node = await startNode({
      distribution: { cookie: "test" },
      warnings: false,
      ...durable,
    }, world);
    node.events.subscribe((event: any) => {
      if (
        member.isDead ||
        !/drop|crash|lost|warning|failed|suspended/.test(event.type)
      ) return;
      events.push(event);
      say(address, JSON.stringify(event).slice(0, 260));
    });
    if (isHost) {
      const work = () =>
        new Promise<void>((end) =>
          world.clock.setTimeout(end, 1 + delays.next() * 200)
        );
      const machine = ledger({
          isWild,
          isNamed,
          work,
          nowMs: () => clock.wallMs(),
          padding,
        }),
        max = postponedMax ? { postponedMax } : {};
      if (isNamed) node.spawn("ledger", machine, max);
      else {
        node.host("ledger", machine, {
          ...max,
          ...kind === "keyed"
            ? { store: false }
            : kind === "saved"
            ? { store: { everyMs: 500 }, ...idleMs && { idleMs } }
            : {},
        });
      }
    }
    const replies = Object.fromEntries(
      types.filter((type) => type !== "quiet").map((
        type,
      ) => [type, (value: any) => value]),
    );
    const authorize = ({ event }: any) => {
      const verdict = !event || event.n % 19 !== 0;
      return lossRate && event && delays.next() < 0.3
        ? sleep(delays.next() * 60).then(() => verdict)
        : verdict;
    };
    const exposed = {
      spawned: isNamed,
      events: types,
      authorize,
      view: { snapshot: ({ context }: any) => ({ log: context.log }), replies },
    };
    if (serves) {
      member.api = serve(node, { ledger: exposed } as any, {
        clock: world.clock,
        batches: way === "batches",
        socket: way === "socket",
        publicSocket: true,
        onError: (error: any) =>
          say(address, "onError", String(error).slice(0, 200)),
      } as any);
    }
    members.push(member);
    say(address, "started", isHost ? "host" : "");
    return member;
  }
  let lossRate = 0, isOffline = false;
  const isLossy = () => lossRate > 0 && delays.next() < lossRate;
  const cutAll = (member: any) => [...member.cuts].forEach((cut: any) => cut());
  const up = () =>
      members.filter((member) => !member.isDead && !member.isStopping),
    servers = () =>
      up().filter((one) => one.serves && !one.isPaused && !isOffline);

  async function fetch(url: string, init: any): Promise<Response> {
    await sleep(delays.next() * webMs);
    const all = servers(), member = all[Math.floor(delays.next() * all.length)];
    if (!member) throw new TypeError("Failed to fetch");
    const broken = new AbortController(),
      signal = init.signal
        ? AbortSignal.any([init.signal, broken.signal])
        : broken.signal;
    const cut = () => broken.abort(new TypeError("Failed to fetch")),
      free = () => member.cuts.delete(cut);
    signal.throwIfAborted();
    signal.addEventListener("abort", free);
    member.cuts.add(cut);
    if (isLossy() && !/stream/.test(url)) {
      sleep(delays.next() * (2 * storeMs + webMs)).then(cut);
    }
    const response: Response = await new Promise((resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
      member.api(new Request(url, { ...init, signal })).then(
        (got: any) => sleep(delays.next() * webMs).then(() => resolve(got)),
        reject,
      );
    });
    if (!response.body) return free(), response;
    const reader = response.body.getReader();
    return new Response(
      new ReadableStream({
        start: (to) =>
          signal.addEventListener(
            "abort",
            () => (to.error(signal.reason),
              void reader.cancel().catch(() => {})),
          ),
        async pull(to) {
          const { done, value } = await reader.read();
          if (signal.aborted) return;
          if (!done) {
            return to.enqueue(value);
          }
          free();
          to.close();
        },
      }),
      response,
    );
  }

  class Socket extends EventTarget {
    #down: Promise<unknown> = Promise.resolve();
    #up: Promise<unknown> = Promise.resolve();
    #server: any;
    #isCut = false;
    #member = pick(servers());
    constructor() {
      super();
      if (!this.#member) return void this.#arrive(new Event("close")) as any;
      this.#member.cuts.add(this.#cut);
      this.#server = this.#member.api.accept({
        send: (data: string) =>
          this.#arrive(new MessageEvent("message", { data })),
        close: () => this.#arrive(new Event("close")),
      }, new Request("http://localhost/api/socket"));
    }
    send = (data: string) => {
      const due = sleep(delays.next() * webMs);
      if (isLossy() && delays.next() < 0.4) {
        due.then(() => sleep(delays.next() * (2 * storeMs + webMs))).then(
          this.#cut,
        );
      }
      this.#up = this.#up.then(() => due).then(() =>
        this.#isCut || this.#server.message(data)
      );
    };
    close = () => void (this.#up = this.#up.then(this.#cut));
    #cut = () => {
      if (!this.#member?.cuts.delete(this.#cut)) return;
      this.#isCut = true;
      if (!this.#member.isDead) this.#server.close();
      this.#arrive(new Event("close"));
    };
    #arrive(event: any) {
      const due = sleep(delays.next() * webMs);
      this.#down = this.#down.then(() => due).then(() => {
        if (this.#isCut && event.type !== "close") return;
        this.dispatchEvent(event);
      });
    }
  }

  const program = await sim.settle(start(false, false));
  await sim.settle(start(false));
  await sim.settle(start(true));
  if (!isNamed) await sim.settle(start(true));
  await sim.advanceAsync(6_000);

  const pages = [0, 1, 2].map((index) => {
    const client: any = connect(
      "http://localhost/api",
      {
        clock,
        random: new SeededRandom(seed * 10 + index),
        fetch,
        ...way === "socket" && { WebSocket: Socket },
      } as any,
    );
    const key = keys[index % keys.length],
      actor = client.actor("ledger", key),
      page: any = { client, actor, key, index, shown: new Set() };
    if (idleMs) return page;
    if (isNamed) {
      return actor.subscribe({
        next: (view: any) => page.view = view,
        error() {},
      }),
        page;
    }
    page.edits = optimistic(
      actor,
      (view: any, edit: any): any => ({ log: [...view.log, `e${edit.n}`] }),
    );
    page.edits.subscribe({
      next(view: any) {
        if (!view) return;
        page.view = view;
        const seen = new Set(view.log);
        if (seen.size !== view.log.length && !page.hasDoubled) {
          page.hasDoubled = problems.push(
            `view-doubles: page ${index} shows ${
              view.log.filter((one: any, at: number) =>
                view.log.indexOf(one) !== at
              )
            } twice at ${clock.nowMs() - t0}`,
          );
        }
        for (const call of page.shown) {
          if (seen.has(`e${call.n}`)) continue;
          call.vanishedAtMs ??= clock.nowMs() - t0;
        }
      },
      error() {},
    });
    return page;
  });
  await sim.advanceAsync(2_000);

  const happened: string[] = [], calls: any[] = [], patientMs = 390_000;
  const usable = [
    "add",
    "add",
    "late",
    "late",
    "note",
    "fwd",
    "fwd",
    "fwdlate",
    "fwdlate",
    "arm",
    "arm",
    "relay",
    "park",
    "job",
    "quiet",
    "boom",
    "cboom",
    "both",
    "picky",
    "picky",
  ]
    .filter((type) =>
      (isStored || !/boom/.test(type)) && (!isNamed || type !== "relay")
    );
  const callers = [
    "page.ask",
    "page.ask",
    "page.send",
    "page.edit",
    "page.id",
    "ask",
    "ask.id",
    "send",
    "enqueue",
    "rest",
  ];
  const failureOf = (error: any) => ({
    code: error.code ?? error.name,
    isUncertain: error.isUncertain,
    message: String(error.message).slice(0, 200),
  });

  function make(call: any): Promise<any> {
    const { n, type, how, page, key, isImpatient } = call,
      event = { type, n, to: key === "1" ? "2" : "1" };
    const handle = isNamed
      ? program.node.actor("ledger")
      : program.node.actor("ledger", key);
    const timeoutMs = isImpatient ? Math.ceil(20 + r() * 1500) : patientMs;
    const again = async (
      attempt: (timeoutMs: number) => Promise<any>,
      isOpen: (error: any) => boolean,
    ) => {
      for (let left = 12, ms = timeoutMs;; left--, ms = 20_000) {
        try {
          return await attempt(ms);
        } catch (error: any) {
          if (!left || !isOpen(error)) throw error;
          call.wasRetried = true;
          say("retry", n, failureOf(error));
          await sleep(r() * 500);
        }
      }
    };
    if (how === "page.ask") return page.actor.ask(event, { timeoutMs });
    if (how === "page.send") return page.actor.send(event, { timeoutMs });
    // Half of them repeat with the id of the error.
    let id = n % 2 ? undefined : `id${n}`;
    if (how === "page.id") {
      return again(
        (ms) => page.actor.ask(event, { timeoutMs: ms, id }),
        (
          error,
        ) => (id ??= error.id, error.isUncertain || error.code === "timeout"),
      );
    }
    if (how === "page.edit") {
      const sent = page.edits.send(event);
      if (page.view && !/fwd|job|both/.test(type)) page.shown.add(call);
      return sent;
    }
    if (how === "ask") return handle.ask(event, { timeoutMs });
    if (how === "ask.id") {
      return again(
        (ms) => handle.ask(event, { timeoutMs: ms, id: `id${n}` }),
        (error) => /timeout|noconnection|stopped/.test(error.code),
      );
    }
    if (how === "send") return Promise.resolve(void handle.send(event));
    if (how === "enqueue") return handle.enqueue(event);
    return again(
      async () => {
        const response = await fetch("http://localhost/api/ask", {
          method: "POST",
          headers: {
            "content-type": "application/json",
            "idempotency-key": `id${n}`,
          },
          body: JSON.stringify({ type: "ledger", key, event }),
        });
        const body = await response.json();
        if (!response.ok) throw Object.assign(new Error(body.detail), body);
        return body.reply ?? body;
      },
      (error) =>
        error instanceof TypeError || /timeout|unavailable/.test(error.code),
    );
  }

  let isOver = false;
  lossRate = isCalm ? 0 : pick([0, 0, 0.1]),
    faults += +(lossRate > 0),
    lossRate && happened.push("cut");
  const traffic = (async () => {
    while (!isOver && calls.length < 90 + burst) {
      await wave(r() * 5, usable);
      await sleep(r() * (idleMs ? 3_000 : 1_200));
    }
  })();

  function wave(size: number, usable: string[]) {
    for (let left = size; left > 0; left--) {
      let how = pick(callers);
      const type = pick(usable), page = size > 9 ? pages[0] : pick(pages);
      if (
        how === "enqueue" && kind !== "durable" ||
        isNamed && /id|edit|rest/.test(how) ||
        how === "page.edit" && (idleMs || /boom/.test(type))
      ) how = "page.ask";
      const call: any = {
        n: calls.length + 1,
        type,
        how,
        page,
        key: page.key,
        isImpatient: r() < 0.2,
        atMs: clock.nowMs() - t0,
      };
      calls.push(call);
      say(
        "call",
        call.n,
        type,
        how,
        `page ${page.index} key ${call.key}`,
        call.isImpatient ? "impatient" : "",
      );
      make(call).then(
        (value) => call.outcome = { value },
        (error) => call.outcome = { error: failureOf(error) },
      )
        .then(
          () => (call.endMs = clock.nowMs() - t0,
            say("ends", call.n, JSON.stringify(call.outcome).slice(0, 240))),
        );
    }
  }

  const possible = [
    "cut",
    "cut",
    "move",
    "move",
    "join",
    "gateway",
    "outage",
    "flaky",
    "kill",
    "kill",
    "pause",
    "partition",
    "shut",
    "shutChild",
    "reset",
    "skew",
    "offline",
    "restart",
  ].filter((fault) =>
    /move|join/.test(fault)
      ? !isNamed
      : /outage|flaky|restart/.test(fault)
      ? isStored
      : /kill|pause|partition/.test(fault)
      ? mayKill
      : true
  );
  const kill = (
    member: any,
  ) => (member.isDead = true,
    sim.network.host(member.address).kill(),
    cutAll(member));
  const stop = async (
    member: any,
  ) => (member.isStopping = true,
    await member.node.stop(),
    cutAll(member),
    say(member.address, "stopped"));
  const storm = (async () => {
    for (let left = isCalm || !possible.length ? 0 : 5; left > 0; left--) {
      await sleep(r() * 4_000);
      const fault = pick(possible),
        host = pick(up().filter((one) => one.isHost));
      if (burst && left === burstAt) {
        wave(
          burst,
          ["note", "note", "note", "park", "park", "arm", "job"].filter((
            type,
          ) => usable.includes(type)),
        ), await sleep(r() * pick([30, 300, 1_500]));
      }
      say("FAULT", fault, host.address);
      faults++, happened.push(fault);
      if (/shut|reset/.test(fault)) {
        const ms = pick([3_000, 12_000, 12_000, 40_000, 70_000]);
        if (fault !== "reset") shutMs += ms;
        for (const key of keys) {
          (isNamed
            ? program.node.actor("ledger")
            : program.node.actor("ledger", key)).send({ type: fault, ms });
        }
      }
      if (fault === "offline") {
        isOffline = true, members.forEach(cutAll);
        await sleep(pick([5_000, 40_000, 70_000]));
        isOffline = false;
      }
      if (fault === "restart") {
        await Promise.all(up().filter((one) => one.isHost).map(stop));
        await sleep(pick([100, 3_000]));
        await start(true), await start(true);
      }
      if (fault === "skew") {
        (sim.host(host.address).clock as any).aheadMs += pick([
          -2_000,
          -300,
          300,
          2_000,
        ]);
      }
      if (fault === "cut") servers().forEach(cutAll);
      if (fault === "join" && up().length < 6) await start(true);
      if (fault === "move") {
        await start(true), await sleep(r() * 3_000), await stop(host);
      }
      if (fault === "kill") {
        kill(host), mayForget = kind === "saved", await start(true);
      }
      if (fault === "gateway") {
        const old = servers().find((one) => !one.isHost);
        await (r() < 0.5 ? kill(old) : stop(old));
        await start(false);
      }
      if (fault === "outage" || fault === "flaky") {
        const struck = r() < 0.5 ? [host] : up();
        struck.forEach((one) =>
          one.outage = fault === "outage" ? "down" : "flaky"
        );
        await sleep(pick([100, 1_000, 4_000, 15_000]));
        struck.forEach((one) => one.outage = undefined);
      }
      if (fault === "pause") {
        const ms = pick([500, 5_000, 15_000]);
        mayForget = kind === "saved";
        host.isPaused = true, sim.host(host.address).clock.sleep();
        await sleep(ms);
        host.isPaused = false, sim.host(host.address).clock.wake();
      }
      if (fault === "partition") {
        mayForget = kind === "saved";
        sim.network.partition([[host.address]]);
        await sleep(pick([500, 5_000, 15_000]));
        sim.network.heal();
      }
    }
    say("faults are over");
  })();
  let isStormOver = false;
  Promise.all([storm, sleep(12_000)]).then(
    () => isStormOver = true,
    (error) => (problems.push(`storm: ${error.stack}`), isStormOver = true),
  );
  if (!await clock.runUntilAsync(() => isStormOver, 600_000)) {
    problems.push("stuck-stop: a stop or start hasn't ended");
  }
  isOver = true, lossRate = 0;
  await sim.settle(traffic);
  const calmAtMs = clock.nowMs() - t0;
  await clock.runUntilAsync(() => calls.every((call) => call.outcome), 400_000);
  await sim.advanceAsync(Math.max(0, calmAtMs + shutMs + t0 - clock.nowMs()));
  let finals: any[] = [];
  for (let left = 8, before = ""; left > 0; left--) {
    await sim.advanceAsync(7_000);
    finals = await sim.settle(
      Promise.all(
        keys.map((key) =>
          (isNamed
            ? program.node.actor("ledger")
            : program.node.actor("ledger", key)).snapshot().catch((
              error: any,
            ) => error)
        ),
      ),
    );
    const text = JSON.stringify(finals.map((one) => one.context?.log));
    if (text === before) break;
    before = text;
  }

  // The oracle.
  for (const [index, final] of finals.entries()) {
    if (!final.context) problems.push(`no-snapshot: ${final}`);
    else if (final.value !== "idle" || final.context.parked.length) {
      problems.push(
        `not-idle: ${index} ${final.value} ${final.context.parked.length}`,
      );
    }
    say("final", index, final.context?.log.join(" "));
  }
  const all: string[] = finals.flatMap((final) => final.context?.log ?? []),
    times = (entry: string) => all.filter((one) => one === entry).length;
  const dropped = events.filter((event) => event.type === "message_dropped")
    .reduce((sum, event) => sum + (event.count ?? 1), 0);
  let silentlyLost = 0;
  for (const call of calls) {
    const mayEnd = happened.includes("reset") &&
      /fwd|both|cboom/.test(call.type);
    const { n, type, how, outcome } = call,
      steps = times(`e${n}`) || (type === "both" ? times(`s${n}`) : 0),
      name = `${n} ${type} ${how}${call.isImpatient ? " impatient" : ""}${
        call.wasRetried ? " retried" : ""
      }`;
    const bad = (what: string) =>
      problems.push(
        `${what}: ${name} ${JSON.stringify(outcome)?.slice(0, 260)}`,
      );
    if (
      ["e", "p", "t", "g", "s", "u"].some((tag) =>
        times(tag + n) > (tag === "g" && mayForget ? 2 : 1)
      )
    ) bad("twice");
    if (!outcome) {
      bad("hangs");
      continue;
    }
    const isPatient = !call.isImpatient || /id|rest|edit/.test(how),
      { error, value } = outcome;
    if (
      !burst &&
      call.endMs > Math.max(calmAtMs, call.atMs) + 60_000 + shutMs
    ) bad(`slow`);
    if (!error && call.vanishedAtMs && !mayForget) {
      bad(`edit-vanished at ${call.vanishedAtMs}`);
    }
    if (
      steps && !mayForget && type === "arm" &&
      !(times(`t${n}`) && all.indexOf(`u${n}`) > all.indexOf(`t${n}`))
    ) {
      bad("timer-lost-or-swapped");
    }
    if (
      steps && !mayForget && type === "relay" && !times(`g${n}`) &&
      (!postponedMax || isStored)
    ) bad("relay-lost");
    if (!error) {
      const isOnlyPassed = how === "send" || how === "page.send" && isNamed;
      if (/boom/.test(type)) {
        if (/ask|id|rest/.test(how)) bad("boom-succeeds");
      } else if (!steps && !mayForget) {
        if (type === "picky" && (isOnlyPassed || how === "enqueue")) continue;
        if (
          mayEnd && (!/ask|id|rest/.test(how)) &&
          (times(`p${n}`) || isOnlyPassed)
        ) continue;
        if (
          isOnlyPassed || postponedMax && /fwd/.test(type) && how === "enqueue"
        ) {
          silentlyLost++;
        } else bad("lost");
      }
      if (/ask|id|rest/.test(how) && !/boom/.test(type)) {
        if (
          type !== "quiet"
            ? value !== `r${n}`
            : !mayForget && !JSON.stringify(value ?? "").includes(`"e${n}"`)
        ) bad("wrong-answer");
      }
      continue;
    }
    const isCertain = how.startsWith("page") || how === "rest"
      ? !error.isUncertain && !call.wasRetried
      : /busy|unhandled|noproc/.test(error.code) && !call.wasRetried;
    if (isCertain && (steps && !mayEnd || times(`p${n}`) && !mayEnd)) {
      bad("refused-but-counted");
    }
    const isExpected = happened.includes("offline") && /rest|id/.test(how) &&
        /TypeError|timeout/.test(error.code) ||
      kind === "saved" && happened.includes("restart") &&
        !how.startsWith("page") &&
        /stopped|noconnection|unavailable/.test(error.code) ||
      n % 19 === 0 && error.code === "forbidden" ||
      type === "picky" && error.code === "unhandled" ||
      mayEnd && /exit|unanswered/.test(error.code) ||
      /boom/.test(type) &&
        /boom|refused|exit|Error/.test(error.code + error.message) ||
      postponedMax && /busy|refused/.test(error.code) ||
      !isPatient && /timeout|noproc/.test(error.code) ||
      how === "enqueue" && /outage|flaky/.test(happened.join()) ||
      (isNamed || mayForget) && faults &&
        /unavailable|noconnection|timeout|stopped/.test(error.code);
    // The first attempt may time out while no host runs.
    const isHonest = call.isImpatient && error.code === "noproc" ||
      // REST gets `exit` where a page gets `unavailable`.
      mayForget && how === "rest" && error.code === "exit" &&
        error.isUncertain;
    if (!isExpected && !isHonest) bad(`fails-${error.code}`);
  }
  if (silentlyLost > dropped) {
    problems.push(`send-lost: ${silentlyLost} lost, ${dropped} reported`);
  }
  for (const page of pages) {
    const final = finals[keys.indexOf(page.key as never)].context?.log;
    if (
      final && !idleMs &&
      JSON.stringify(page.view?.log) !== JSON.stringify(final)
    ) {
      problems.push(
        `stale-view: page ${page.index} has ${page.view?.log.length} of ${final.length}, unconfirmed ${page.view?.unconfirmed}`,
      );
    }
    // One page's events of the same class keep their order, unless it has repeated them by hand.
    for (
      const group of [/^(add|late|quiet)$/, /^fwd/, /^(note|arm|relay|park)$/]
    ) {
      const order = (final ?? []).filter((entry: string) => entry[0] === "e")
        .map((entry: string) => calls[+entry.slice(1) - 1])
        .filter((call: any) =>
          call.page === page &&
          call.how.startsWith(isNamed ? "page.send" : "page") &&
          group.test(call.type) && !call.wasRetried &&
          !call.outcome?.error
        ).map((call: any) => call.n);
      const at = order.findIndex((n: number, index: number) =>
        n < order[index - 1]
      );
      // A spawned actor's events may overtake each other if they pass through different servers.
      if (at > 0 && !mayForget && (!isNamed || way === "socket" && !faults)) {
        problems.push(
          `order: page ${page.index} has ${order[at - 1]} before ${order[at]}`,
        );
      }
    }
    page.client.close();
  }
  for (const event of events) {
    if (
      /crash|listener_failed/.test(event.type) &&
        !/boom/.test(JSON.stringify(event) + event.error) ||
      event.type === "state_lost" && !mayForget && event.reason !== "lost"
    ) {
      problems.push(
        `event-${event.type}: ${JSON.stringify(event).slice(0, 300)}`,
      );
    }
  }
  await sim.settle(Promise.all(up().map((member) => member.node.stop()))).catch(
    () => problems.push("stuck-stop: at the end"),
  );
  if (problems.length) {
    problems.unshift(
      `${kind} ${seed} ${way}${postponedMax ? " max" : ""}${
        isWild ? " wild" : ""
      } [${happened}]`,
    );
  }
  return problems;
}
