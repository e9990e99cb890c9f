import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { Secret } from "rookery";
import { readRecording } from "../../src/inspector/page/timeline/recording_file.ts";
import type { Frame, Step } from "../../src/inspector/watch/frame.ts";
import { readConfiguration } from "../../src/protocol/settings/read_configuration.ts";
import { examplesOf, fileOf, releases } from "./releases.ts";

for (const release of releases) {
  Deno.test(`the settings files of ${release} are valid, and no value is lost`, () => {
    const documented = examplesOf(release).filter(({ language }) =>
      language === "jsonc"
    );
    assert(documented.length > 0);
    for (const { path, code } of documented) {
      const read = readConfiguration(code);
      assert(read.ok, `${path}: ${JSON.stringify(read)}`);
    }

    const text = fileOf(release, "settings.json");
    const read = readConfiguration(text);
    assert(read.ok, JSON.stringify(read));
    const kept = JSON.stringify(
      read.value.configuration,
      function (key, value) {
        return this[key] instanceof Secret ? this[key].reveal() : value;
      },
    );
    assert.partialDeepStrictEqual(JSON.parse(kept), JSON.parse(text));
  });

  Deno.test(`a recording of ${release} opens with its actors, events, peers and charts`, () => {
    const url = new URL(
      `releases/${release}/recording.json.gz`,
      import.meta.url,
    );
    const text = gunzipSync(Deno.readFileSync(url)).toString();
    const saved: { charts: object; frames: (Frame & { log?: Step[] })[] } = JSON
      .parse(text);
    const read = readRecording(text);
    assert(read.ok, read.ok ? "" : read.reason);
    const frames = [...read.recording.export()];

    assert.deepEqual(read.about.charts, saved.charts);
    assert.deepEqual(frames[0]!.all, saved.frames[0]!.all);
    const steps = frames.flatMap(({ steps = [] }) => steps);
    assert.deepEqual(
      steps.map(({ number }) => number).sort(),
      saved.frames.flatMap(({ log = [], steps = log }) => steps).map((
        { number },
      ) => number).sort(),
    );
    assert.equal(steps.filter(({ type }) => type === "press").length, 3);
    const { topologies, overlays } = frames.find(({ facts }) => facts)!.facts!;
    const [peer, member] = [topologies[0]!.peers[0]!, overlays[0]!.members[0]!];
    assert.deepEqual([peer.node, peer.state], ["node@10.0.0.2", "alive"]);
    assert(peer.lastSeenAtMs > 0 && member.lastSeenAtMs > 0);
  });
}
