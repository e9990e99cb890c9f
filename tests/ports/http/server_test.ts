import assert from "node:assert/strict";
import { connect as connectTcp, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import {
  type HttpLimits,
  httpLimits,
  httpNetworkOf,
} from "../../../src/ports/http/server.ts";
import { ConnectionBudget } from "../../../src/protocol/connection_budget.ts";
import type {
  Endpoint,
  HttpCertificate,
  HttpHandlers,
} from "../../../src/ports/world.ts";
import { manyTurns } from "../../support/many_turns.ts";

/** Limits that a test can wait for. */
const quick: HttpLimits = {
  ...httpLimits,
  headersMsMax: 300,
  requestMsMax: 600,
  idleMsMax: 300,
  closingMsMax: 200,
};

for (const tls of [undefined, "self_signed"] as const) {
  const scheme = tls ? "HTTPS" : "HTTP";

  Deno.test(`${scheme}: a request and its response arrive complete`, async () => {
    await using server = await serving({ tls });
    const text = await server.request(
      "POST /a?b=c HTTP/1.1\r\nHost: localhost\r\nX-Thing: 1\r\nContent-Length: 5\r\nConnection: close\r\n\r\nhello",
    );
    assert.match(text, /^HTTP\/1\.1 201 /);
    const received = JSON.parse(text.slice(text.indexOf("\r\n\r\n") + 4));
    assert.deepEqual(received, {
      method: "POST",
      url: `${scheme.toLowerCase()}://localhost/a?b=c`,
      thing: "1",
      body: "hello",
      from: "127.0.0.1",
    });
  });

  Deno.test(`${scheme}: a client that sends nothing or half a request loses its connection`, async () => {
    await using server = await serving({ tls, limits: quick });
    const halves = [
      "",
      "GET / HTTP/1.1\r\n",
      "GET / HTTP/1.1\r\nHost: localhost\r\nX-A: ",
      "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nhalf",
    ];
    const answers = await Promise.all(
      halves.map((half) => server.request(half)),
    );
    for (const answer of answers) assert.doesNotMatch(answer, /HTTP\/1.1 2/);
  });

  Deno.test(`${scheme}: a body waits at its sender until the handler reads it`, async () => {
    const wanted = Promise.withResolvers<void>(), length = 24_000_000;
    const read = Promise.withResolvers<number>();
    await using server = await serving({
      tls,
      async respond(request) {
        await wanted.promise;
        read.resolve((await request.arrayBuffer()).byteLength);
        return new Response();
      },
    });
    const socket = await server.open();
    socket.write(
      `POST / HTTP/1.1\r\nHost: a\r\nContent-Length: ${length}\r\n\r\n`,
    );
    // Under Wine, a socket accepts one write of any size, so only the second one has to wait.
    for (let half = 0; half < 2; half++) {
      socket.write(new Uint8Array(length / 2));
      await manyTurns();
    }
    const waitingBytes = socket.writableLength;
    wanted.resolve();
    assert.equal(await read.promise, length);
    socket.destroy();
    assert(waitingBytes > 0);
  });

  Deno.test(`${scheme}: an idle connection is closed`, async () => {
    const limits = { ...httpLimits, idleMsMax: quick.idleMsMax };
    await using server = await serving({ tls, limits });
    const answer = await server.request(
      "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n",
    );
    assert.match(answer, /^HTTP\/1\.1 200 /);
  });

  Deno.test(`${scheme}: a new connection replaces an unproven one`, async () => {
    const connections = new ConnectionBudget(3);
    await using server = await serving({
      tls,
      connections,
      respond(request, { prove }) {
        if (request.headers.has("authorization")) prove?.();
        return Promise.resolve(new Response("fine"));
      },
    });
    const proven = await server.open();
    proven.on("error", () => {});
    const answered = new Promise((resolve) => proven.once("data", resolve));
    proven.write("GET / HTTP/1.1\r\nHost: a\r\nAuthorization: x\r\n\r\n");
    await answered;
    const silent = [await server.open(), await server.open()];
    const last = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    const closed = new Promise((resolve) => silent[0]!.once("close", resolve));
    silent[0]!.on("error", () => {});
    assert.match(await server.request(last), /fine$/);
    await closed;
    assert(!proven.destroyed && !silent[1]!.destroyed);
    for (const socket of [proven, silent[1]!]) socket.destroy();
  });
}

Deno.test("a request without exactly one valid host is refused", async () => {
  await using server = await serving({});
  const heads = [
    "GET / HTTP/1.1\r\n",
    "GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n",
    "GET / HTTP/1.1\r\nHost: a@b\r\n",
    "GET / HTTP/1.1\r\nHost: a/b\r\n",
    "GET / HTTP/1.1\r\nHost: \r\n",
    "GET http://other/ HTTP/1.1\r\nHost: a\r\n",
    "OPTIONS * HTTP/1.1\r\nHost: a\r\n",
    "TRACE / HTTP/1.1\r\nHost: a\r\n",
    "GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nContent-Length: 3\r\n",
    "NONSENSE\r\n",
  ];
  for (const head of heads) {
    const answer = await server.request(`${head}Connection: close\r\n\r\n`);
    assert.match(answer, /^HTTP\/1\.1 4\d\d /, JSON.stringify(head));
  }
});

Deno.test("a header that is too large is refused", async () => {
  await using server = await serving({});
  const large = "x".repeat(20_000);
  const answer = await server.request(
    `GET / HTTP/1.1\r\nHost: a\r\nX-A: ${large}\r\n\r\n`,
  );
  assert.match(answer, /^HTTP\/1\.1 431 /);
});

Deno.test("a client that sends too much still gets the response", async () => {
  await using server = await serving({
    respond: () => Promise.resolve(new Response("no", { status: 413 })),
  });
  const body = "x".repeat(4_000_000);
  const answer = await server.request(
    `POST / HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  assert.match(answer, /^HTTP\/1\.1 413 /);
  assert.match(answer, /connection: close/i);
});

Deno.test("an early response doesn't reset the connection of a client that still sends", async () => {
  await using server = await serving({
    respond: () => Promise.resolve(new Response("no", { status: 413 })),
  });
  const { address: host, port } = server.local;
  const socket = connectTcp({ host, port, allowHalfOpen: true });
  const errors: Error[] = [];
  socket.on("error", (error) => errors.push(error));
  socket.write("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 99\r\n\r\n");
  await new Promise((resolve) => socket.once("data", resolve));
  for (let sent = 0; sent < 5; sent++) {
    socket.write("x");
    await server.turn();
  }
  socket.destroy();
  assert.deepEqual(errors, []);
});

Deno.test("a body is read only as fast as its consumer reads", async () => {
  let bytesRead = 0;
  const done = Promise.withResolvers<void>();
  await using server = await serving({
    async respond(request) {
      const reader = request.body!.getReader();
      bytesRead += (await reader.read()).value!.length;
      await done.promise;
      await reader.cancel();
      return new Response("enough");
    },
  });
  const body = "x".repeat(8_000_000);
  const pending = server.request(
    `POST / HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  const socket = await server.open();
  socket.destroy();
  assert(bytesRead < 1_000_000, `${bytesRead} bytes`);
  done.resolve();
  assert.match(await pending, /enough/);
});

for (const isRead of [true, false]) {
  const how = isRead ? "read" : "unread";

  Deno.test(`a body in chunks of one byte is cut off before it is parsed, ${how}`, async () => {
    let bytes = 0;
    const pause = Promise.withResolvers<Response>();
    await using server = await serving({
      async respond(request) {
        if (!isRead) return await pause.promise;
        for await (const chunk of request.body!) bytes += chunk.length;
        return new Response("all of it");
      },
    });
    const chunks = "1\r\nx\r\n".repeat(1_000_000);
    const answer = await server.request(
      `POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}0\r\n\r\n`,
    );
    pause.resolve(new Response("late"));
    assert.equal(answer, "");
    assert(bytes < 3_000, `${bytes} chunks were parsed`);
  });
}

Deno.test("a body in chunks of 64 bytes arrives complete", async () => {
  await using server = await serving({});
  const chunks = `40\r\n${"x".repeat(64)}\r\n`.repeat(10_000);
  const answer = await server.request(
    `POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}0\r\n\r\n`,
  );
  assert.match(answer, /^HTTP\/1\.1 201 /);
  assert.match(answer, new RegExp(`"x{640000}"`));
});

Deno.test("pipelined requests are answered in order, and their number is limited", async () => {
  let answered = 0;
  await using server = await serving({
    respond() {
      answered++;
      return Promise.resolve(new Response(`no ${answered}`));
    },
  });
  const next = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  const last = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
  const few = await server.request(next.repeat(9) + last);
  assert.deepEqual(
    few.match(/no \d+/g),
    Array.from({ length: 10 }, (_, i) => `no ${i + 1}`),
  );
  await server.request(next.repeat(1_000));
  assert(answered < 40, `${answered} were answered`);
});

Deno.test("a stream continues until the client disconnects", async () => {
  const left = Promise.withResolvers<void>();
  await using server = await serving({
    respond: () =>
      Promise.resolve(
        new Response(
          new ReadableStream({
            start: (controller) =>
              controller.enqueue(new TextEncoder().encode("data: 1\n\n")),
            cancel: () => left.resolve(),
          }),
          { headers: { "content-type": "text/event-stream" } },
        ),
      ),
  });
  const socket = await server.open();
  socket.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  let text = "";
  for await (const chunk of socket) {
    text += chunk;
    if (text.includes("data: 1\n\n")) break;
  }
  socket.destroy();
  await left.promise;
});

Deno.test("the signal of a request aborts when the client disconnects", async () => {
  const received = Promise.withResolvers<Request>();
  await using server = await serving({
    respond(request) {
      received.resolve(request);
      return new Promise(() => {});
    },
  });
  const socket = await server.open();
  socket.write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
  const { signal } = await received.promise;
  assert(!signal.aborted);
  const aborted = new Promise((resolve) => signal.onabort = resolve);
  socket.destroy();
  await aborted;
});

Deno.test("a stream that the client doesn't read doesn't fill the memory", async () => {
  let pulled = 0;
  const chunk = new Uint8Array(65_536);
  const left = Promise.withResolvers<void>();
  await using server = await serving({
    respond: () =>
      Promise.resolve(
        new Response(
          new ReadableStream({
            pull(controller) {
              pulled += chunk.length;
              controller.enqueue(chunk);
              // The client doesn't read, so only the system's buffers fill.
              assert(pulled < 64_000_000, "it is read without a limit");
            },
            cancel: () => left.resolve(),
          }),
          { headers: { "content-type": "text/event-stream" } },
        ),
      ),
  });
  const socket = await server.open();
  socket.pause();
  socket.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  for (let same = 0, last = -1; same < 20; last = pulled) {
    same = pulled > 0 && pulled === last ? same + 1 : 0;
    await server.turn();
  }
  socket.destroy();
  await left.promise;
});

Deno.test("a failed response closes its connection and affects no other", async () => {
  let isFirst = true;
  await using server = await serving({
    respond() {
      if (!isFirst) return Promise.resolve(new Response("fine"));
      isFirst = false;
      return Promise.reject(new Error("a mistake"));
    },
  });
  const head = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
  assert.equal(await server.request(head), "");
  assert.match(await server.request(head), /fine/);
});

Deno.test("a closing server completes pending responses", async () => {
  const begun = Promise.withResolvers<void>();
  const answer = Promise.withResolvers<Response>();
  const server = await serving({
    respond() {
      begun.resolve();
      return answer.promise;
    },
  });
  const pending = server.request("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  const idle = await server.open();
  await begun.promise;
  const closing = server[Symbol.asyncDispose]();
  answer.resolve(new Response("just in time"));
  assert.match(await pending, /just in time/);
  idle.destroy();
  await closing;
});

Deno.test("a closing server doesn't wait forever", async () => {
  const begun = Promise.withResolvers<void>();
  const server = await serving({
    limits: { ...httpLimits, closingMsMax: quick.closingMsMax },
    respond() {
      begun.resolve();
      return new Promise(() => {});
    },
  });
  const pending = server.request("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  await begun.promise;
  await server[Symbol.asyncDispose]();
  assert.equal(await pending, "");
});

for (const tls of [undefined, "self_signed"] as const) {
  const scheme = tls ? "HTTPS" : "HTTP";

  Deno.test(`${scheme}: a closing server doesn't wait for silent clients or half a request`, async () => {
    // No other limit ends the connections before the test gives up.
    const limits = {
      ...httpLimits,
      headersMsMax: 600_000,
      requestMsMax: 600_000,
      closingMsMax: 200,
    };
    const server = await serving({ tls, limits });
    const silent = connectTcp({ host: "127.0.0.1", port: server.local.port });
    silent.on("error", () => {});
    const silentEnds = new Promise((resolve) => silent.once("close", resolve));
    await new Promise((resolve) => silent.once("connect", resolve));
    const half = await server.open();
    half.on("error", () => {});
    const halfEnds = new Promise((resolve) => half.once("close", resolve));
    half.write("GET / HTTP/1.1\r\nHost: a");
    const hung = new Error("the server waits for its clients");
    const limit = setTimeout(() => {
      for (const socket of [silent, half]) socket.destroy(hung);
    }, 60_000);
    await server[Symbol.asyncDispose]();
    await Promise.all([silentEnds, halfEnds]);
    clearTimeout(limit);
    for (const socket of [silent, half]) assert.notEqual(socket.errored, hung);
  });
}

Deno.test("a port in use and an invalid certificate are reported", async () => {
  await using server = await serving({});
  const taken = await refusalOf({ port: server.local.port });
  assert.equal(taken, "address_in_use");
  const { Secret } = await import("../../../src/wire/secret.ts");
  const tls = { cert: "x", key: new Secret("y") };
  assert.equal(await refusalOf({ tls }), "certificate_refused");
  assert.equal(
    await refusalOf({ address: "192.0.2.1" }),
    "address_unavailable",
  );
});

Deno.test("the self-signed certificate is ECDSA with SHA-256, names the host, and doesn't change", async () => {
  await using server = await serving({ tls: "self_signed" });
  assert.match(server.fingerprint!, /^(?:[0-9A-F]{2}:){31}[0-9A-F]{2}$/);
  await using again = await serving({ tls: "self_signed" });
  assert.equal(again.fingerprint, server.fingerprint);
  const { selfSigned } = await import("../../../src/ports/http/self_signed.ts");
  const { X509Certificate } = await import("node:crypto");
  const { cert } = await selfSigned("127.0.0.1");
  const certificate = new X509Certificate(cert);
  assert.equal(certificate.publicKey.asymmetricKeyType, "ec");
  assert.match(certificate.subjectAltName ?? "", /IP Address:127\.0\.0\.1/);
  const client = connectTls({
    host: "127.0.0.1",
    port: server.local.port,
    ca: cert,
    rejectUnauthorized: true,
  });
  await new Promise((resolve, reject) => {
    client.once("secureConnect", resolve);
    client.once("error", reject);
  });
  client.destroy();
});

interface Serving {
  readonly connections?: ConnectionBudget;
  readonly tls?: HttpCertificate | undefined;
  readonly limits?: HttpLimits;
  readonly address?: string;
  readonly port?: number;
  readonly respond?: HttpHandlers["respond"];
}

/** A server on a port that the system chooses. */
async function serving(
  { tls, limits = httpLimits, respond = echo, connections }: Serving,
) {
  const network = httpNetworkOf(limits);
  const bound = Promise.withResolvers<[Endpoint, string | undefined]>();
  const options = {
    address: "127.0.0.1",
    port: 0,
    ...(tls && { tls }),
    ...(connections && { connections }),
  };
  const listener = network.listen(options, {
    listening: (local, fingerprint) => bound.resolve([local, fingerprint]),
    respond,
    failed: ({ message }) => bound.reject(new Error(message)),
  });
  const [local, fingerprint] = await bound.promise;
  const { port } = local;
  const open = () =>
    new Promise<Socket>((resolve, reject) => {
      const socket = tls
        ? connectTls({ host: "127.0.0.1", port, rejectUnauthorized: false })
        : connectTcp({ host: "127.0.0.1", port });
      socket.once(tls ? "secureConnect" : "connect", () => resolve(socket));
      socket.once("error", reject);
    });
  const request = async (text: string) => {
    let answer = "";
    try {
      const socket = await open();
      socket.on("error", () => {});
      const over = new Promise((resolve) => socket.once("close", resolve));
      socket.on("data", (chunk) => answer += chunk);
      if (text !== "") socket.write(text);
      await over;
    } catch {
      // Refused before the request was sent.
    }
    return answer;
  };
  return {
    local,
    fingerprint,
    open,
    request,
    /** Lets pending work of the runtime finish. */
    turn: async () => (await open()).destroy(),
    async [Symbol.asyncDispose]() {
      listener.close();
      await network.settled();
    },
  };
}

async function echo(
  request: Request,
  { address: from }: { readonly address: string },
): Promise<Response> {
  const { method, url, headers } = request;
  const thing = headers.get("x-thing");
  const body = await request.text();
  const status = method === "POST" ? 201 : 200;
  return Response.json({ method, url, thing, body, from }, { status });
}

function refusalOf(options: Serving): Promise<string> {
  const network = httpNetworkOf(httpLimits);
  return new Promise((resolve, reject) => {
    const { address = "127.0.0.1", port = 0, tls } = options;
    const listener = network.listen(
      { address, port, ...(tls && { tls }) },
      {
        listening: () => reject(new Error("it listens")),
        respond: echo,
        failed({ code }) {
          listener.close();
          resolve(code);
        },
      },
    );
  });
}
