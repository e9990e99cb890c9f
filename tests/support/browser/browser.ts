/**
 * Runs the tests of the inspector's page in a real Chromium, one for all tests of a process.
 *
 * At the end of each visit, `Visit` checks that the page requested nothing from other origins, that each document had
 * the strict content security policy without violations, and that the console has no errors.
 *
 * ```ts ignore
 * const browser = openBrowser();
 *
 * Deno.test({ name: "the tree is shown", ignore: noBrowser }, async () => {
 *   await using visit = await browser.visit(address);
 *   await visit.page.getByRole("tree").waitFor();
 * });
 * ```
 *
 * @module
 */
import { type Browser, chromium } from "playwright-core";
import { Visit, type VisitOptions } from "./visit.ts";
import { needs, whereIs } from "../needs.ts";

/** Whether to skip tests that need a browser. */
export const noBrowser: boolean = needs("chromium");

/** No sandbox, because the tests run as root in a container. No background activity and no DNS lookups. */
const options = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

/** The browser for the tests of a process. */
interface TestBrowser {
  /** Opens an address with a new profile. */
  visit(address: string, look?: VisitOptions): Promise<Visit>;
}

let shared: TestBrowser | undefined;

/** Starts a browser before the tests, and closes it afterwards. Files that the runner puts into one process share it. */
export function openBrowser(): TestBrowser {
  return shared ??= browserWithHooks();
}

function browserWithHooks(): TestBrowser {
  let browser: Browser | undefined;
  Deno.test.beforeAll(async () => {
    if (!noBrowser) browser = await launchChromium();
  });
  Deno.test.afterAll(() => browser?.close());
  return { visit: (address, look) => Visit.open(browser!, address, look) };
}

export function whereIsChromium(): string {
  // The same engine without windows takes half the processor time.
  return whereIs("chromium-headless-shell") ?? whereIs("chromium")!;
}

export function launchChromium(
  executablePath: string = whereIsChromium(),
  ignoreDefaultArgs: string[] = [],
): Promise<Browser> {
  return chromium.launch({ executablePath, args: options, ignoreDefaultArgs });
}
