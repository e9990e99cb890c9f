import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { type Actors, serveDesk } from "../serve/desk.ts";
import { launchChromium, noBrowser } from "../support/browser/browser.ts";
import { eventually } from "../support/eventually.ts";
import { someOf } from "../support/sim_scenario.ts";

const html = `<!doctype html><p></p>
<script type="module">
  import { connect } from "/client.js";
  document.cookie = "user=ann";
  const ticket = connect("/api").actor("ticket", "1");
  const show = (entries) => document.querySelector("p").textContent = entries.length;
  window.follow = () => void (window.following = ticket.log("messages").subscribe(show));
  follow();
</script>`;

Deno.test(
  "a log in Chromium shows its note only to the present user and role",
  { ignore: noBrowser },
  async (test) => {
    const { stdout: script } = await new Deno.Command(Deno.execPath(), {
      args: [
        ...["bundle", "--quiet", "--platform=browser"],
        fileURLToPath(new URL("../../src/client/mod.ts", import.meta.url)),
      ],
      stderr: "inherit",
    }).output();
    await using browser = await launchChromium();
    for (const hasSocket of someOf("log roles", [false, true])) {
      await test.step(hasSocket ? "on a socket" : "over HTTP", async () => {
        await using made = new AsyncDisposableStack();
        const durable = { store: new MemoryStore() };
        const node = made.use(
          await startNode<Actors>({ topologies: {}, durable }),
        );
        const { api, write, setStaff } = serveDesk(node, {
          identify: (request: Request) =>
            request.headers.get("cookie")?.replace("user=", ""),
          ...hasSocket && { upgrade: Deno.upgradeWebSocket },
        });
        await write("note");
        await write("message", 30);
        const server = made.use(
          Deno.serve(
            { hostname: "127.0.0.1", port: 0, onListen() {} },
            (request) => {
              if (request.url.includes("/api/")) return api(request);
              const isScript = request.url.endsWith(".js");
              return new Response(isScript ? script : html, {
                headers: {
                  "content-type": isScript ? "text/javascript" : "text/html",
                },
              });
            },
          ),
        );
        made.defer(() => api.close());
        const page = made.use(await browser.newPage());
        const shows = (count: number): Promise<void> =>
          eventually(async () =>
            assert.equal(await page.textContent("p"), `${count}`)
          );
        /** The client has no connection meanwhile, as behind the Back button. */
        const whileAway = async (
          change: () => Promise<unknown>,
        ): Promise<void> => {
          await page.evaluate(`dispatchEvent(new Event("pagehide"))`);
          await change();
          await page.evaluate(`dispatchEvent(new Event("pageshow"))`);
        };
        await page.goto(`http://127.0.0.1:${server.addr.port}`);
        await shows(31);

        await page.evaluate("following.unsubscribe()");
        await setStaff(false);
        await page.evaluate("follow()");
        await shows(30);
        await setStaff(true);
        await shows(31);

        await whileAway(() => setStaff(false));
        await shows(30);
        await whileAway(() => setStaff(true));
        await shows(31);
        await whileAway(() => page.evaluate(`document.cookie = "user=bob"`));
        await shows(30);
      });
    }
  },
);
