// Stands in for hardware: each device is a file in `pins`, and each line a value.
import { appendFileSync, mkdirSync, readFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { setInterval } from "node:timers";

/** Reports the present value of a device, and then each change. */
export function sense(device: string, report: (value: number) => void) {
  mkdirSync("pins", { recursive: true });
  const read = () =>
    readFileSync(`pins/${device}`, { encoding: "utf8", flag: "a+" })
      .split("\n").slice(0, -1);
  let next = Math.max(0, read().length - 1);
  setInterval(() => {
    const lines = read();
    for (const line of lines.slice(next)) report(Number(line));
    next = lines.length;
  }, 50).unref(); // the process ends once its node has stopped
}

export function drive(device: string, value: number) {
  appendFileSync(`pins/${device}`, `${value}\n`);
  return value;
}

export function record(entry: unknown) {
  appendFileSync("log.jsonl", JSON.stringify(entry) + "\n");
}

const html = `<!doctype html><title>Building</title>
<pre></pre><button>Lamp off</button> <output></output>
<script type="module" src="/wall.js"></script>`;

/** Serves the wall panel. Its script must be bundled as `wall.js`. */
export function panel(): RequestListener {
  const script = readFileSync("wall.js");
  return ({ url }, response) => {
    const isScript = url === "/wall.js";
    response.setHeader(
      "content-type",
      isScript ? "text/javascript" : "text/html",
    );
    response.end(isScript ? script : html);
  };
}
