/**
 * `rookery durable why`.
 *
 * @module
 */
import { unlinked } from "../../durable/operate/stored_check.ts";
import { partsOf } from "../../durable/format/message.ts";
import { printable } from "../../protocol/reason.ts";
import type { StoreOptions } from "../options/durable.ts";
import { printJson } from "../options/json.ts";
import { UsageError } from "../options/secret.ts";
import { stepLines, waitingIn } from "../step_lines.ts";
import { typesOf } from "./check.ts";
import { printError, storeCodes, useStore } from "./store.ts";
import { waitingJson } from "../../http/bodies/waiting_json.ts";

export async function why(
  id: string,
  file: string | undefined,
  options: StoreOptions,
): Promise<number> {
  if (!id.includes("/")) {
    throw new UsageError("Name the type and the key, such as order/42");
  }
  const [name] = partsOf(id);
  const type = file === undefined ? undefined : (await typesOf(file)).get(name);
  if (file !== undefined && !type) {
    throw new UsageError(`${file} has no machine for ${name}`);
  }
  return await useStore(options, async (store) => {
    const waiting = await waitingIn(
      store,
      id,
      type && { type, references: unlinked },
    );
    if (waiting.for === "nothing" && !waiting.exists) {
      printError(`${id} doesn't exist`);
      return storeCodes.failed;
    }
    if (options.json) printJson(waitingJson(waiting));
    else {console.log(
        [printable(waiting.text), ...stepLines(waiting)].join("\n"),
      );}
    return storeCodes.ok;
  });
}
