/**
 * Uses the client under globals like those of React Native 0.81, and prints what it has seen. Its argument is the URL.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
const { fetch, AbortController: NativeController, URL: NativeUrl } = globalThis;

class BareController {
  readonly signal = Object.assign(new EventTarget(), { aborted: false });
  abort(): void {
    if (this.signal.aborted) return;
    this.signal.aborted = true;
    this.signal.dispatchEvent(new Event("abort"));
  }
}

const replaced = {
  AbortController: BareController,
  URL: class extends NativeUrl {
    override get href(): string {
      return `${super.href}/`;
    }
  },
  async fetch(url: string, init: RequestInit) {
    const stop = new NativeController();
    init.signal!.addEventListener("abort", () => stop.abort());
    const response = await fetch(url, { ...init, signal: stop.signal });
    const { ok, status, headers } = response, text = await response.text();
    return { ok, status, headers, text: () => Promise.resolve(text) };
  },
  navigator: { product: "ReactNative" },
  crypto: { getRandomValues: crypto.getRandomValues.bind(crypto) },
};
const missing: [owner: object, names: string][] = [
  [
    Iterator.prototype,
    "map filter take drop flatMap some every find reduce forEach toArray",
  ],
  [Set.prototype, "union intersection difference isSubsetOf"],
  [String.prototype, "isWellFormed toWellFormed"],
  [Promise, "withResolvers try"],
  [Array, "fromAsync"],
  [Object, "groupBy"],
  [Map, "groupBy"],
  [URL, "canParse parse"],
  [AbortSignal, "any timeout"],
  [
    globalThis,
    "TextDecoder ReadableStream structuredClone Iterator addEventListener removeEventListener",
  ],
];
for (const [owner, names] of missing) {
  for (const name of names.split(" ")) {
    Object.defineProperty(owner, name, { value: undefined });
  }
}
for (const [name, value] of Object.entries(replaced)) {
  Object.defineProperty(globalThis, name, { value });
}

const { connect, optimistic, prerendered } = await import("rookery/client");
const add = { type: "add" }, url = Deno.args[0]!;

const caller: any = connect(url).actor("counter", "1"), asked = [];
for (let n = 0; n < 3; n++) asked.push((await caller.ask(add)).count);

const client = connect(url), actor: any = client.actor("counter", "1");
const store: any = optimistic(actor, () => ({})), shown = new Set();
prerendered<any>(store, caller.getSnapshot()).subscribe((view) =>
  shown.add(view.count)
);
await actor.waitFor(() => true);
await store.send(add);
await actor.waitFor(({ count }: any) => count === 4);

const failureOf = (options: object): Promise<string> =>
  actor.waitFor(() => false, options).catch((error: any) =>
    error.code ?? error.name
  );
const stop = new AbortController();
const aborted = failureOf({ signal: stop.signal }), closed = failureOf({});
stop.abort();
const late = await failureOf({ timeoutMs: 1 });
client.close();
const failures = [late, await aborted, await closed];
console.log(JSON.stringify({ asked, shown: [...shown], failures }));
