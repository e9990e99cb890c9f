import assert from "node:assert/strict";
import { A, B, C, fail, joining, multicast, Scene } from "./scene.ts";
import { onAdd, site, Traffic } from "./traffic.ts";
import { spawnSync } from "node:child_process";
import { needs } from "../support/needs.ts";

const service = new URL(
  "../../docs/examples/service/README.md",
  import.meta.url,
);

Deno.test(
  "promtool fires the guide's rules, with the job for Kubernetes, for a node that is cut off, and not before",
  { ignore: needs("promtool") },
  async () => {
    const s = new Scene(),
      { meter } = await s.start(A, {
        ...joining(`web@${B}`, `web@${C}`),
        ...multicast(A),
      });
    await s.start(B, multicast(B));
    await s.start(C);
    await s.pass(30);
    const before = meter.text();
    s.sim.network.partition([[A], [B, C]]);
    await s.pass(340);
    const [, job] = /job_name: (\S+)/.exec(await Deno.readTextFile(service))!;
    const labels = `job="${job}",instance="a"`;
    const tests = [before, meter.text()].map((text, isBad) => ({
      interval: "1m",
      input_series: [
        ...Array.from(
          text.matchAll(/^(rookery_\w+)\{(.*)\} (\d+)$/gm),
          ([, name, own, value]) => ({
            series: `${name}{${labels},${own}}`,
            values: `${value}x10`,
          }),
        ),
        { series: `up{job="${job}",instance="b"}`, values: `${1 - isBad}x10` },
      ],
      promql_expr_test: [{
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: "10m",
        exp_samples:
          (isBad ? ["Problem", "NodeDown", "Partition", "MembersMissing"] : [])
            .map((name) => ({
              labels: `{alertname="Rookery${name}"}`,
              value: 1,
            })),
      }],
      alert_rule_test: [{
        alertname: "RookeryProblem",
        eval_time: "1m",
        exp_alerts: isBad
          ? [{
            exp_labels: {
              job,
              instance: "a",
              kind: "alone",
              severity: "critical",
            },
            exp_annotations: {
              summary: "alone: run rookery problems on a",
              runbook_url:
                "https://example.com/rookery/docs/reference/problems.md#alone",
            },
          }]
          : [],
      }],
    }));
    await checkRules(tests);
  },
);

for (const isBroken of [true, false]) {
  Deno.test(
    `promtool fires ${
      isBroken ? "both" : "neither"
    } of the application's rules if view and stored events ${
      isBroken ? "throw" : "work"
    }`,
    { ignore: needs("promtool") },
    async () => {
      const s = new Traffic();
      await site(() => ({ view: () => isBroken ? fail("bug") : {} }))(s);
      const { node } = s.members[0]!, series: Record<string, string[]> = {};
      node.host("meter", onAdd(() => isBroken && s.round === 2 && fail("bug")));
      for (; s.round < 10; s.round++) {
        await s.sim.settle(node.actor("meter", "1").enqueue({ type: "add" }));
        await s.sim.advanceAsync(60_000);
        const samples = node.meter.text().matchAll(/^(rookery_.*) (\d+)$/gm);
        for (const [, name, value] of samples) {
          (series[name!] ??= []).push(value!);
        }
      }
      const firing = [
        '{alertname="RookeryOperationFailing",type="board",operation="serve view"}',
        '{alertname="RookeryEventsRefused",type="meter"}',
      ];
      await checkRules([{
        interval: "1m",
        input_series: Object.entries(series).map(([series, values]) => ({
          series,
          values: values.join(" "),
        })),
        promql_expr_test: [{
          expr:
            'count by (alertname, type, operation) (ALERTS{alertstate="firing"})',
          eval_time: "9m",
          exp_samples: isBroken
            ? firing.map((labels) => ({ labels, value: 1 }))
            : [],
        }],
      }]);
    },
  );
}

/** Runs tests in promtool's format against all rules of the guide. */
async function checkRules(tests: readonly object[]): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const cwd = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(cwd, { recursive: true }));
  const rules = await Deno.readTextFile(
    new URL("../../docs/examples/service/alerts.yaml", import.meta.url),
  );
  // The tests of durable metrics check the last group.
  await Deno.writeTextFile(
    `${cwd}/rules.yml`,
    rules.split("  - name: rookery-durable")[0]!,
  );
  await Deno.writeTextFile(
    `${cwd}/test.yml`,
    JSON.stringify({ rule_files: ["rules.yml"], tests }),
  );
  const { status, stdout, stderr } = spawnSync("promtool", [
    "test",
    "rules",
    "test.yml",
  ], { cwd, encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
}
