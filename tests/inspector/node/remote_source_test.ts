/**
 * One node watches the actors of another, over a fake connection that can be cut and delivers any reply.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  pieceBytesMax,
  replyOf,
  replyTerm,
  requestBytesMax,
} from "../../../src/inspector/node/request.ts";
import {
  idleMsMax,
  pollMsMax,
  RemoteViewers,
  remoteViewersMax,
  remoteViewersPerNodeMax,
} from "../../../src/inspector/node/remote_viewers.ts";
import { RemoteSource } from "../../../src/inspector/node/remote_source.ts";
import type { DurableRequest } from "../../../src/inspector/watch/durable.ts";
import type {
  Json,
  ViewerOptions,
} from "../../../src/inspector/watch/frame.ts";
import type {
  ActorAction,
  NoPreview,
  Preview,
  SentEvent,
  Viewing,
} from "../../../src/inspector/watch/source.ts";
import { atom, type Term, toTerm, tuple } from "../../../src/wire/etf/mod.ts";

/** A source of frames that the test sends. It records chosen and actions. */
class FakeSource {
  readonly chosen: ViewerOptions[] = [];
  readonly acted: ActorAction[] = [];
  readonly #waiting = new Set<(frame: string | undefined) => void>();
  viewings = 0;

  preview(id: string, event: SentEvent): Preview | NoPreview {
    return { reason: `${event.type} to ${id}` };
  }

  durable(request: DurableRequest): Promise<Json> {
    return Promise.resolve(request.what === "list" ? [request.type] : null);
  }

  open(): Viewing {
    this.viewings++;
    let isOpen = true;
    let next = (_: string | undefined) => {};
    return {
      configure: (chosen) => void this.chosen.push(chosen),
      next: () =>
        new Promise((resolve) => {
          next = resolve;
          this.#waiting.add(resolve);
        }),
      close: () => {
        if (!isOpen) return;
        isOpen = false;
        this.viewings--;
        next(undefined);
      },
    };
  }

  chart(key: string) {
    return key === "none" ? undefined : { id: key } as never;
  }

  act(action: ActorAction) {
    this.acted.push(action);
    return { ok: true } as const;
  }

  sendFrame(frame: string | undefined): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const resolve of waiting) resolve(frame);
  }
}

/** A node with remote viewers, and a client on another node. The test cuts the connection and advances time. */
class TestNodes {
  readonly source = new FakeSource();
  readonly viewers: RemoteViewers;
  readonly remote: RemoteSource;
  nowMs = 0;
  isCut = false;
  /** Name of the client's node. */
  node = "a@here";
  calls = 0;
  #ids = 0;

  constructor(answer?: (request: Term) => Term) {
    this.viewers = new RemoteViewers({
      source: () => this.source,
      nowMs: () => this.nowMs,
      newId: () => `v${++this.#ids}`,
    });
    this.remote = new RemoteSource({
      node: "b@there",
      call: (request) => {
        this.calls++;
        if (this.isCut) return Promise.reject(new Error("unreachable"));
        if (answer) return Promise.resolve(answer(request));
        return new Promise((resolve) =>
          this.viewers.answer(request, resolve, this.node)
        );
      },
    });
  }

  /** Advances time. */
  pass(ms: number): void {
    this.nowMs += ms;
    this.viewers.sweep();
  }
}

/** Waits until pending promises have settled. */
function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

Deno.test("a remote viewer receives frames, and sends options and actions", async () => {
  const { source, remote, viewers } = new TestNodes();
  const viewing = await remote.open();
  assert(viewers.isWatched);
  viewing.configure({ selected: "x:1" });
  const first = viewing.next();
  await settled();
  source.sendFrame('{"atMs":1}');
  assert.equal(await first, '{"atMs":1}');
  assert.deepEqual(source.chosen, [{ selected: "x:1" }]);
  assert.deepEqual(await remote.chart("socket"), { id: "socket" });
  assert.equal(await remote.chart("none"), undefined);
  const action = { action: "restart", id: "x:1" } as const;
  assert.deepEqual(await remote.act(action), { ok: true });
  assert.deepEqual(source.acted, [action]);
  const preview = await remote.preview("x:1", { type: "push", by: 2 });
  assert.deepEqual(preview, { reason: "push to x:1" });
  const orders = { what: "list", type: "order" } as const;
  assert.deepEqual(await remote.durable(orders), ["order"]);
  assert.equal(await remote.durable({ what: "actor", id: "order/1" }), null);
  const last = viewing.next();
  viewing.close();
  viewing.close();
  assert.equal(await last, undefined);
  await settled();
  assert.equal(source.viewings, 0);
  assert(!viewers.isWatched);
});

