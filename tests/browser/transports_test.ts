/**
 * The socket and batches in Chromium and Firefox, behind nginx as docs/guides/browser.md sets it up. The gate runs one browser.
 * The soak runs both at once, so their waits for silence overlap.
 *
 * @module
 */
import assert from "node:assert/strict";
import { launchChromium } from "../support/browser/browser.ts";
import { openFirefox } from "../support/browser/firefox.ts";
import { nginxBlockIn, startNginx } from "../support/browser/nginx.ts";
import {
  farWayTo,
  startRooms,
  type Transport,
  transports,
} from "../support/browser/rooms.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs, whereIs } from "../support/needs.ts";
import { TcpLink } from "../support/tcp_link.ts";
import { someOf } from "../support/sim_scenario.ts";

const [advised] = /location [^}]*}/.exec(
  nginxBlockIn("docs/guides/browser.md"),
)!;
const uncured = advised.replace(/.*X-Accel-Buffering.*/, "");
const bare = "location /api/ { proxy_pass http://replicas; }";

/** The end of the path that an input takes. */
const paths = { socket: "socket", batches: "events" };

const originOf = (port: number) => `http://127.0.0.1:${port}`;

interface Browser {
  evaluate(expression: string): Promise<string>;
  openTab(address: string): Promise<void>;
}

const browsers = {
  async Chromium(
    address: string,
    made: AsyncDisposableStack,
  ): Promise<Browser> {
    // Playwright would turn off the cache for the Back button, which the headless shell lacks.
    const browser = made.use(
      await launchChromium(whereIs("chromium"), [
        "--disable-back-forward-cache",
      ]),
    );
    const context = await browser.newContext();
    const open = async (address: string) => {
      const page = await context.newPage();
      await page.goto(address, { timeout: 120_000 });
      return page;
    };
    const page = await open(address);
    return {
      evaluate: (expression) => page.evaluate(expression),
      openTab: async (address) => void await open(address),
    };
  },
  async Firefox(address: string, made: AsyncDisposableStack): Promise<Browser> {
    const { evaluate, hide } = made.use(await openFirefox(address));
    return { evaluate, openTab: hide };
  },
};

Deno.test({
  name: "pages reach their rooms over real networks",
  ignore: needs("chromium", "firefox-esr", "nginx"),
}, async (t) => {
  await using made = new AsyncDisposableStack();
  const site = await startSite(made);
  const checks = new Map<string, Promise<void>>();
  await Promise.all(
    someOf("browsers", Object.entries(browsers)).map(async ([name, open]) => {
      const browser = await open(originOf(site.ports.socket), made);
      await visit(name, browser, site, (what, work) => {
        checks.set(`${name}: ${what}`, work);
        // The step reports the failure.
        return work.catch(() => {});
      });
    }),
  );
  for (
    const [name, work] of [...checks].sort(([a], [b]) => a.localeCompare(b))
  ) await t.step(name, () => work);
});

type Site = Awaited<ReturnType<typeof startSite>>;

async function startSite(made: AsyncDisposableStack) {
  const listed = freePort(),
    rooms = await startRooms(made, [originOf(listed)]),
    { socket, batches } = rooms.ports;
  const blocks: string[] = [];
  const nginx = (location: string, to: number, port = freePort()): number => {
    blocks.push(`server {
      listen 127.0.0.1:${port}; ${
        location.replace("http://replicas", originOf(to))
      }
      location / { proxy_pass ${originOf(to)}; }
    }`);
    return port;
  };
  const ways = {
    socket: nginx(advised, socket),
    batches: nginx(advised, batches),
    listed: nginx(advised, socket, listed),
    blocked: nginx(bare, socket),
    held: nginx(bare, nginx(uncured, batches)),
    cured: nginx(bare, nginx(advised, batches)),
    unbuffered: nginx(
      bare.replace("}", "proxy_buffering off; }"),
      nginx(uncured, batches),
    ),
    twice: nginx(advised, nginx(advised, socket)),
  };
  made.use(await startNginx(blocks.join("\n"), ways.socket));
  return { ...rooms, ways, made };
}

