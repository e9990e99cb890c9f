import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { needs } from "../../support/needs.ts";
import { add, SavingNodes } from "./nodes.ts";

/** The metrics of a node with an unsaved change, with its store and after a minute without it. */
async function scrapes(): Promise<string[]> {
  await using all = new SavingNodes();
  const node = await all.saving();
  for (const ms of [10, 500]) await all.ask(node, "1", add), await all.pass(ms);
  const healthy = node.meter.text();
  all.cut.add(node);
  await all.pass(50_000);
  all.cut.clear();
  return [healthy, node.meter.text()];
}

Deno.test("the alert rule fires only if changes stay unsaved", {
  ignore: needs("promtool"),
}, async () => {
  const rules = await Deno.readTextFile(
    new URL(
      "../../../docs/examples/service/saved_alerts.yaml",
      import.meta.url,
    ),
  );
  const tests = (await scrapes()).map((text, isBad) => ({
    input_series: Array.from(
      text.matchAll(/^(rookery_keyed_.*) (\S+)$/gm),
      ([, series, value]) => ({ series, values: `${value}+0x5` }),
    ),
    promql_expr_test: [{
      expr: 'count(ALERTS{alertstate="firing"})',
      eval_time: "3m",
      exp_samples: isBad ? [{ labels: "{}", value: 1 }] : [],
    }],
  }));
  const cwd = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${cwd}/rules.yml`, rules);
    await Deno.writeTextFile(
      `${cwd}/test.yml`,
      JSON.stringify({ rule_files: ["rules.yml"], tests }),
    );
    const { status, stdout, stderr } = spawnSync(
      "promtool",
      ["test", "rules", "test.yml"],
      { cwd, encoding: "utf8" },
    );
    assert.equal(status, 0, stdout + stderr);
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
});
