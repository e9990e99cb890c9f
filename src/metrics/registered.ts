/**
 * What the program has registered with OpenTelemetry. A copy of `@opentelemetry/api` ignores what an older copy has registered,
 * and package managers may give Rookery a copy of its own. So the providers are read from where all copies keep them.
 *
 * @module
 */
import type {
  ContextManager,
  MeterProvider,
  TracerProvider,
} from "@opentelemetry/api";

interface Registered {
  readonly trace?: TracerProvider;
  readonly context?: ContextManager;
  readonly metrics?: MeterProvider;
}

/** The same for all versions 1.x. */
const key = Symbol.for("opentelemetry.js.api.1");

/** Undefined if the program doesn't use OpenTelemetry. */
export function registered(): Registered | undefined {
  return Reflect.get(globalThis, key);
}
