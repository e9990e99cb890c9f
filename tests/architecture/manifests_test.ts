/**
 * The manifests for Kubernetes must leave keys without a store a pod to move to, and the time for that.
 *
 * @module
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const manifests = readFileSync(
  new URL("../../docs/examples/service/kubernetes.yaml", import.meta.url),
  "utf8",
);

/** The values of a manifest by their paths, such as `spec.replicas`. Items of lists are left out. */
function manifestOf(kind: string): Record<string, string> {
  const text = manifests.split("---\n")
    .find((each) => each.includes(`kind: ${kind}\n`));
  assert(text, `the manifests have no ${kind}`);
  const values: Record<string, string> = {}, path: string[] = [];
  for (
    const [, indent, key, value] of text.matchAll(/^( *)([\w]+):([^#\n]*)/gm)
  ) {
    path.length = indent!.length / 2;
    path.push(key!);
    values[path.join(".")] = value!.trim();
  }
  return values;
}

Deno.test("a rollout stops an old pod only when a new one is ready, and gives its keys a minute", () => {
  const deployment = manifestOf("Deployment");
  assert.partialDeepStrictEqual(deployment, {
    "spec.strategy.rollingUpdate.maxSurge": "1",
    "spec.strategy.rollingUpdate.maxUnavailable": "0",
    "spec.template.spec.terminationGracePeriodSeconds": "80",
  });
  assert(Number(deployment["spec.replicas"]) > 1);
});

Deno.test("only one pod of the deployment may be evicted at a time", () => {
  const app = manifestOf("Deployment")["spec.template.metadata.labels.app"];
  assert(app);
  assert.partialDeepStrictEqual(manifestOf("PodDisruptionBudget"), {
    apiVersion: "policy/v1",
    "spec.maxUnavailable": "1",
    "spec.selector.matchLabels.app": app,
  });
});

Deno.test("DNS lists a pod before it is ready, since it is ready only once it has found its cluster", () => {
  assert.equal(manifestOf("Service")["spec.publishNotReadyAddresses"], "true");
});

Deno.test("a pod serves on while proxies drop it, may start slowly, and meets the level `restricted`", () => {
  const pod = Object.entries(manifestOf("Deployment"));
  const wanted = {
    "preStop.sleep": "{ seconds: 10 }",
    "startupProbe.failureThreshold": "90",
    "securityContext.runAsNonRoot": "true",
    "securityContext.seccompProfile": "{ type: RuntimeDefault }",
    "securityContext.allowPrivilegeEscalation": "false",
    "securityContext.capabilities": "{ drop: [ALL] }",
  };
  for (const [end, value] of Object.entries(wanted)) {
    assert.equal(pod.find(([path]) => path.endsWith(end))?.[1], value, end);
  }
});
