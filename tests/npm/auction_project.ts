/**
 * A project from the template `auction`, and what its users do in a browser.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { Browser, Page } from "playwright-core";
import { eventually } from "../support/eventually.ts";
import { whereIs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { installer } from "./installer.ts";

export interface Project {
  readonly cwd: string;
  /** With it, `node` is Node 26. */
  readonly env: Record<string, string>;
}

/** Creates, installs and builds it in `folder`, with the package that is installed in `parent`. */
export async function createProject(
  parent: string,
  folder: string,
): Promise<Project> {
  await Deno.symlink(await Deno.realPath(whereIs("node26")!), `${folder}/node`);
  const env = { PATH: `${folder}:${Deno.env.get("PATH")}`, NO_COLOR: "1" };
  const printed = await run(
    { cwd: folder, env },
    "node",
    `${parent}/node_modules/.bin/rookery`,
    "new",
    "shop",
    "--template=auction",
  );
  assert.deepEqual(printed.match(/(?<=^ {2}).+/gm), [
    "cd shop",
    "npm install",
    "npm run dev",
    "npm test",
  ]);
  const project = { cwd: `${folder}/shop`, env };
  await run(project, ...installer);
  await run(project, "npm", "run", "build");
  return project;
}

export async function run(
  { cwd, env }: Project,
  ...command: readonly string[]
): Promise<string> {
  const options = { cwd, env: { ...Deno.env.toObject(), ...env } };
  const { stdout } = await promisify(execFile)("env", command, options)
    .catch((error) => assert.fail(error.message + error.stdout));
  return stdout;
}

/** Opens port 3000 with a new profile, and collects its uncaught errors. */
export async function visit(
  browser: Browser,
  errors: Error[],
  name?: string,
): Promise<Page> {
  const page = await browser.newPage();
  page.setDefaultTimeout(patienceMs);
  page.on("pageerror", (error) => errors.push(error));
  await page.goto("http://127.0.0.1:3000");
  if (name) await logIn(page, name);
  return page;
}

export async function logIn(page: Page, name: string): Promise<void> {
  await page.getByLabel("Your name").fill(name);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Log out" }).waitFor();
}

export async function sell(
  page: Page,
  title: string,
  seconds: number,
): Promise<void> {
  await page.getByLabel("Title").fill(title);
  await page.getByLabel("Seconds").fill(String(seconds));
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: title }).waitFor();
}

export async function openLot(page: Page, title: string): Promise<void> {
  await page.getByRole("link", { name: title }).click();
  await page.getByRole("heading", { name: title }).waitFor();
}

export async function bid(page: Page, dollars: number): Promise<void> {
  await page.getByLabel("Your bid").fill(String(dollars));
  await page.keyboard.press("Enter");
}

export function expectBids(page: Page, bids: readonly string[]): Promise<void> {
  return eventually(async () =>
    assert.deepEqual(await page.getByRole("listitem").allTextContents(), bids)
  );
}
