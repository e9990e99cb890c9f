/**
 * The form that sends an event to the selected actor. It shows first what the event would do.
 *
 * @module
 */
import { useComputed, useSignal } from "@preact/signals";
import type { JSX, TargetedSubmitEvent } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { SentEvent } from "../../watch/source.ts";
import { withValue } from "../actor/context_at.ts";
import { nowMs, selectedRow } from "../model.ts";
import { announce } from "../shell/announcements.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { focusPanelIfLost } from "../shell/focus.ts";
import { Icon } from "../shell/icons.tsx";
import { agoText } from "../words/durations.ts";
import { FieldInput } from "./field_input.tsx";
import {
  fieldsOf,
  parsePayload,
  payloadText,
  roundingProblem,
  valueAt,
  withRequired,
} from "./fields.ts";
import { PreviewPart, usePreview } from "./preview_part.tsx";
import { type Draft, draft, maySend, sendEvent } from "./send_state.ts";

export function SendForm(): JSX.Element | null {
  const shown = draft.value;
  return shown && maySend.value
    ? <Form key={shown.number} draft={shown} />
    : null;
}

function Form({ draft }: { readonly draft: Draft }): JSX.Element {
  const { type: givenType, payload, leftOut, fromMs } = draft;
  const form = useRef<HTMLFormElement>(null);
  const type = useSignal(givenType);
  const text = useSignal(payloadText(payload));
  // Fixed while the form is shown, so that typing never replaces a field.
  const fields = useSignal(fieldsOf(parsePayload(text.value) ?? {}));
  const hasFields = fields.value.length > 0;
  const isJson = useSignal(false);
  const answer = useSignal<string | undefined>(undefined);
  const isSending = useSignal(false);
  const values = parsePayload(text.value);
  const hasOtherType = (payload: Readonly<Record<string, unknown>>): boolean =>
    "type" in payload && payload.type !== type.value;
  const event = useComputed((): SentEvent | undefined => {
    const payload = parsePayload(text.value);
    const isReady = payload && !hasOtherType(payload) && type.value !== "" &&
      !type.value.includes("*");
    return isReady ? { ...payload, type: type.value } : undefined;
  });
  const preview = usePreview(event.value);
  const showForm = () => {
    const given = parsePayload(text.peek());
    if (!given) return;
    text.value = payloadText(withRequired(given, preview?.fields ?? []));
    fields.value = fieldsOf(parsePayload(text.value)!, preview?.fields);
    isJson.value = false;
  };
  // The schema's fields arrive with the first preview of a type.
  const described = useRef("");
  useLayoutEffect(() => {
    if (!preview?.fields || described.current === type.peek()) return;
    described.current = type.peek();
    if (!isJson.peek()) showForm();
  }, [preview]);
  useLayoutEffect(() => {
    const before = document.activeElement;
    return () => {
      if (before instanceof HTMLElement) before.focus();
      focusPanelIfLost();
    };
  }, []);
  useLayoutEffect(() => {
    form.current!.querySelector<HTMLElement>("input, select, button.main")!
      .focus();
  }, [hasFields]);
  const isReady = event.value && preview && !isSending.value;
  const send = async (submit: TargetedSubmitEvent<HTMLFormElement>) => {
    submit.preventDefault();
    if (!isReady) return;
    const { id, name } = selectedRow.peek()!;
    const sent = event.value!;
    isSending.value = true;
    answer.value = undefined;
    const { reason: problem, reply, isPending } = await sendEvent(id, sent);
    isSending.value = false;
    if (problem !== undefined) return announce(problem, { isBad: true });
    const more = isPending
      ? " It hasn't answered yet, and keeps the event."
      : "";
    announce(`Sent ${sent.type} to ${name}.${more}`);
    if (reply !== undefined) answer.value = JSON.stringify(reply, null, 2);
    else if (form.current) close();
  };
  return (
    <form
      ref={form}
      class="send floating"
      aria-label={`Send ${givenType || "an event"}`}
      onSubmit={send}
      onKeyDown={(key) => {
        if (key.key === "Escape") close();
        const isSend = key.key === "Enter" && (key.ctrlKey || key.metaKey);
        // The key that opened or sent the form may still be down.
        if (isSend || key.key === "Enter" && key.repeat) key.preventDefault();
        if (isSend && !key.repeat) form.current!.requestSubmit();
      }}
    >
      <div class="send-head">
        <Icon name="event" />
        {givenType === "" || givenType.includes("*")
          ? (
            <input
              class="mono"
              aria-label="Type of the event"
              placeholder="Type"
              value={type.value}
              onInput={({ currentTarget }) => {
                type.value = currentTarget.value;
                // The schema's fields belong to the previous type.
                if (described.current === "") return;
                described.current = "";
                text.value = "{}";
                fields.value = [];
              }}
            />
          )
          : <h2 class="mono">{givenType}</h2>}
        {values && (hasFields || Object.keys(values).length > 0) && (
          <div class="segments">
            {[false, true].map((json) => (
              <button
                type="button"
                key={json}
                aria-pressed={isJson.value === json}
                onClick={() => json ? isJson.value = true : showForm()}
              >
                {json ? "JSON" : "Form"}
              </button>
            ))}
          </div>
        )}
      </div>
      {fromMs !== undefined && (
        <p class="hint">
          Filled from the last one, {agoText(nowMs() - fromMs)}
        </p>
      )}
      {leftOut.length > 0 && (
        <p class="send-problem" role="status">
          Not filled in, because the page doesn't have the whole value:{" "}
          <span class="mono">{leftOut.join(", ")}</span>
        </p>
      )}
      {isJson.value || !hasFields || !values
        ? (
          <textarea
            class="mono"
            aria-label="Payload as JSON"
            rows={Math.min(12, text.value.split("\n").length + 1)}
            spellcheck={false}
            value={text.value}
            onInput={({ currentTarget }) => {
              text.value = currentTarget.value;
              isJson.value = true;
            }}
          />
        )
        : fields.value.map((field) => (
          <FieldInput
            key={JSON.stringify(field.path)}
            value={valueAt(values, field.path)}
            field={field}
            change={(value) =>
              text.value = payloadText(withValue(values, field.path, value))}
          />
        ))}
      {!values && (
        <p class="send-problem" role="alert">
          {roundingProblem(text.value) ?? "This is not a JSON object."}
        </p>
      )}
      {values && hasOtherType(values) && (
        <p class="send-problem" role="alert">
          The payload has another type than the event.
        </p>
      )}
      <PreviewPart type={type.value} preview={preview} />
      {answer.value !== undefined && (
        <section class="send-answer" aria-label="Answer" role="status">
          <h3>Answer</h3>
          <pre class="mono" tabIndex={0}>{answer.value}</pre>
        </section>
      )}
      <div class="send-buttons">
        <button
          type="submit"
          class="main"
          aria-disabled={!isReady}
          // An answer can arrive between the clicks of a double click.
          onClick={(click) => click.detail > 1 && click.preventDefault()}
        >
          {isSending.value ? "Sending…" : "Send"}
        </button>
        <QuietButton onClick={close}>
          {answer.value === undefined ? "Cancel" : "Close"}
        </QuietButton>
      </div>
    </form>
  );
}

function close(): void {
  draft.value = undefined;
}
