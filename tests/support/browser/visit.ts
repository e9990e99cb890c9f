/**
 * A visit to the inspector's page: a new profile, a theme and a screen size. Records everything that goes wrong.
 *
 * @module
 */
import assert from "node:assert/strict";
import type {
  Browser,
  BrowserContext,
  ConsoleMessage,
  Page,
} from "playwright-core";
import { type BriefElements, notification, recorderOf } from "./brief.ts";
import { oldBrowser } from "./old_browser.ts";
import { isFullRun } from "../sim_scenario.ts";

export interface VisitOptions {
  /** Default: light. */
  readonly theme?: "light" | "dark";
  /** Default: `desktop`, with 1280 by 800 pixels. `phone` has 390 by 844 and a touch screen. */
  readonly device?: "desktop" | "phone";
  /** Console messages that the test expects, such as those of refused requests. */
  readonly expectedErrors?: RegExp;
  /** The content security policy of every document. Default: that of the inspector's page. */
  readonly policy?: string;
  /** Elements to record for `waitUntilShown`. Default: the notifications of the inspector's page. */
  readonly brief?: BriefElements;
}

/** Time limit for things that should appear at once. Two busy cores need some time. */
export const patienceMs = 60_000;

const notifications = { within: ".announcer", selectors: [notification] };

const sizes = {
  desktop: { width: 1_280, height: 800 },
  phone: { width: 390, height: 844 },
} as const;

/** The content security policy of the inspector's page. */
const inspectorPolicy =
  "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; connect-src 'self'; " +
  "base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

export class Visit implements AsyncDisposable {
  readonly page: Page;
  /** Addresses of all requests. */
  readonly requests: string[] = [];
  readonly #context: BrowserContext;
  readonly #origin: string;
  readonly #expectedErrors: RegExp | undefined;
  readonly #policy: string;
  readonly #errors: string[] = [];
  readonly #documents: (string | undefined)[] = [];

  private constructor(
    context: BrowserContext,
    page: Page,
    origin: string,
    { expectedErrors, policy = inspectorPolicy }: VisitOptions,
  ) {
    this.#context = context;
    this.page = page;
    this.#origin = origin;
    this.#expectedErrors = expectedErrors;
    this.#policy = policy;
    this.#listen();
  }

  /** Opens the address in a new profile. */
  static async open(
    browser: Browser,
    address: string,
    look: VisitOptions = {},
  ): Promise<Visit> {
    const { theme = "light", device = "desktop" } = look;
    const context = await browser.newContext({
      viewport: sizes[device],
      colorScheme: theme,
      hasTouch: device === "phone",
      // Stops animations in screenshots.
      reducedMotion: "reduce",
      locale: "en-GB",
    });
    context.setDefaultTimeout(patienceMs);
    await context.addInitScript(oldBrowser);
    await context.addInitScript(recorderOf(look.brief ?? notifications));
    const page = await context.newPage();
    const visit = new Visit(context, page, new URL(address).origin, look);
    await page.goto(address);
    return visit;
  }

  /** Opens another page in the same profile, with the same checks. */
  async openPage(address: string): Promise<Page> {
    const page = await this.#context.newPage();
    await page.goto(address);
    return page;
  }

  /** Waits until the page is painted. The soak also takes a screenshot. With `ROOKERY_SCREENSHOTS=folder`, saves one under this name. */
  async screenshot(name: string): Promise<void> {
    const folder = Deno.env.get("ROOKERY_SCREENSHOTS");
    if (!folder && !isFullRun) {
      return await this.page.evaluate(`document.fonts.ready.then(() =>
        new Promise((end) => requestAnimationFrame(() => requestAnimationFrame(() => end()))))`);
    }
    const png = await this.page.screenshot({ animations: "disabled" });
    assert(png.length > 1_000, `the picture ${name} is empty`);
    if (folder) await Deno.writeFile(`${folder}/${name}.png`, png);
  }

  /** Closes the page, and fails the test if anything unexpected went wrong. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#context.close();
    // A page may fail in each frame, and the memory for a diff grows with the square of its lines.
    assert.deepEqual(this.#errors.slice(0, 10), [], "the console has errors");
    const elsewhere = this.requests.filter((url) => !this.#isOwn(url));
    assert.deepEqual(elsewhere, [], "the page sent requests to other origins");
    for (const given of this.#documents) assert.equal(given, this.#policy);
  }

  #listen(): void {
    this.#context.on("request", (request) => this.requests.push(request.url()));
    this.#context.on("response", (response) => {
      const isDocument = response.request().resourceType() === "document" &&
        response.ok();
      if (!isDocument || !this.#isServed(response.url())) return;
      this.#documents.push(response.headers()["content-security-policy"]);
    });
    this.#context.on("console", (message) => this.#recordError(message));
    this.#context.on("weberror", (error) => {
      this.#errors.push(String(error.error().stack));
    });
  }

  #recordError(message: ConsoleMessage): void {
    const isError = message.type() === "error" ||
      message.type() === "warning";
    const text = message.text();
    if (!isError || this.#expectedErrors?.test(text)) return;
    this.#errors.push(
      `${message.type()}: ${text} (${message.location().url})`,
    );
  }

  #isServed(url: string): boolean {
    return new URL(url).origin === this.#origin;
  }

  /** Files that the page generates for saving or drawing don't count as requests. */
  #isOwn(url: string): boolean {
    return this.#isServed(url) || url.startsWith("data:");
  }
}
