import assert from "node:assert/strict";
import type { DistributionMessage } from "../../../src/wire/distribution/mod.ts";
import {
  atom,
  format,
  ImproperList,
  Pid,
  Reference,
  type Term,
  tuple,
} from "../../../src/wire/etf/mod.ts";
import { JoinedNetwork } from "./joined_registries.ts";

const asker = new Pid("z@h", 9, 0, 3);
const reference = new Reference("z@h", 3, [1, 2, 3]);
const alias = new ImproperList<Term>([atom("alias")], reference);

/** A node's answers to messages from another one, as text. */
function answers(...messages: readonly DistributionMessage[]): string[] {
  const node = new JoinedNetwork().node("us@h");
  node.spawn("actor");
  const effects = [
    ...node.registry.nodeUp("z@h", { send() {} }, false),
    ...messages.flatMap((message) => [
      ...node.registry.received("z@h", message),
    ]),
  ];
  return effects.map((effect) => {
    if (effect.to !== "socket") return effect.to;
    const { type } = effect.message;
    if (effect.message.type === "monitor_exit") {
      return `${type} ${format(effect.message.reason)}`;
    }
    if (effect.message.type === "spawn_reply") {
      return `${type} ${effect.message.result}`;
    }
    const { to, message } = effect.message as {
      to: Pid | string;
      message: Term;
    };
    const who = to === asker ? "asker" : String(to);
    return `${type} ${who} ${format(message)}`;
  });
}

function send(to: string, ...terms: readonly unknown[]): DistributionMessage {
  const message = tuple(...terms as Term[]) as Term;
  return { type: "reg_send", from: asker, to, message };
}

function gen(to: string, request: unknown, tag: Term = reference) {
  return send(to, atom("$gen_call"), tuple(asker, tag), request);
}

const referenceText = format(reference), aliasText = format(alias);

Deno.test("a ping is answered with its original tag", () => {
  const isAuth = tuple(atom("is_auth"), atom("z@h"));
  assert.deepEqual(answers(gen("net_kernel", isAuth, alias)), [
    `send asker {${aliasText},yes}`,
  ]);
  const ofMany = tuple(reference, atom("us@h")) as Term;
  assert.deepEqual(answers(gen("net_kernel", isAuth, ofMany)), [
    `send asker {${format(ofMany)},yes}`,
  ]);
});

Deno.test("net_kernel declines all other calls", () => {
  for (
    const request of [atom("nonsense"), tuple(atom("spawn"), atom("m")), 7]
  ) {
    assert.deepEqual(answers(gen("net_kernel", request)), [
      `send asker {${referenceText},{error,notsup}}`,
    ]);
  }
});

Deno.test("net_kernel and rex can be monitored; other system names belong to no process", () => {
  const watch = (to: string): DistributionMessage => ({
    type: "monitor",
    from: asker,
    to,
    reference,
  });
  assert.deepEqual(answers(watch("net_kernel"), watch("rex")), []);
  for (const name of ["global_name_server", "user", "auth", "nobody"]) {
    assert.deepEqual(answers(watch(name)), ["monitor_exit noproc"], name);
  }
});

Deno.test("a remote call fails because there is no such function", () => {
  for (const kind of ["call", "block_call"]) {
    const call = tuple(atom(kind), atom("m"), atom("f"), [1], atom("user"));
    assert.deepEqual(answers(gen("rex", call)), [
      `send asker {${referenceText},{badrpc,{'EXIT',{undef,[{m,f,[1],[]}]}}}}`,
    ]);
  }
  assert.deepEqual(answers(gen("rex", 7)), [
    `send asker {${referenceText},{error,notsup}}`,
  ]);
  assert.deepEqual(answers(send("rex", asker, atom("features_request"))), []);
});

Deno.test("rex passes on the message of sbcast, and says whether the name exists", () => {
  const toRex = (kind: string, name: unknown) =>
    answers(send("rex", asker, tuple(atom(kind), name as Term, atom("flush"))));
  assert.deepEqual(toRex("sbcast", atom("actor")), [
    "actor",
    "send asker {rex,us@h,us@h}",
  ]);
  assert.deepEqual(toRex("send", atom("actor")), ["actor"]);
  for (const kind of ["sbcast", "send"]) {
    assert.deepEqual(toRex(kind, atom("nobody")), [
      "send asker {rex,us@h,{nonexisting_name,nobody}}",
    ]);
    assert.deepEqual(toRex(kind, 7), [
      "send asker {rex,us@h,{nonexisting_name,7}}",
    ]);
  }
});

Deno.test("rex answers the call of a C node", () => {
  const call = (name: string) =>
    tuple(atom("call"), atom("erlang"), atom(name), [], atom("user"));
  assert.deepEqual(answers(send("rex", asker, call("nodes"))), [
    "send asker {rex,[z@h]}",
  ]);
  assert.deepEqual(answers(send("rex", asker, call("halt"))), [
    "send asker {rex,{badrpc,{'EXIT',{undef,[{erlang,halt,[],[]}]}}}}",
  ]);
});

Deno.test("global's offer of names is declined, and its other messages are ignored", () => {
  const offer = tuple(atom("init_connect"), tuple(8, -5), atom("z@h"), 1);
  assert.deepEqual(
    answers(send("global_name_server", atom("$gen_cast"), offer)),
    [
      "reg_send global_name_server {'$gen_cast',{in_sync,us@h,true}}",
    ],
  );
  const lock = tuple(atom("set_lock"), 1);
  assert.deepEqual(
    answers(
      gen("global_name_server", lock),
      send("global_name_server", atom("$gen_cast"), tuple(atom("resolved"))),
      send("global_name_server", atom("lost_connection"), 1),
    ),
    [],
  );
});

Deno.test("requests that OTP's tools send to any process are declined for an actor", () => {
  const from = tuple(asker, alias);
  assert.deepEqual(
    answers(
      send("actor", atom("system"), from, atom("get_state")),
      send("actor", atom("io_request"), asker, reference, atom("getopts")),
      send("actor", atom("hello"), 1),
    ),
    [
      `send asker {${aliasText},{error,notsup}}`,
      `send asker {io_reply,${referenceText},{error,request}}`,
      "actor",
    ],
  );
});

Deno.test("requests to spawn a process are declined", () => {
  const request: DistributionMessage = {
    type: "spawn_request",
    reference,
    from: asker,
    module: "m",
    function: "f",
    args: [],
    isMonitored: false,
  };
  assert.deepEqual(answers(request), ["spawn_reply notsup"]);
});

Deno.test("unknown messages are ignored", () => {
  const to = new Pid("us@h", 1, 0, 7);
  assert.deepEqual(
    answers(
      { type: "unknown", operation: 99 },
      { type: "group_leader", from: asker, to },
      { type: "alias_send", from: asker, to: reference, message: 1 },
      { type: "send", to: new Pid("us@h", 77, 0, 1), message: 1 },
      send("nobody", 1),
    ),
    [],
  );
});
