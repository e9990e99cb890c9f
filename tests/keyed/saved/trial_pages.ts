/**
 * The pages of the trial: real clients that come, send events and leave. Each node serves them, with and without batches,
 * behind a load balancer that passes requests only to nodes that are up and awake.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { ActorError } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";

/** Only pages call this key, so nothing else loads it after a death. */
export const QUIET_KEY = "13";

/** Another one is busy, and a third is deleted now and then. */
const KEYS = ["0", "2", QUIET_KEY];

/** So long after a fault, pages show the right state. So long after leaving, a user is off the list. */
const RIGHT_MS = 15_000;

/** How far a page may be behind at other times, which include the joins and stops of nodes. */
const LAG_MS = 4_000;

const LATENCY_MS = 15;

export interface Server {
  readonly address: string;
  node?: any;
}

export interface PagesParts {
  readonly sim: any;
  now(): number;
  sleep(ms: number): Promise<void>;
  below(n: number): number;
  say(line: string): void;
  fault(rule: string, text: string): void;
  count(what: string): void;
  /** The nodes that take requests. */
  servers(): readonly Server[];
  nextSerial(): number;
  /** Whether a call that began at this time may fail. */
  mayFail(at: number): boolean;
  /** The context of a key's running copy. */
  contextOf(key: string): any;
  storedOf(key: string): Promise<any>;
  /** A step and its ancestors, the latest first. */
  trailOf(step: number): readonly { n: number; at: number }[];
}

interface Page {
  readonly user: string;
  readonly key: string;
  readonly hasBatches: boolean;
  readonly cameAt: number;
  /** Set if the load balancer sends all its requests to one node, for as long as it can. */
  sticksTo?: Server | "any" | undefined;
  leftAt?: number;
  client?: any;
  actor?: any;
}

interface Sent {
  readonly page: Page;
  outcome?: "confirmed" | "refused";
  isRepeatedByHand?: boolean;
  wasProcessed?: boolean;
}