async function visit(
  name: string,
  browser: Browser,
  { ways, made, errors, waiting, contextOf }: Site,
  check: (what: string, work: Promise<void>) => Promise<void>,
): Promise<void> {
  let players = 0;
  const call = (method: string, ...args: unknown[]) =>
    browser.evaluate(`${method}(...${JSON.stringify(args)})`);
  /** Opens a page at this port, with a room of its own. */
  async function join(port: number) {
    const key = `${name}${++players}`;
    await call("add", key, originOf(port));
    async function act(...action: unknown[]) {
      const { result, error } = JSON.parse(await call("act", key, ...action));
      assert(!error, `${key}: ${error}`);
      return result;
    }
    return {
      key,
      act,
      states: (): Promise<{ status: string; error?: string }[]> =>
        act("states"),
      /** A socket may open only after the first inputs. */
      playsOn: (transport: Transport) =>
        eventually(async () => {
          const { path, isInOrder } = await act("play");
          assert.deepEqual(
            { path, isInOrder },
            { path: paths[transport], isInOrder: true },
          );
        }),
    };
  }
  const isPresent = (key: string, expected: boolean) =>
    eventually(async () =>
      assert.deepEqual(
        (await contextOf(key)).lists.at(-1),
        expected ? ["player"] : [],
      )
    );
  const each = <Result>(work: (transport: Transport) => Promise<Result>) =>
    Promise.all(transports.map(work));
  const run = (what: string, work: () => Promise<unknown>) =>
    check(what, work().then(() => {}));

  const held = await join(ways.held), blocked = await join(ways.blocked);

  for (const transport of transports) {
    await run(
      `${transport}: with a round trip of 100 ms, 60 inputs a second don't pile up`,
      async () => {
        const player = await join(await farWayTo(ways[transport], made));
        await player.playsOn(transport);
        const inFlight: number[] = await player.act("hurry", 25);
        // If each input waited for the one before it, 5 more would be in flight after each round, and 100 by now.
        assert(Math.min(...inFlight.slice(-5)) <= 24, `in flight: ${inFlight}`);
        await player.playsOn(transport);
      },
    );
  }
  await run("the guide's settings work behind a second nginx", async () => {
    await (await join(ways.cured)).playsOn("batches");
    await (await join(ways.unbuffered)).playsOn("batches");
    await (await join(ways.twice)).playsOn("socket");
  });
  await run("only a listed origin gets a socket of another one", async () => {
    const stranger = await join(ways.batches),
      friend = await join(ways.listed),
      target = originOf(ways.socket);
    assert.equal(await stranger.act("knock", target), false);
    assert(
      String(errors).includes(`"${originOf(ways.batches)}"`),
      String(errors),
    );
    assert.equal(await friend.act("knock", target), true);
    await eventually(async () =>
      assert.equal(
        await friend.act("playAt", target, `${friend.key}-other`),
        "socket",
      )
    );
  });

  const throttled = await each(async (transport) => {
    const player = await join(await farWayTo(ways[transport], made));
    await player.playsOn(transport);
    await player.act("throttle");
    return { transport, player, before: await player.states() };
  });
  const cutOff = await each(async (transport) => {
    const link = made.use(await TcpLink.to(ways[transport])),
      player = await join(link.port);
    await player.playsOn(transport);
    return { transport, player, link };
  });
  const leavers = await each(async (transport) =>
    [
      `${name}-${transport}`,
      originOf(await farWayTo(ways[transport], made)),
    ] as [string, string]
  );
  const awaited = (step: string) =>
    eventually(() =>
      Promise.resolve(assert(waiting.has(`${step}=${name}-socket`), step))
    );
  const allow = (step: string) => waiting.get(`${step}=${name}-socket`)!();
  await browser.openTab(
    `${originOf(ways.twice)}/?${new URLSearchParams(leavers)}`,
  );
  for (const [key] of leavers) await isPresent(key, true);
  await awaited("leave");
  allow("leave");
  await awaited("return");
  for (const { link } of cutOff) link.swallow();

  await Promise.all([
    run(
      "a page leaves its rooms when a link is followed, and the Back button brings it back",
      async () => {
        for (const [key] of leavers) await isPresent(key, false);
        allow("return");
        for (const [key] of leavers) {
          await isPresent(key, true);
          // Firefox doesn't keep this page, and loads it again.
          if (name === "Firefox") continue;
          // A page sends this input only if the browser has kept it, and its client has closed the connection.
          await eventually(async () =>
            assert.equal((await contextOf(key)).last, 1)
          );
        }
      },
    ),
    run(
      "the client's error names a proxy that holds the stream back",
      () =>
        eventually(async () =>
          assert.match(JSON.stringify(await held.states()), /proxy/)
        ),
    ),
    ...cutOff.map(({ transport, player, link }) =>
      run(
        `${transport}: both ends notice a dead connection, and the page comes back`,
        async () => {
          await eventually(async () =>
            assert.equal((await player.states()).at(-1)!.status, "reconnecting")
          );
          await isPresent(player.key, false);
          link.target = ways[transport];
          link.reset();
          await player.playsOn(transport);
          await isPresent(player.key, true);
        },
      )
    ),
  ]);
  await run(
    "a page stays connected, and uses batches, if a proxy blocks the socket",
    async () => {
      await blocked.playsOn("batches");
      assert.deepEqual(await blocked.states(), [
        { status: "connecting" },
        { status: "connected" },
      ]);
    },
  );
  // By now, the server has dropped pages whose silence began later.
  for (const { transport, player, before } of throttled) {
    await run(
      `${transport}: a page whose timers are throttled stays`,
      async () => {
        assert.deepEqual((await contextOf(player.key)).lists, [["player"]]);
        assert.deepEqual(await player.states(), before);
      },
    );
  }
}
