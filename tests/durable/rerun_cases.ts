/**
 * Work with steps that runs again, after a crash, a failure or a deployment. `reruns_test.ts` runs these cases in memory
 * and on the databases.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { fromSteps, refTo, type WorkPolicy } from "rookery/durable";
import { createMachine } from "xstate";
import type { Cluster } from "../postpone/cluster.ts";

export const cases: Record<string, (stage: Stage) => Promise<void>> = {};

const patient = { timeoutMs: 110_000 };

/** Runs one function on one node at a time: as a workflow, as the work `job` of a handler, or in a machine with `onError`. */
export class Stage {
  /** The steps whose work has begun, once for each attempt. */
  readonly ran: string[] = [];
  /** False until the test has replaced the first node. */
  isLater = false;
  node: any;
  readonly cluster: Cluster;
  #host = (_node: any): void => {};
  #isHandler = false;

  /** PostgreSQL applies rates by its own clock, beside which the simulated one races. */
  readonly #hasRealTime: boolean;

  constructor(cluster: Cluster, hasRealTime = false) {
    this.cluster = cluster;
    this.#hasRealTime = hasRealTime;
  }

  /** A policy with a lock, and with one start in each period. */
  get paced() {
    const rate = { count: 1, perMs: this.#hasRealTime ? 50 : 1_000 };
    return { rate, concurrency: 1, requeue: true };
  }

  get storeMs(): number {
    return this.#hasRealTime ? Date.now() : this.cluster.sim.clock.nowMs();
  }

  async start(
    as: "workflow" | "handler" | "invoke",
    job: (given: any) => unknown,
    policy: WorkPolicy = {},
  ) {
    this.#isHandler = as === "handler";
    const steps = fromSteps(async (given) => await job(given));
    const logic = as === "workflow"
      ? steps
      : as === "handler"
      ? fromHandlers({ context: {}, work: { job } })
      : createMachine(
        {
          initial: "busy",
          states: {
            busy: { invoke: { src: "job", onDone: "done", onError: "failed" } },
            done: { type: "final" },
            failed: {},
          },
          output: "done",
        },
        { actors: { job: steps } },
      );
    this.#host = (node) => node.host("job", logic, { work: { job: policy } });
    await this.#open();
    if (this.#isHandler) void this.#result();
    else await this.cluster.settle(this.actor.create());
    await this.cluster.advance(500);
  }

  get actor() {
    return this.node.actor("job", "1");
  }

  get warnings(): string {
    return this.cluster.events
      .flatMap((it) => it.type === "store_warning" ? it.message : [])
      .join("\n");
  }

  /** Kills or stops the node, and starts another one. */
  async replace(how: "kill" | "stop") {
    if (how === "kill") this.cluster.kill(this.node);
    else await this.cluster.stop(this.node);
    this.isLater = true;
    await this.#open();
  }

  /** Resolves to the result, or to the code and the message of its error. */
  outcome(): Promise<string> {
    return this.cluster.settle(this.#result());
  }

  async retry(options?: object): Promise<string> {
    await this.cluster.settle(this.actor.retry(options));
    return await this.outcome();
  }

  /** The work of a step, which takes so long and fails in its first attempts. */
  work(name: string, { ms = 0, fails = 0 } = {}) {
    return async () => {
      this.ran.push(name);
      const { length } = this.ran.filter((it) => it === name);
      if (ms > 0) await this.cluster.sleep(ms);
      if (length <= fails) throw new Error(`${name} has failed`);
      return name;
    };
  }

  /** The work of a step that ends only on a later node. */
  hang(name: string) {
    return () => (this.ran.push(name), this.isLater || new Promise(() => {}));
  }

  #result(): Promise<string> {
    return (this.#isHandler
      ? this.actor.ask({ type: "job" }, { id: "1", ...patient })
      : this.actor.result(patient))
      .catch((error: any) => `${error.code}: ${error.message}`);
  }

  async #open() {
    const durable = { lease_ms: 2_000 } as any;
    this.node = await this.cluster.start({ topologies: {}, durable });
    this.#host(this.node);
  }
}

const returnsEarly = /^parked: .*returns without calling "charge"/;
const refusesEarly = /^parked: .*refuses without calling "charge"/;

for (const as of ["workflow", "handler", "invoke"] as const) {
  cases[
    `a ${as} that returns after a crash in its charge is parked, until retry() accepts that`
  ] = async (it) => {
    await it.start(
      as,
      ({ step }) => it.isLater ? "done" : step("charge", it.hang("charge")),
    );
    await it.replace("kill");
    assert.match(await it.outcome(), returnsEarly);
    assert.equal(await it.retry(), "done");
    assert.equal(it.ran.join(), "charge");
  };
}

for (const as of ["workflow", "handler"] as const) {
  cases[
    `a ${as} that returns after a charge and a failure is parked, and can still finish`
  ] = async (it) => {
    let isOpen = true;
    await it.start(as, async ({ step }) => {
      if (!isOpen) return "too late";
      await step("charge", it.work("charge"));
      return await step("mail", it.work("mail", { fails: 1 }));
    });
    isOpen = false;
    assert.match(await it.outcome(), returnsEarly);
    isOpen = true;
    assert.equal(await it.retry(), "mail");
    assert.equal(it.ran.join(), "charge,mail,mail");
  };

  cases[
    `a ${as} whose only step fails ends, with a warning, once a deployment has removed that`
  ] = async (it) => {
    await it.start(
      as,
      ({ step }) =>
        it.isLater ? "done" : step("fax", it.work("fax", { fails: 9 })),
    );
    await it.replace("stop");
    assert.equal(await it.outcome(), "done");
    assert.match(it.warnings, /returns without calling "fax"/);
  };

  cases[`a retry accepts no early end of a ${as} that has gone on since`] =
    async (it) => {
      let runs = 0;
      await it.start(
        as,
        ({ step }) =>
          ++runs % 2 === 0
            ? "too late"
            : step("charge", () => new Promise(() => {})),
      );
      await it.replace("kill");
      assert.match(await it.outcome(), returnsEarly);
      await it.cluster.settle(it.actor.retry());
      await it.cluster.advance(500);
      await it.replace("kill");
      assert.match(await it.outcome(), returnsEarly);
    };
}

cases[
  "a workflow that returns after a crash in the fallback for a failed step is parked"
] = async (it) => {
  await it.start("workflow", ({ step }) =>
    it.isLater
      ? "too late"
      : step("voucher", it.work("voucher", { fails: 1 })).catch(() =>
        step("charge", it.hang("charge"))
      ));
  await it.replace("kill");
  assert.match(await it.outcome(), /^parked: .* calling "voucher", "charge"/);
};

cases[
  "a retry after an outage doesn't accept a refusal, but the next one does"
] = async (it) => {
  await it.start("handler", async ({ step, refuse }) => {
    if (it.isLater) return refuse("closed");
    await step("charge", it.work("charge"));
    await step("mail", it.work("mail", { fails: 9 }), { attempts: 1 });
  });
  assert.match(await it.outcome(), /^parked: .*mail has failed/);
  it.isLater = true;
  assert.match(await it.retry(), refusesEarly);
  assert.match(await it.retry(), /^refused: .*closed/);
};

cases[
  "a handler that refuses after a crash at the start of its second step is parked"
] = async (it) => {
  await it.start("handler", async ({ step, refuse }) => {
    await step("price", it.work("price"));
    return it.isLater ? refuse("closed") : step("charge", it.hang("charge"));
  });
  await it.replace("kill");
  assert.match(await it.outcome(), refusesEarly);
};

cases[
  "a handler that refuses before a charge that has followed the failure of another branch is parked"
] = async (it) => {
  let runs = 0;
  await it.start("handler", async ({ step, refuse }) => {
    const isOpen = ++runs === 1;
    await Promise.all([
      step("note", it.work("note", { fails: 1 })).catch((error: unknown) =>
        it.cluster.sleep(150).then(() => Promise.reject(error))
      ),
      step("price", it.work("price", { ms: 100 })).then(() =>
        isOpen && step("charge", it.work("charge", { ms: 100 }))
      ),
    ]);
    return refuse("closed");
  });
  assert.match(await it.outcome(), refusesEarly);
};

for (const optional of [false, true]) {
  cases[
    `a handler that refuses is parked, although an earlier rerun has begun ${
      optional ? "an optional" : "a"
    } step in place of the charge`
  ] = async (it) => {
    await it.start("handler", async ({ step, refuse }) => {
      await step("price", it.work("price"));
      if (!it.isLater) return step("charge", it.hang("charge"));
      await step("sorry", it.work("sorry", { fails: 1 }), { optional });
      return refuse("closed");
    });
    await it.replace("kill");
    assert.match(await it.outcome(), refusesEarly);
    assert.match(await it.retry(), /^refused: .*closed/);
    assert.equal(it.ran.join(), "price,charge,sorry,sorry");
  };
}

cases[
  "a workflow that throws after a crash in its charge is parked, until retry() accepts that"
] = async (it) => {
  await it.start("workflow", async ({ step }) => {
    if (it.isLater) throw new Error("Too late");
    await step("charge", it.hang("charge"));
  }, { attempts: 2 });
  await it.replace("kill");
  assert.match(
    await it.outcome(),
    /^parked: .*throws without calling "charge".*Too late/,
  );
  assert.equal(await it.retry(), "undefined: Too late");
};

cases["a workflow that omits a slow step after a crash is reported"] = async (
  it,
) => {
  await it.start("workflow", async ({ step }) => {
    await step("price", it.work("price"));
    return it.isLater ? "too late" : step("charge", it.hang("charge"));
  });
  await it.cluster.advance(2_000);
  await it.replace("kill");
  assert.equal(await it.outcome(), "too late");
  assert.match(it.warnings, /returns without calling "charge"/);
};

cases["the node reports a creation that a refusal drops after the last step"] =
  async (it) => {
    await it.start("handler", async ({ step, enqueue, refuse }) => {
      await step("charge", it.work("charge"));
      enqueue.create(refTo("job", "refund"));
      return refuse("closed");
    });
    assert.match(await it.outcome(), /^refused: /);
    assert.match(it.warnings, /drops its enqueue.create/);
  };

cases["a workflow whose result only looks like a refusal isn't parked"] =
  async (it) => {
    const refusal = { code: "refused", isRefusal: true };
    await it.start("workflow", async ({ step }) => {
      await step("price", it.work("price"));
      if (!it.isLater) await step("fax", it.hang("fax"));
      return { error: Object.assign(new Error("no"), refusal) };
    });
    await it.cluster.advance(2_000);
    await it.replace("kill");
    assert.deepEqual(Object.keys(await it.outcome()), ["error"]);
  };

/** Each has the steps before and after a deployment, and those that run. The last one before it is interrupted. */
const deployments = {
  "adds a step": ["charge mail", "audit charge mail", "charge,mail,audit,mail"],
  "removes the first steps": ["a b ship", "ship", "a,b,ship,ship"],
  "removes the last step": ["charge mail", "charge", "charge,mail"],
  "renames the last step": ["charge fax", "charge mail", "charge,fax,mail"],
  "renames the only step": ["fax", "mail", "fax,mail"],
} as const;

for (const [what, [before, after, ran]] of Object.entries(deployments)) {
  for (const as of ["workflow", "handler"] as const) {
    cases[`a ${as} finishes after a deployment that ${what}`] = async (it) => {
      await it.start(as, async ({ step }) => {
        for (const name of (it.isLater ? after : before).split(" ")) {
          await step(
            name,
            before.endsWith(name) ? it.hang(name) : it.work(name),
          );
        }
        return "done";
      });
      await it.replace("kill");
      assert.equal(await it.outcome(), "done");
      assert.equal(it.ran.join(), ran);
      assert(
        it.warnings.split("\n").filter((it) => /call/.test(it)).length < 2,
      );
    };
  }
}

cases[
  "a workflow finishes after a deployment that removes its failing last step"
] = async (it) => {
  await it.start("workflow", async ({ step }) => {
    await step("charge", it.work("charge"));
    if (it.isLater) return "done";
    await step("fax", it.work("fax", { fails: 9 }), { attempts: 100 });
  });
  await it.replace("stop");
  assert.equal(await it.outcome(), "done");
};

cases["a batch that asks its database what is left finishes after a restart"] =
  async (it) => {
    const pending = new Set(["ann", "bob", "cy"]);
    await it.start("workflow", async ({ step }) => {
      for (const user of [...pending]) {
        await step(user, user === "bob" ? it.hang(user) : it.work(user));
        pending.delete(user);
      }
      return "done";
    });
    await it.replace("kill");
    assert.equal(await it.outcome(), "done");
    assert.equal(it.ran.join(), "ann,bob,bob,cy");
  };

cases["a replay waits for a branch that sleeps before its step"] = async (
  it,
) => {
  await it.start("workflow", async ({ step }) => {
    await Promise.all([
      it.cluster.sleep(4_000).then(() => step("remind", it.work("remind"))),
      step("mail", it.hang("mail")).then(() => step("close", it.work("close"))),
    ]);
    return "done";
  });
  await it.cluster.advance(4_000);
  await it.replace("kill");
  assert.equal(await it.outcome(), "done");
  assert.equal(it.ran.join(), "mail,remind,mail,close");
};

cases[
  "a later run needn't call an optional step, and one in the last line starts"
] = async (it) => {
  await it.start("workflow", async ({ step }) => {
    if (!it.isLater) {
      await step("notice", it.hang("notice"), { optional: true });
    }
    step("log", it.work("log"), { optional: true });
    return "done";
  });
  await it.replace("kill");
  assert.equal(await it.outcome(), "done");
  assert.deepEqual(
    [it.ran.join(), it.warnings.match(/call/)],
    ["notice,log", null],
  );
};

for (const as of ["workflow", "invoke"] as const) {
  cases[
    `a replay of a ${as} that fails before its first step keeps the attempts of its work`
  ] = async (it) => {
    let runs = 0;
    await it.start(as, async ({ step }) => {
      if (++runs === 2) throw new Error("ECONNREFUSED");
      await step("pack", it.work("pack"));
      await step("ship", it.hang("ship"));
      return "done";
    }, { attempts: 3 });
    await it.replace("kill");
    assert.deepEqual([await it.outcome(), runs], ["done", 3]);
  };
}

for (const optional of [false, true]) {
  cases[
    `a retry doesn't book a trip after ${
      optional ? "an optional" : "its"
    } refund, unless it names the step`
  ] = async (it) => {
    await it.start("workflow", async ({ step }) => {
      const both = [
        step("pay", it.work("pay", { ms: 100 }), { optional }),
        step("book", it.work("book", { fails: 1 }), { optional }),
      ];
      try {
        return (await Promise.all(both)).join();
      } catch (error) {
        await Promise.allSettled(both);
        await step("refund", it.work("refund"), { optional });
        throw error;
      }
    });
    const stays =
      /^parked: .*"book" .* stays failed, since "refund" .*book has failed/;
    assert.match(await it.outcome(), stays);
    await it.replace("stop");
    assert.match(await it.retry(), stays);
    assert.equal(it.ran.join(), "pay,book,refund");
    assert.equal(await it.retry({ step: "book" }), "pay,book");
    assert.doesNotMatch(it.warnings, /repeats|without calling/);
  };
}

cases[
  "a failure that applies again parks a function that its copy leads astray"
] = async (it) => {
  class Declined extends Error {}
  await it.start("workflow", async ({ step }) => {
    const pay = step("pay", it.work("pay", { ms: 100 }));
    try {
      await step("book", () => Promise.reject(new Declined()));
    } catch (error) {
      await pay;
      if (!(error instanceof Declined)) return step("bus", it.work("bus"));
      await step("refund", it.work("refund"));
      throw error;
    }
  });
  assert.match(await it.outcome(), /^parked: .* stays failed/);
  assert.match(
    await it.retry(),
    /^parked: .* called "refund", and now calls "bus"/,
  );
  assert.equal(it.ran.join(), "pay,refund");
};

for (const goesOn of [false, true]) {
  cases[
    `after a refund, the loser of a race doesn't win the retry and ${
      goesOn ? "go on" : "return"
    }`
  ] = async (it) => {
    await it.start("workflow", async ({ step }) => {
      const winner = await Promise.race([
        step("train", it.work("train", { fails: 1 }), { optional: true }),
        step("bus", it.work("bus", { ms: 100 }), { optional: true }),
      ]).catch(async (error) => {
        await step("refund", it.work("refund"));
        throw error;
      });
      return goesOn ? step("ticket", it.work("ticket")) : winner;
    });
    assert.match(await it.outcome(), /^parked: .*"train" .* stays failed/);
    assert.equal(it.ran.join(), "train,bus,refund");
  };
}

for (const settles of [false, true]) {
  cases[
    `a retry repeats a failed branch ${
      settles ? "after" : "while"
    } another one goes on`
  ] = async (it) => {
    await it.start("workflow", async ({ step }) => {
      const both = [
        step("pick", it.work("pick", { ms: 100 })).then(() =>
          step("pack", it.work("pack"))
        ),
        step("bill", it.work("bill", { fails: 1 })),
      ];
      if (settles) await Promise.allSettled(both);
      return (await Promise.all(both)).join();
    });
    assert.equal(await it.outcome(), "pack,bill");
    assert.deepEqual([it.ran.length, it.warnings], [4, ""]);
  };
}

cases[
  "a deployment may rename a step beside one that has failed several times"
] = async (it) => {
  await it.start("workflow", async ({ step }) => {
    const both = [
      step("bill", () => assert(it.isLater)),
      step("pick", it.work("pick", { ms: 100 })).then(() =>
        step(it.isLater ? "wrap" : "pack", () => "done")
      ),
    ];
    await Promise.allSettled(both);
    return (await Promise.all(both))[1];
  });
  await it.cluster.advance(2_000);
  await it.replace("stop");
  assert.equal(await it.outcome(), "done");
};

for (const attempts of [undefined, 2]) {
  cases[
    `a batch in chunks that rethrows ${
      attempts ? "heals if its steps have attempts" : "is parked by one failure"
    }`
  ] = async (it) => {
    await it.start("workflow", async ({ step }) => {
      const all = [];
      for (const chunk of ["ab", "cd"]) {
        const steps = [...chunk].map((name) =>
          step(name, it.work(name, name === "a" ? { fails: 1 } : { ms: 10 }), {
            attempts,
          })
        );
        await Promise.allSettled(steps);
        all.push(...steps);
      }
      return (await Promise.all(all)).join("");
    });
    assert.match(await it.outcome(), attempts ? /^abcd$/ : /^parked/);
  };
}

const retried = { attempts: 5, pauseMs: 10, optional: true };

for (const as of ["workflow", "handler"] as const) {
  cases[
    `the retries of a ${as} wait for the rate, but not for a step that awaits them`
  ] = async (it) => {
    const times: number[] = [];
    await it.start(as, ({ step }) => {
      const payment = step("pay", () => {
        times.push(it.storeMs);
        return it.work("pay", { fails: 2 })();
      }, retried);
      return step("receipt", () => payment);
    }, it.paced);
    assert.equal(await it.outcome(), "pay");
    const gaps = times.slice(1).map((atMs, at) => atMs - times[at]!);
    assert.deepEqual(gaps.map((ms) => ms >= it.paced.rate.perMs), [true, true]);
  };
}

cases["under a rate, a retry wins the race against its time limit"] = async (
  it,
) => {
  await it.start("workflow", ({ step }) =>
    Promise.race([
      step("pay", it.work("pay", { fails: 1 }), retried),
      step("limit", it.work("limit", { ms: 30_000 }), { optional: true }),
    ]), it.paced);
  assert.deepEqual(
    [await it.outcome(), it.ran.join()],
    ["pay", "pay,limit,pay"],
  );
};

cases["a retry that waits for the rate continues after a crash"] = async (
  it,
) => {
  await it.start("workflow", async ({ step }) => {
    const [paid] = await Promise.all([
      step("pay", it.work("pay", { fails: 1 }), retried),
      step("invoice", it.hang("invoice")),
    ]);
    return paid;
  }, it.paced);
  await it.replace("kill");
  assert.equal(await it.outcome(), "pay");
};

cases[
  "a hot reload that removes the rate starts the retries that wait for it"
] = async (it) => {
  const job = fromSteps(async ({ step }) => {
    const payment = step("pay", it.work("pay", { fails: 2 }), retried);
    return await step("receipt", () => payment);
  });
  it.node = await it.cluster.start({ topologies: {} });
  it.node.host("job", job, {
    work: { job: { ...it.paced, rate: { count: 1, perMs: 3_600_000 } } },
  });
  await it.cluster.settle(it.actor.create());
  await it.cluster.advance(5_000);
  assert.equal(it.ran.join(), "pay");
  it.node.host("job", job, { replace: true });
  assert.equal(await it.outcome(), "pay");
};

cases["with requeue false, retries keep the lock and ignore the rate"] = async (
  it,
) => {
  await it.start(
    "workflow",
    ({ step }) => step("pay", it.work("pay", { fails: 2 }), retried),
    { ...it.paced, requeue: false },
  );
  assert.equal(it.ran.join(), "pay,pay,pay");
};
