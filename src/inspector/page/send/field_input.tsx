/**
 * One field of an event's form.
 *
 * @module
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Json } from "../../watch/frame.ts";
import type { FormField } from "../../watch/source.ts";
import { parseJson, roundingProblem } from "./fields.ts";

interface FieldProps {
  readonly field: FormField;
  /** Undefined if the payload lacks it. */
  readonly value: Json | undefined;
  readonly change: (value: Json | undefined) => void;
}

export function FieldInput(props: FieldProps): JSX.Element {
  const { path, example, options } = props.field;
  const choices = typeof example === "boolean" ? [false, true] : undefined;
  return (
    <label class="send-field">
      <span class="mono">{path.join(".")}</span>
      {options ?? choices
        ? <Choice {...props} options={options ?? choices!} />
        : <Text {...props} />}
    </label>
  );
}

function Choice(
  { field, value, change, options }: FieldProps & {
    readonly options: readonly Json[];
  },
): JSX.Element {
  const valid: readonly (Json | undefined)[] = field.isOptional
    ? [undefined, ...options]
    : options;
  // The payload may have any value, and the form must show what it sends.
  const all = valid.includes(value) ? valid : [value, ...valid];
  return (
    <select
      class="mono"
      value={all.findIndex((option) => option === value)}
      onChange={({ currentTarget }) => change(all[currentTarget.selectedIndex])}
    >
      {all.map((option, at) => (
        <option key={at} value={at}>
          {option === undefined ? "(not set)" : String(option)}
        </option>
      ))}
    </select>
  );
}

/** A string as it is, and everything else as JSON. While that is incomplete, the form can't be sent. */
function Text(
  { field: { example, isOptional }, value, change }: FieldProps,
): JSX.Element {
  // An input drops line breaks, so a text that has some is shown as JSON.
  const [isString] = useState(
    typeof example === "string" && !/[\r\n]/.test(String(value)),
  );
  const [text, setText] = useState(
    isString && typeof value === "string" ? value : JSON.stringify(value) ?? "",
  );
  return (
    <input
      class="mono"
      placeholder={isOptional ? "optional" : undefined}
      spellcheck={false}
      value={text}
      onInput={({ currentTarget: input }) => {
        setText(input.value);
        const isUnset = isOptional && input.value === "";
        const next = isString ? input.value : parseJson(input.value);
        const isValid = isUnset || next !== undefined;
        const wanted = typeof example === "number" ? "a number" : "valid JSON";
        input.setCustomValidity(
          isValid ? "" : roundingProblem(input.value) ?? `Enter ${wanted}.`,
        );
        if (isValid) change(isUnset ? undefined : next);
      }}
    />
  );
}
