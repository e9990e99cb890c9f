import assert from "node:assert/strict";
import { bundled } from "../support/bundled.ts";
import { freePort } from "../support/free_port.ts";
import { textLines } from "../cli/text_lines.ts";
import { sampleOf } from "../support/sim_scenario.ts";

const main = bundled("main.ts");

/** Settings of a node that needs only loopback, with a key that must not be printed. */
function file(more: object = {}, { retry = 5, port = 16_667 } = {}): string {
  return JSON.stringify(
    {
      name: "a@host",
      topologies: {},
      overlays: {
        office: {
          ip: "127.0.0.1",
          port,
          symmetric_key: "correct horse",
          redelivery_retry_every: retry,
        },
      },
      ...more,
    },
    null,
    2,
  );
}

/** Calls `use` with the path of a temporary file. */
async function withFile(
  text: string,
  use: (path: string) => Promise<void>,
): Promise<void> {
  const path = await Deno.makeTempFile({ suffix: ".jsonc" });
  try {
    await Deno.writeTextFile(path, text);
    await use(path);
  } finally {
    await Deno.remove(path);
  }
}

function spawn(permissions: readonly string[], args: readonly string[]) {
  return new Deno.Command(Deno.execPath(), {
    args: ["run", "--no-prompt", ...permissions, main, ...args],
    env: { NO_COLOR: "1" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}

async function ran(permissions: readonly string[], args: readonly string[]) {
  const { code, stdout, stderr } = await spawn(permissions, args).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes).trim();
  return { code, out: text(stdout), err: text(stderr) };
}

Deno.test("check reports problems with line and column", async () => {
  await withFile(`// ours\n${file()}`, async (path) => {
    const read = [`--allow-read=${path}`];
    const right = await ran(read, ["check", path]);
    assert.equal(right.code, 0, right.err);
    assert.equal(
      right.out,
      `${path} is valid. Topologies: none. Overlays: office.`,
    );
    await Deno.writeTextFile(
      path,
      '{\n  "nmae": 1,\n  "name": "not correct"\n}',
    );
    const wrong = await ran(read, ["check", path]);
    assert.deepEqual(wrong, {
      code: 1,
      out: "",
      err: `${path}:2:3 nmae: unknown setting\n` +
        `${path}:3:3 name: given "not correct"; allowed: name@host, such as rookery@192.168.1.10, or the part before the @`,
    });
    const json = await ran(read, ["check", "--json", path]);
    assert.equal(json.code, 1);
    const result = JSON.parse(json.out);
    assert.equal(result.ok, false);
    assert.deepEqual(result.problems[0], {
      line: 2,
      column: 3,
      message: "nmae: unknown setting",
    });
  });
});

Deno.test("check refuses the placeholder of a secret", async () => {
  await withFile(
    '{"distribution": {\n"cookie": "${COOKIE}"}}',
    async (path) => {
      const { code, err } = await ran(
        [`--allow-read=${path}`],
        ["check", path],
      );
      assert.equal(code, 1);
      assert.match(err, /^\S+:2:1 distribution.cookie: this is a placeholder/);
    },
  );
});

Deno.test("check refuses a key and a password that other hosts could guess", async () => {
  const text =
    `{"overlays": {"local": {"ip": "127.0.0.1", "port": 1, "symmetric_key": "tea"},
"town": {"symmetric_key": "tea"}}, "http": {"address": "::", "tls": true,
"superuser": {"username": "root", "password": "tea"}}}`;
  await withFile(text, async (path) => {
    const { code, err } = await ran([`--allow-read=${path}`], ["check", path]);
    assert.equal(code, 1);
    assert.deepEqual(err.match(/:\d+:\d+ \S+ it has 3 characters/g), [
      ":2:10 overlays.town.symmetric_key: it has 3 characters",
      ":3:35 http.superuser.password: it has 3 characters",
    ]);
  });
});

Deno.test("check refuses a short cookie only where a node would", async () => {
  const cookie = "tea", onLoopback = { lan: { multicast_if: "127.0.0.1" } };
  const files = [
    [{}, {}, /multicast_if to 127/],
    [{ name: "a@192.0.2.1", topologies: onLoopback }, {}, /name with @127/],
    [{ topologies: {} }, { address: "::" }, /distribution.address to 127/],
    [{ name: "a@localhost" }, {}],
    [{ topologies: {} }, {}],
    [{ topologies: onLoopback }, {}],
    [{}, { tls: false }],
    [{}, { cookie: cookie.padEnd(16, ".") }],
  ] as const;
  for (const [settings, more, advice] of sampleOf("short cookies", files, 4)) {
    const distribution = { cookie, ...more };
    const text = JSON.stringify({ ...settings, distribution });
    await withFile(text, async (path) => {
      const { code, err } = await ran(
        [`--allow-read=${path}`],
        ["check", path],
      );
      assert.equal(code, advice ? 1 : 0, text);
      if (!advice) return;
      assert.match(err, /:1:\d+ distribution.cookie: it has 3 characters/);
      assert.match(err, advice);
    });
  }
});

Deno.test("doctor and certificates refuse the placeholder of a cookie", async () => {
  for (const command of [["doctor", "--no-gossip"], ["certificates", "tls"]]) {
    const { code, err } = await ran([], [...command, "--cookie", "${COOKIE}"]);
    assert.equal(code, 2);
    assert.match(err, /cookie: this is a placeholder/);
  }
});

Deno.test("gossiperl's settings.json is accepted, and one line lists ignored settings", async () => {
  const theirs = {
    rest_num_acceptors: 100,
    rest_port: 8080,
    rest_user: { username: "rest", password: "correct horse" },
    superuser: { username: "root", password: "correct horse" },
    statictics_backend: { enabled: false, engine: "influxdb" },
  };
  await withFile(file(theirs, { port: freePort() }), async (path) => {
    const ignored =
      `${path}: ignored settings that only gossiperl uses: rest_num_acceptors, statictics_backend`;
    const read = `--allow-read=${path}`;
    const checked = await ran([read], ["check", path]);
    assert.equal(checked.code, 0, checked.err);
    assert.equal(checked.out.split("\n")[1], ignored);
    const args = ["--config", path, "--no-http", "--json"];
    const child = spawn(["--allow-net", read], args);
    for await (const line of textLines(child.stdout)) {
      if (JSON.parse(line).event === "node_started") child.kill("SIGINT");
    }
    assert.equal((await child.status).code, 0);
    const errors = await new Response(child.stderr).text();
    assert.deepEqual(errors.trim().split("\n"), [ignored]);
  });
});

Deno.test("an unreadable or missing file is a usage error", async () => {
  await withFile(file(), async (path) => {
    for (const args of [["check", path], ["--config", path]]) {
      const without = await ran(["--allow-net"], args);
      assert.deepEqual(without, {
        code: 2,
        out: "",
        err:
          `error: Cannot read the settings from ${path}: run with --allow-read=${path}`,
      });
    }
  });
  const missing = await ran(["--allow-read"], ["check", "/nowhere/x.json"]);
  assert.equal(missing.code, 2);
  assert.match(missing.err, /Cannot read the settings .*no such file/);
});

Deno.test("options that belong in the settings file are usage errors", async () => {
  await withFile(file(), async (path) => {
    const config = ["--config", path];
    for (
      const more of [["--name", "b@host"], ["--port", "1"], ["--no-gossip"]]
    ) {
      const { code, err } = await ran(
        [`--allow-read=${path}`],
        [...config, ...more],
      );
      assert.equal(code, 2);
      assert.match(err, /can't be used with --config/);
    }
  });
});

Deno.test("a node doesn't start with an invalid file", async () => {
  await withFile(file().replace("16667", "0"), async (path) => {
    const granted = ["--allow-net", `--allow-read=${path}`];
    const { code, out, err } = await ran(granted, ["--config", path]);
    assert.equal(code, 2);
    assert.equal(out, "");
    assert.equal(
      err,
      `error: ${path}:7:7 overlays.office.port: given 0; allowed: a whole number from 1 to 65535`,
    );
  });
});

Deno.test("SIGHUP applies the file's changes, and none if the file is invalid", async () => {
  const port = freePort();
  await withFile(file({}, { port }), async (path) => {
    const granted = ["--allow-net", `--allow-read=${path}`];
    const args = ["--config", path, "--no-http", "--json"];
    const child = spawn(granted, args);
    const out = textLines(child.stdout);
    const err = textLines(child.stderr);
    const waitFor = async (event: string) => {
      for (;;) {
        const { value, done } = await out.next();
        assert(!done, `the node ended before ${event}`);
        const each = JSON.parse(value);
        if (each.event === event) return each;
      }
    };
    await waitFor("overlay_started");
    // Until the start is complete, the node refuses to reload the file.
    await Deno.writeTextFile(path, file({}, { port, retry: 7 }));
    let applied = await hangUp();
    while (applied.event === "settings_refused") applied = await hangUp();
    assert.deepEqual(applied.changes, {
      "overlays.office.redelivery_retry_every": "announce",
    });

    await Deno.writeTextFile(path, `${file({}, { port, retry: 8 })},`);
    const refused = await hangUp();
    assert.equal(refused.event, "settings_refused");
    assert.match(refused.problems[0].message, /^invalid JSON/);
    const line = file().split("\n").length;
    assert.equal(refused.problems[0].line, line);
    assert.match(
      (await err.next()).value!,
      new RegExp(`^error: ${path}:${line}:2 invalid JSON`),
    );

    await Deno.writeTextFile(path, file({}, { port, retry: 7 }));
    assert.deepEqual((await hangUp()).changes, {});
    child.kill("SIGINT");
    await waitFor("node_stopped");
    assert.equal((await child.status).code, 0);
    await Promise.all([out.return?.(), err.return?.()]);

    async function hangUp() {
      child.kill("SIGHUP");
      for (;;) {
        const { value, done } = await out.next();
        assert(!done, "the node ended");
        const each = JSON.parse(value);
        if (each.event.startsWith("settings_")) return each;
      }
    }
  });
});

Deno.test("a reload applies and reports a new password in @FILE, and keeps it if the file is emptied", async () => {
  await withFile(
    '{"topologies": {}, "http": {"local_token": false}}',
    (path) =>
      withFile("root:old\n", async (user) => {
        const port = freePort();
        await using child = spawn(
          ["--allow-net", `--allow-read=${path},${user}`],
          ["--config", path, "--http", `${port}`, "--superuser", `@${user}`],
        );
        const out = textLines(child.stdout), err = textLines(child.stderr);
        const next = async (
          lines: typeof out,
          text: string,
        ): Promise<string> => {
          for (;;) {
            const { value, done } = await lines.next();
            assert(!done, `the node ended before "${text}"`);
            if (value.includes(text)) return value;
          }
        };
        const reload = async (text: string): Promise<string> => {
          await Deno.writeTextFile(user, text);
          child.kill("SIGHUP");
          return await next(out, "settings applied");
        };
        const statusOf = async (password: string): Promise<number> => {
          const { status, body } = await fetch(
            `http://127.0.0.1:${port}/v1/node`,
            {
              headers: { authorization: `Basic ${btoa(`root:${password}`)}` },
            },
          );
          await body?.cancel();
          return status;
        };
        await next(err, "inspector: ");
        assert.match(await reload("root:new\n"), /applied: http.superuser$/);
        assert.equal(await statusOf("old"), 401);
        assert.match(await reload(""), /nothing changed$/);
        await next(err, "The superuser keeps the old password");
        assert.equal(await statusOf("new"), 200);
        child.kill("SIGINT");
        await child.status;
        await Promise.all([out.return?.(), err.return?.()]);
      }),
  );
});
