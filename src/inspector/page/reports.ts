/**
 * Passes on what the program reports that opened this page with `createBrowserInspector` (`@statelyai/inspect`).
 *
 * @module
 */
import { effect } from "@preact/signals";
import { about } from "./model.ts";
import { sendReports } from "./requests.ts";

/** Time during which reports are collected for one request, in ms. */
const collectedMs = 100;

/** No event says that another window has closed. */
const closedCheckMs = 1_000;

const goodbye = { type: "@statelyai.disconnected" };

/** Starts as soon as the server says that it wants reports. */
export function passOnReports(): void {
  const stop = effect(() => {
    if (!about.value?.reports) return;
    queueMicrotask(() => stop());
    listen();
  });
}

function listen(): void {
  const program = globalThis.parent === globalThis.self
    ? globalThis.opener
    : globalThis.parent;
  if (!program) return;
  let reports: unknown[] = [];
  const passOn = (report: unknown): void => {
    reports.push(report);
    if (reports.length > 1) return;
    setTimeout(() => {
      void sendReports(reports);
      reports = [];
    }, collectedMs);
  };
  addEventListener("message", ({ source, data }) => {
    const isReport = typeof data?._version === "string" ||
      data?.type === goodbye.type;
    if (source === program && isReport) passOn(data);
  });
  const watch = setInterval(() => {
    if (!program.closed) return;
    clearInterval(watch);
    passOn(goodbye);
  }, closedCheckMs);
  program.postMessage({ type: "@statelyai.connected" }, "*");
}
