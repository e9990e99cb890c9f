/** Releases with streams skip the frames, flags and notices that came after them. */
import assert from "node:assert/strict";
import type { Frame } from "../../src/wire/gossiperl/frames.ts";
import { writeTrailer } from "../../src/wire/gossiperl/trailer.ts";
import { ThriftWriter } from "../../src/wire/thrift/writer.ts";
import {
  clientSettings,
  type Code,
} from "../overlays/listeners_trial/forms.ts";
import { ipOf, Lan, listen } from "../overlays/listeners_trial/lan.ts";
import { gathered, values } from "../overlays/worlds.ts";
import { ack } from "../protocol/overlay/streams/frames.ts";
import { needsRelease } from "./checkout.ts";
import { withRelease } from "./released_code.ts";

for (
  const [version, commit] of [["0.6", "0723c01b"], ["0.7", "ae44b8c5"]] as const
) {
  Deno.test(`release ${version} skips what 0.8 adds to streams`, {
    ignore: needsRelease(commit),
  }, () =>
    withRelease(commit, async (release, url) => {
      await skipsFrames(url);
      await meetsLateAndFlushes(release);
    }));
}

async function skipsFrames(url: string) {
  const { readTrailer } = await import(`${url}/src/wire/gossiperl/trailer.ts`);
  function read(...frames: Frame[]): unknown[] {
    const writer = new ThriftWriter();
    writeTrailer(writer, {
      session: 1,
      clientPort: 2,
      revision: 3,
      wantsLists: false,
      frames,
    });
    return readTrailer(writer.finish(), 0).frames;
  }
  const frames = read(
    { kind: "flush", to: 1, number: 2, after: "a" },
    { kind: "silent", to: 1, number: 2, names: ["b"], hasMore: true },
    { kind: "query", known: [1], isLate: true },
    ack(1, 2, { hasSilent: true }),
  );
  assert.deepEqual(frames, [{ kind: "query", known: [1] }, read(ack(1, 2))[0]]);
}

async function meetsLateAndFlushes(release: Code) {
  const lan = new Lan(1), { sim, wait } = lan, warnings: string[] = [];
  lan.form = "group";
  const world = (host: number) => ({
    ...sim.host(ipOf(host)),
    warn: (line: string) => void warnings.push(line),
  });
  const settings = { topologies: {}, overlays: { bus: lan.settingsOf(1) } };
  const old = await sim.settle(release.startNode(settings, world(1)));
  const atOld = gathered(
    old.overlays.subscribe("bus", ["door", "rookery.published"]),
  );
  const atToday = listen(await lan.node(2), "door");
  lan.unplug(3);
  const sensor = await lan.node(3);
  await wait(3_000);
  sensor.bus.publish({ type: "door", n: 1 });
  sim.network.heal();
  await wait(5_000);
  sensor.bus.publish({ type: "door", n: 2 });
  await wait(1_000);
  assert.deepEqual([values(atOld), atToday], [['{"n":2}'], ["gap", 2]]);

  // An older client doesn't ask for silent members, and an older node isn't asked.
  const oldClient = await sim.settle(
    release.connectOverlay({
      ...clientSettings("group"),
      member_name: "old",
      secret: "s",
    }, world(3)),
  );
  const buses = [
    release.defineOverlay("bus").via(oldClient),
    (await lan.client(1)).bus,
  ];
  lan.unplug(2);
  for (const bus of buses) {
    bus.publish({ type: "door", n: 3 });
    assert.deepEqual(await sim.settle(bus.flush()), []);
  }
  assert.deepEqual([atOld.length, warnings], [3, []]);
}
