/**
 * The inspector reports that a BEAM node has none, and answers calls from BEAM nodes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { connectedPair } from "./beam_pair.ts";

const ignore = needs("ip", "erl", "elixir");

const read_token = "read-token-of-at-least-32-characters";

Deno.test({
  name: "the inspector and a BEAM node",
  ignore,
}, async (t) => {
  await using pair = await connectedPair();
  const { beam, rookery, nodeAtom } = pair;

  await t.step(
    "the inspector lists a BEAM node, and reports that it has no inspector",
    async () => {
      const [about, stream] = await rookery.run(
        async ({ node }, beamNode, token) => {
          await node.reconfigureHttp({ port: 18_080, read_token: token });
          const request = async (path: string) => {
            const response = await node.http!.fetch(
              new Request(`http://127.0.0.1:18080/inspector/${path}`, {
                headers: { authorization: `Bearer ${token}` },
              }),
            );
            return { status: response.status, json: await response.json() };
          };
          return [
            await request("about"),
            await request(`stream?node=${beamNode}`),
          ];
        },
        beam.node,
        read_token,
      ) as readonly Answer[];
      assert.deepEqual(about!.json.nodes, [
        { name: rookery.node, isSelf: true },
        { name: beam.node, isSelf: false },
      ]);
      assert.equal(stream!.status, 503);
      assert.match(
        stream!.json.detail ?? "",
        new RegExp(`${beam.node} has no inspector`),
      );
    },
  );

  await t.step(
    "an Elixir process can inspect Rookery's actors, and an invalid request is refused",
    async () => {
      const seen = await beam.eval(`
    ask = fn json -> GenServer.call({:rookery_inspector, ${nodeAtom}}, json) end
    {:ok, viewer} = ask.(~s({"what":"open"}))
    next = fn next, pieces ->
      case ask.(~s({"what":"next","viewer":#{viewer}})) do
        {:more, piece} -> next.(next, [pieces, piece])
        {:frame, piece} -> IO.iodata_to_binary([pieces, piece])
      end
    end
    frame = next.(next, [])
    {:ok, "null"} = ask.(~s({"what":"close","viewer":#{viewer}}))
    {:gone, _} = ask.(~s({"what":"next","viewer":#{viewer}}))
    {:error, why} = ask.(:state)
    {String.contains?(frame, ~s("name":"processes")), why}`);
      assert.equal(seen, '{true, "The request is invalid"}');
    },
  );
});

interface Answer {
  readonly status: number;
  readonly json: { readonly nodes?: unknown; readonly detail?: string };
}
