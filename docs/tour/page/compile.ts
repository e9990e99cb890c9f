/**
 * Turns the machine that a visitor writes into a module of this site. Loaded when the editor is used.
 *
 * @module
 */
import { transform } from "sucrase";

const folder = new URL("./", import.meta.url);

/** Of the compiled text, which has no types any more. */
const imports = /\b(from|import)\s*(["'])([^"']+)\2/g;

/**
 * Returns the address of the compiled module.
 *
 * @throws {Error} That names the line of a mistake.
 */
export async function compile(source: string): Promise<string> {
  const { code } = transform(source, {
    transforms: ["typescript"],
    disableESTransforms: true,
  });
  const text = code.replace(imports, (_, word, _quote, name) => {
    if (name !== "xstate") throw new Error(`Only xstate can be imported here`);
    return `${word} "../xstate.js"`;
  });
  await serviceWorker();
  // The machines before are not needed any more.
  await caches.delete("tour");
  const cache = await caches.open("tour");
  const address = new URL(`own/${Date.now()}.js`, folder).href;
  const headers = { "content-type": "text/javascript" };
  await cache.put(address, new Response(text, { headers }));
  return address;
}

/** Resolves once workers that start now get the module. */
async function serviceWorker(): Promise<void> {
  if (!isSecureContext) {
    throw new Error("Running your own code needs HTTPS or localhost");
  }
  const { installing, waiting, active } = await navigator.serviceWorker
    .register(new URL("service.js", folder), { scope: folder.pathname });
  const worker = installing ?? waiting ?? active!;
  if (worker.state === "activated") return;
  await new Promise<void>((resolve) => {
    worker.onstatechange = () => {
      if (worker.state === "activated") resolve();
    };
  });
}