Deno.test("long frames arrive complete, in pieces of limited size", async () => {
  const nodes = new TestNodes();
  const { source, remote } = nodes;
  const viewing = await remote.open();
  for (const length of [0, 1, pieceBytesMax - 3, pieceBytesMax, 1_000_000]) {
    const frame = `{"a":"${"ü".repeat(length)}"}`;
    const next = viewing.next();
    const before = nodes.calls;
    await settled();
    source.sendFrame(frame);
    assert.equal(await next, frame);
    const bytes = new TextEncoder().encode(frame).length;
    assert.equal(nodes.calls - before + 1, Math.ceil(bytes / pieceBytesMax));
  }
});

Deno.test("without changes, each poll waits for a while and is repeated", async () => {
  const nodes = new TestNodes();
  const viewing = await nodes.remote.open();
  const next = viewing.next();
  for (let i = 0; i < 10; i++) {
    nodes.pass(pollMsMax);
    await settled();
  }
  assert.equal(nodes.source.viewings, 1, "a waiting viewer was dropped");
  assert.equal(nodes.calls, 12);
  nodes.source.sendFrame("{}");
  assert.equal(await next, "{}");
});

Deno.test("a viewer that stops polling is dropped, and a slow one reconnects with its options", async () => {
  const nodes = new TestNodes();
  const { source, remote, viewers } = nodes;
  const viewing = await remote.open();
  viewing.configure({ selected: "x:1" });
  viewing.configure({ facts: false });
  await settled();
  nodes.pass(idleMsMax - 1);
  assert.equal(source.viewings, 1);
  nodes.pass(1);
  assert.equal(source.viewings, 0);
  assert(!viewers.isWatched);
  source.chosen.length = 0;
  const next = viewing.next();
  await settled();
  assert.deepEqual(source.chosen, [{ selected: "x:1", facts: false }]);
  source.sendFrame('{"all":[]}');
  assert.equal(await next, '{"all":[]}');
});

Deno.test("a viewer learns that the source has ended or that the node is unreachable", async () => {
  const nodes = new TestNodes();
  const viewing = await nodes.remote.open();
  const next = viewing.next();
  await settled();
  nodes.source.sendFrame(undefined);
  assert.equal(await next, undefined);
  nodes.isCut = true;
  await assert.rejects(nodes.remote.open(), { message: "unreachable" });
  await assert.rejects(viewing.next(), { message: "unreachable" });
  viewing.configure({ facts: true });
  viewing.close();
  await settled();
});

Deno.test("viewers are limited for each node, so that others get some too", async () => {
  const nodes = new TestNodes();
  const { remote, source } = nodes;
  for (const node of ["a@here", "c@here"]) {
    nodes.node = node;
    for (let i = 0; i < remoteViewersPerNodeMax; i++) await remote.open();
    await assert.rejects(remote.open(), {
      message: /^Too many viewers: at most 16 for each node, and 32 in all$/,
    });
  }
  assert.equal(source.viewings, remoteViewersMax);
  nodes.node = "d@here";
  await remote.open();
  assert.equal(source.viewings, remoteViewersMax);
});

Deno.test("end() disconnects all viewers", async () => {
  const { remote, viewers, source } = new TestNodes();
  const viewing = await remote.open();
  const next = viewing.next();
  await settled();
  viewers.end();
  assert.equal(await next, undefined);
  assert.equal(source.viewings, 0);
});

