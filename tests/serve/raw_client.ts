/**
 * A client that writes its own messages and requests, for a handler of `room.ts`.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any

export const target = { type: "room", key: "1" };

export const identify = ({ headers }: Request) => headers.get("user");

/** `changes` replace members of the server's end of the socket. */
export function rawSocket(world: any, user: string, changes: object = {}) {
  let fragments = "";
  const socket = {
    /** All messages but pings. */
    got: [] as any[],
    echoes: true,
    unechoed: [] as string[],
    isClosed: false,
    /** The answer to each greeting, if any. */
    hello: { revision: 4 } as object | undefined,
    send: (text: string): unknown => socket.receive(text),
    close: (): unknown => socket.isClosed = true,
    receive(text: string): void {
      if (text === "+") [text, fragments] = [fragments, ""];
      else if (text[0] === "+") return void (fragments += text.slice(1));
      const message = JSON.parse(text);
      if (typeof message !== "number") socket.got.push(message);
      else if (socket.echoes) queueMicrotask(() => socket.write(text));
      else socket.unechoed.push(text);
      if (message === "rookery" && socket.hello) {
        queueMicrotask(() => socket.write(JSON.stringify(socket.hello)));
      }
    },
    write: (data: unknown): void => server.message(data),
    say: (...message: unknown[]) => socket.write(JSON.stringify(message)),
    leave: (): void => server.close(),
    text: (): string => JSON.stringify(socket.got),
  };
  const server = world.apis[0].accept(
    Object.assign(socket, changes),
    new Request("http://localhost/api/socket", { headers: { user } }),
  );
  return socket;
}

export type RawSocket = ReturnType<typeof rawSocket>;

export async function openSocket(
  world: any,
  user: string,
  changes?: object,
): Promise<RawSocket> {
  const socket = rawSocket(world, user, changes);
  await world.pass(1);
  return socket;
}

export function post(
  world: any,
  user: string,
  path: string,
  body: unknown,
): Promise<Response> {
  const headers = { user, "content-type": "application/json" };
  const init = { method: "POST", headers, body: JSON.stringify(body) };
  return world.apis[0](new Request(`http://localhost/api/${path}`, init));
}

export async function epochOf(world: any): Promise<string> {
  const response = await world.sim.settle(
    post(world, "ann", "snapshot", target),
  );
  return (await response.json()).version[0];
}

/** Collects the warnings of `serve` from now on. */
export function warningsOf(world: any): string[] {
  const warnings: string[] = [];
  world.nodes[0].events.listen(({ type, message }: any) =>
    type === "serve_warning" && warnings.push(message)
  );
  return warnings;
}

/** The values of a metric, by its labels. */
export function metricsOf(node: any, metric: string): Record<string, number> {
  const { samples } = node.meter.families().find(({ name }: any) =>
    name === metric
  );
  return Object.fromEntries(
    samples.map(({ labels, value }: any) => [labels.join(" "), value]),
  );
}
