/**
 * What a simulated clock uses of `node:timers`, for browsers: `setTimeout` would wait 4 ms each time.
 *
 * @module
 */
const { port1, port2 } = new MessageChannel();
const waiting: (() => void)[] = [];

port1.onmessage = () => waiting.shift()?.();

export function setImmediate(call: () => void): void {
  waiting.push(call);
  port2.postMessage(null);
}