export function pagesOf(parts: PagesParts) {
  const { sim, now, sleep, below, say, fault, count } = parts;
  const pick = <T>(all: readonly T[]): T => all[below(all.length)]!;
  const pages: Page[] = [], sent = new Map<number, Sent>();
  const here = () => pages.filter(({ leftAt }) => leftAt === undefined);
  const handlers = new Map<Server, any[]>();
  /** Each ends an open request to a node, with or without telling its page. */
  const cuts = new Map<Server, Set<(isSilent: boolean) => void>>();
  let rightFrom = 0, faults = 0, open = 0, ranAt = 0;

  function serveOn(server: Server) {
    const board = {
      events: ["add"],
      authorize: () => true,
      view: ({ context }: any) => context,
      presence: ({ caller }: any) => caller,
    };
    const handlerWith = (batches: boolean) =>
      serve(server.node, { board } as never, {
        batches,
        clock: sim.host(server.address).clock,
        identify: (request: Request) => request.headers.get("user"),
        onError(error) {
          if (!(error instanceof ActorError)) fault("serve", String(error));
        },
      });
    handlers.set(server, [false, true].map(handlerWith));
    cuts.set(server, new Set());
  }

  function serverFor(page: Page): Server | undefined {
    const all = parts.servers();
    if (!page.sticksTo) return pick(all);
    if (all.includes(page.sticksTo as Server)) return page.sticksTo as Server;
    const server = pick(all);
    page.sticksTo = server ?? "any";
    return server;
  }

  const fetchOf = (page: Page) => (url: string, { signal, ...init }: any) =>
    new Promise<Response>((resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
      // A request that has left arrives, even if its page no longer waits for it.
      sleep(LATENCY_MS).then(async () => {
        const server = serverFor(page);
        if (!server) return resolve(new Response("", { status: 502 }));
        let isCut = false, body!: ReadableStreamDefaultController;
        const cut = (isSilent: boolean) => {
          isCut = true;
          if (isSilent) return;
          const error = new TypeError("The network has failed");
          reject(error), body?.error(error);
        };
        cuts.get(server)!.add(cut);
        const handler = handlers.get(server)![Number(page.hasBatches)];
        const response = await handler(new Request(url, init));
        const reader = response.body.getReader();
        const cancel = () => (isCut = true, reader.cancel());
        const down = (task: () => void) =>
          sim.clock.setTimeout(() => isCut || task(), LATENCY_MS);
        if (signal.aborted) return cancel();
        const stream = new ReadableStream({
          start: (given) => void (body = given),
          cancel,
        });
        down(() => resolve(new Response(stream, response)));
        signal.addEventListener("abort", () => (cut(false), cancel()));
        for (let left = 1e5; left > 0 && !isCut; left--) {
          const { done, value } = await reader.read();
          if (done) break;
          down(() => body.enqueue(value));
        }
        down(() => (body.close(), cuts.get(server)!.delete(cut)));
      }).catch((error) => fault("serve", error.stack));
    });

  function enter() {
    const page: Page = {
      user: `page ${pages.length + 1}`,
      key: pick(KEYS),
      hasBatches: below(2) === 0,
      sticksTo: pick(["any", undefined] as const),
      cameAt: now(),
    };
    const { user, key, hasBatches } = page;
    say(`${user} opens board/${key}${hasBatches ? " with batches" : ""}`);
    pages.push(page), count("pages");
    page.client = connect("http://localhost/api", {
      clock: sim.clock,
      // The trial seeds this. Without the option, ids and salts would differ in each run.
      random: { next: () => Math.random() },
      headers: { user },
      fetch: fetchOf(page) as never,
    });
    page.actor = page.client.actor("board", key);
    page.actor.subscribe({
      error: (error: Error) => say(`${user} is told: ${error.message}`),
    });
  }

  function leave(page: Page) {
    say(`${page.user} leaves`);
    page.leftAt = now();
    page.client.close();
  }

  /** If the outcome is uncertain, the page may repeat the event with the id of the error, as programs are told to. */
  async function add(page: Page) {
    const event = { type: "add", serial: parts.nextSerial() }, at = now();
    const own: Sent = { page }, operation = pick(["send", "ask"]);
    sent.set(event.serial, own), open++;
    let id: string | undefined;
    do {
      own.isRepeatedByHand = id !== undefined;
      const error = await page.actor[operation](event, { id })
        .then(() => undefined, (error: unknown) => error);
      if (!error) own.outcome = "confirmed", count("events of pages");
      if (!error || page.leftAt !== undefined) break;
      const what = `event ${event.serial} of ${page.user}: ${error.message}`;
      say(what), count("failed events of pages");
      if (isRight(at) && !parts.mayFail(at)) fault("call", what);
      if (!error.isUncertain && !id) own.outcome = "refused";
      id = error.isUncertain && !id && below(2) === 0 ? error.id : undefined;
    } while (id);
    open--;
  }

  const isRight = (at: number) => faults === 0 && at >= rightFrom;

  function checkList(whose: string, key: string, present: readonly string[]) {
    for (const page of pages) {
      const { user, cameAt, leftAt } = page, isListed = present.includes(user);
      const isWrong = leftAt === undefined
        ? !isListed && now() >= cameAt + LAG_MS
        : isListed && now() >= leftAt + RIGHT_MS;
      if (page.key !== key || !isWrong) continue;
      fault("present", `${whose} ${isListed ? "has" : "lacks"} ${user}`);
    }
  }

  function checkPage({ user, key, actor }: Page, { step }: any) {
    const shown = actor.getSnapshot(), trail = parts.trailOf(step);
    const oldest = trail.find(({ at }) => at <= now() - LAG_MS)?.n ?? 0;
    const isKept = shown?.step === 0 ||
      trail.some(({ n }) => n === shown?.step);
    if (!isKept || shown.step < oldest) {
      return fault("page", `${user} shows step ${shown?.step}, not ${step}`);
    }
    checkList(user, key, shown.present), count("checks of pages");
  }

  return {
    serveOn,
    get isBusy() {
      return open > 0 || !isRight(now() - 500);
    },
    /** Lets a page come, leave, or send a few events at once. */
    act() {
      const page = pick(here()), what = below(12);
      if (!page || what < 3 * (3 - here().length)) enter();
      else if (what === 11) leave(page);
      else for (let left = below(3); left >= 0; left--) void add(page);
    },
    leaveAll: () => here().forEach(leave),
    /** Pages may be wrong from now on, until 15 s after the returned function is called. */
    disturb() {
      faults++;
      return () => void (faults--, rightFrom = now() + RIGHT_MS);
    },
    serverDies(server: Server, isSilent: boolean) {
      for (const cut of cuts.get(server)!) cut(isSilent);
    },
    /** Call it for each event that a key processes, with the events that its state has already. */
    processed(serial: number, earlier: readonly { serial: number }[]) {
      const own = sent.get(serial);
      if (!own) return;
      own.wasProcessed = true;
      const later = !own.isRepeatedByHand &&
        earlier.find((step) =>
          step.serial > serial && sent.get(step.serial)?.page === own.page
        );
      if (later) fault("order", `event ${later.serial} overtakes ${serial}`);
    },
    /** Compares the pages and the lists of who is present with the keys. */
    async check() {
      if (parts.contextOf(QUIET_KEY)) ranAt = now();
      if (!isRight(now())) return;
      for (const key of KEYS) {
        const context = parts.contextOf(key);
        if (!context) continue;
        checkList(`board/${key}`, key, context.present);
        for (const page of here()) {
          if (page.key === key && now() >= page.cameAt + LAG_MS) {
            checkPage(page, context);
          }
        }
      }
      if (now() < ranAt + LAG_MS) return;
      const { present = [] } = await parts.storedOf(QUIET_KEY) ?? {};
      checkList(`the save of board/${QUIET_KEY}`, QUIET_KEY, present);
    },
    checkOutcomes() {
      for (const [serial, { outcome, wasProcessed = false }] of sent) {
        if (outcome === (wasProcessed ? "refused" : "confirmed")) {
          fault("outcome", `event ${serial} was wrongly ${outcome}`);
        }
      }
    },
  };
}
