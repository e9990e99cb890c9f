// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { HELD_MAX } from "../../src/protocol/messaging/held_requests.ts";
import {
  type HostOfKeys,
  KeyedPeer,
  type Refusal,
} from "../../src/protocol/messaging/keyed.ts";
import { headText, Kind } from "../../src/protocol/messaging/keyed_address.ts";
import { Subject } from "../../src/protocol/messaging/outcome.ts";

/** A peer whose key waits for its row until `load` is called. */
function rig() {
  const answers: string[] = [], delivered: number[] = [];
  const waiting = new Set<() => void>();
  const deletion = Promise.withResolvers<Refusal | undefined>();
  const recipient: any = {
    accept: (event: unknown) => event,
    deliver: ({ id }: any) => delivered.push(id),
  };
  const wait = (resume: () => void) => {
    waiting.add(resume);
    return () => void waiting.delete(resume);
  };
  let isLoaded = false;
  const keys: HostOfKeys = {
    admit: () =>
      isLoaded ? recipient : { code: "noproc", holder: undefined, wait },
    watch: () => undefined,
    delete: () => deletion.promise,
    holderOf: () => undefined,
    copies: { isCrowded: () => false },
  };
  const host: any = { keyed: () => keys };
  const peer = new KeyedPeer(host, (text) => {
    const [, id, code] = JSON.parse(text);
    answers.push(`${id} ${code ?? "ok"}`);
  }, "b");
  const send = (id: number, kind: Kind = Kind.SEND) => {
    const to = `${headText(1, id > 1 ? 1 : 0, kind)}room/1`;
    peer.receive([Subject.EVENT, id, to, { type: "add", id }], false);
  };
  const load = () => {
    isLoaded = true;
    for (const resume of waiting) resume();
  };
  const deleted = (outcome?: Refusal) => {
    deletion.resolve(outcome);
    return new Promise((end) => setTimeout(end));
  };
  return { peer, recipient, answers, delivered, waiting, send, load, deleted };
}

Deno.test("held requests are delivered in order, before one that their delivery causes", () => {
  const { recipient, answers, delivered, send, load } = rig();
  recipient.deliver = ({ id }: any) => delivered.push(id) === 1 && send(3);
  send(1), send(2);
  assert.equal(answers.length, 0);
  load();
  send(4);
  assert.deepEqual(delivered, [1, 2, 3, 4]);
});

Deno.test("a request whose caller has given up or is gone isn't delivered", () => {
  const [patient, gone] = [rig(), rig()];
  for (const { send } of [patient, gone]) send(1), send(2);
  patient.peer.receive([5, 1], false);
  gone.peer.end("noconnection");
  assert.equal(gone.waiting.size, 0);
  patient.load(), gone.load();
  assert.deepEqual([patient.answers, gone.answers], [["2 ok"], []]);
});

Deno.test("a request behind a deletion shares its refusal, so that it can't overtake the retry", async () => {
  for (
    const refusal of [undefined, { code: "noproc", holder: undefined } as const]
  ) {
    const { answers, send, load, deleted } = rig(),
      code = refusal?.code ?? "ok";
    send(1), send(2, Kind.DELETE), send(3);
    load();
    await deleted(refusal);
    assert.deepEqual(answers, ["1 ok", `2 ${code}`, `3 ${code}`]);
  }
});

Deno.test("a deletion isn't answered on a later connection", async () => {
  const { peer, answers, send, deleted } = rig();
  send(1, Kind.DELETE);
  peer.end("noconnection");
  await deleted();
  assert.deepEqual(answers, []);
});

Deno.test("beyond the limit, the requests for a key go back to their caller in order", () => {
  const { answers, waiting, send } = rig();
  for (let id = 1; id <= HELD_MAX; id++) send(id);
  assert.equal(answers.length, 0);
  send(HELD_MAX + 1);
  assert.deepEqual([answers.length, waiting.size], [HELD_MAX + 1, 0]);
  assert.ok(answers.every((answer, at) => answer === `${at + 1} noproc`));
});