Deno.test("a failure on the other node is an error, and no empty answer", async () => {
  const { remote, source } = new TestNodes();
  source.durable = () => Promise.reject(new Error("the store is down"));
  await assert.rejects(remote.durable({ what: "list", type: "order" }), {
    message: /the store is down/,
  });
});

const anyTerm: fc.Arbitrary<Term> = fc.letrec<{ term: Term }>((tie) => ({
  term: fc.oneof(
    { maxDepth: 3 },
    fc.integer(),
    fc.boolean(),
    fc.constantFrom(
      ...["inspect", "open", "next", "ok", "more", "frame", "none"].map((
        name,
      ) => atom(name)),
    ),
    fc.uint8Array(),
    fc.json().map((text) => new TextEncoder().encode(text)),
    fc.array(tie("term")).map((elements) => tuple(...elements) as Term),
    fc.array(tie("term")) as fc.Arbitrary<Term>,
  ),
})).term;

Deno.test("every request gets a valid reply, and invalid ones have no effect", async () => {
  const { viewers, source } = new TestNodes();
  const given = fc.oneof(
    anyTerm,
    fc.tuple(
      fc.constantFrom(
        "open",
        "next",
        "configure",
        "chart",
        "act",
        "close",
        "x",
      ),
      fc.oneof(
        fc.jsonValue(),
        fc.constantFrom(
          { viewer: { toString: 1 } },
          { key: { toString: 1 } },
          { viewer: "v1", chosen: { selected: 1 } },
          { action: { action: "crash", id: [] } },
          {
            action: { action: "crash", id: "x" },
            more: "x".repeat(requestBytesMax),
          },
        ),
      ),
    ).map(([what, args]) =>
      toTerm(JSON.stringify({ ...Object(args), what })) as Term
    ),
  );
  await fc.assert(
    fc.property(given, async (request) => {
      const answer = await new Promise<Term>((resolve) => {
        viewers.answer(request, resolve, "a@here");
        viewers.end();
      });
      assert(replyOf(answer), "the reply is invalid");
    }),
    { numRuns: 500 },
  );
  viewers.end();
  assert.equal(source.viewings, 0);
  assert.deepEqual(source.acted, []);
});

Deno.test("a viewer copes with any reply", async () => {
  await fc.assert(
    fc.property(fc.array(anyTerm), async (answers) => {
      const { remote } = new TestNodes(() => answers.shift() ?? atom("ended"));
      const work = [
        async () => (await remote.open()).next(),
        () => remote.chart("x"),
        () => remote.act({ action: "restart", id: "x" }),
      ];
      for (const each of work) {
        await each().catch((error) => assert(error instanceof Error));
      }
    }),
    { numRuns: 500 },
  );
});

Deno.test("a frame with a line break or invalid UTF-8 is refused", async () => {
  for (const text of ["{}\n\nevent: bye", "{}\r", "\xff"]) {
    const bytes = Uint8Array.from(text, (char) => char.charCodeAt(0));
    const answers = [
      replyTerm("ok", '"v"'),
      replyTerm("frame", bytes),
    ];
    const { remote } = new TestNodes(() => answers.shift()!);
    assert.equal(await (await remote.open()).next(), undefined);
  }
});

Deno.test("a frame that never ends is given up, however small its pieces are", async () => {
  const opened = replyTerm("ok", '"v"');
  for (const [bytes, pieces] of [[1_048_576, 32], [1, 256], [0, 256]]) {
    const piece = replyTerm("more", new Uint8Array(bytes!));
    let calls = 0;
    const { remote } = new TestNodes(() => calls++ === 0 ? opened : piece);
    assert.equal(await (await remote.open()).next(), undefined);
    assert.equal(calls, 1 + pieces! + 1);
  }
});

Deno.test("unknown options are ignored", async () => {
  const { viewers, source, remote } = new TestNodes();
  const viewing = await remote.open();
  const chosen = { selected: "x:1", facts: false, more: "x" } as ViewerOptions;
  viewing.configure(chosen);
  await settled();
  assert.deepEqual(source.chosen, [{ selected: "x:1", facts: false }]);
  viewers.end();
});
