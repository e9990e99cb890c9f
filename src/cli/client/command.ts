/**
 * What the commands that send requests to a running node have in common.
 *
 * @module
 */
import type { Command } from "commander";
import * as v from "valibot";
import type { HttpClient } from "../../ports/http/client.ts";
import type { Clock } from "../../ports/world.ts";
import { invocation } from "../invocation.ts";
import {
  clientOf,
  type ClientOptions,
  type FindNodes,
  withClientOptions,
} from "./options.ts";
import { clientCodes, ClientError, type RestClient } from "./rest.ts";

export interface ClientSetting {
  readonly program: Command;
  readonly setExitCode: (code: number) => void;
  readonly send: HttpClient;
  readonly findNodes: FindNodes;
  readonly clock: Clock;
}

interface ClientSpec<Options extends ClientOptions> {
  readonly name: string;
  readonly description: string;
  /** For the list of commands, if the description is too long. */
  readonly summary?: string;
  /** Arguments of an example. */
  readonly example: string;
  /** Adds the command's own arguments and options. */
  readonly shape?: (command: Command) => Command;
  /** For the help, a further exit code that `action` may return. */
  readonly ownCode?: string;
  readonly action: (
    client: RestClient,
    args: readonly (string | readonly string[] | undefined)[],
    options: Options,
  ) => Promise<number | void>;
}

const codesText =
  "Exit codes: 0 success, 1 the node refused the request, 2 usage error,\n3 the node is unreachable";

export function addClientCommand<Options extends ClientOptions>(
  { program, setExitCode, send, findNodes }: ClientSetting,
  spec: ClientSpec<Options>,
): void {
  const codes = spec.ownCode ? `${codesText}, ${spec.ownCode}` : codesText;
  const command = program.command(spec.name)
    .description(spec.description)
    .summary(spec.summary ?? "")
    .addHelpText(
      "after",
      `\n${codes}.\n\nExample:\n  ${invocation()} ${spec.example}\n`,
    );
  const shaped = spec.shape?.(command) ?? command;
  withClientOptions(shaped).action(async (...parsed: unknown[]) => {
    // commander passes the arguments, then the options, then the command.
    const args = parsed.slice(0, -2) as Parameters<typeof spec.action>[1];
    const options = parsed.at(-2) as Options;
    try {
      const client = await clientOf(options, send, findNodes);
      setExitCode(await spec.action(client, args, options) ?? 0);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      for (const line of error.message.split("\n")) {
        console.error(`error: ${line}`);
      }
      setExitCode(error.code);
    }
  });
}

/**
 * Checks a response against its schema, and leaves out the fields that it lacks.
 *
 * @throws {ClientError} If another program responded, or a node of another version.
 */
export function answerOf<Schema extends v.GenericSchema>(
  schema: Schema,
  answer: unknown,
): v.InferOutput<Schema> {
  const parsed = v.safeParse(schema, answer);
  // Strict schemas expect no further field.
  const { issues = [], output } = parsed;
  if (issues.every(({ expected }) => expected === "never")) return output;
  throw new ClientError(
    "Unexpected response. Check --url: the server isn't a Rookery node, or it has another version",
    clientCodes.unreachable,
  );
}

/** Returns a function that makes the action of a command, from an import of the code that runs it. */
export function lazyActions(
  { setExitCode }: ClientSetting,
): <Args extends readonly unknown[]>(
  load: () => Promise<
    (...args: Args) => number | void | Promise<number | void>
  >,
) => (...args: Args) => Promise<void> {
  return (load) => async (...args) =>
    setExitCode(await (await load())(...args) ?? 0);
}
