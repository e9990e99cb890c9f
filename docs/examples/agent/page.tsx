/** @jsxRuntime automatic */
/** @jsxImportSource react */
/** @jsxImportSourceTypes @types/react */
import { useSelector } from "@xstate/react";
// @ts-types="@types/react"
import { type ReactNode, useEffect, useRef, useState } from "react";
import { createRoot } from "react-dom/client";
import { connect } from "rookery/client";
import type { Api } from "./api.ts";
import type { Call, Message } from "./model.ts";
import {
  type Following,
  followTranscript,
  type Transcript,
} from "./transcript.ts";

// This file is checked together with the server, without the types of the DOM.
declare const document: { getElementById(id: string): Element };
declare const history: { replaceState(_: null, __: "", url: string): void };

const key = new URLSearchParams(location.search).get("chat") ??
  newKey();
history.replaceState(null, "", `?chat=${encodeURIComponent(key)}`);

const client = connect<Api>("/api");
const chat = client.actor("chat", key);
const answer = chat.log("answer");

type Send = (event: Parameters<typeof chat.send>[0]) => Promise<boolean>;

const euros = new Intl.NumberFormat("en", {
  style: "currency",
  currency: "EUR",
});

function App(): ReactNode {
  const snapshot = useSelector(chat, (snapshot) => snapshot);
  const { status } = useSelector(client.connection, (state) => state);
  const [problem, setProblem] = useState("");
  const attempt = async (work: Promise<unknown>): Promise<boolean> => {
    const failure = await work.then(() => "", ({ message }: Error) => message);
    setProblem(failure);
    return !failure;
  };
  const send: Send = (event) => attempt(chat.ask(event));
  const { entries, hasEarlier, error, loadEarlier } = useTranscript();
  const state = snapshot?.value, call = snapshot?.call;
  // The step that stores a question, or the result of a tool, also asks for the answer.
  const last = entries.at(-1);
  const isAsking = last?.value.role === "user" || last?.value.role === "tool";
  return (
    <>
      <header>
        <div>
          <h1>Tea shop support</h1>
          <small role="status" className={status}>
            {status === "connected" ? snapshot?.model : status}
          </small>
        </div>
        <a href="/">New chat</a>
      </header>
      <main tabIndex={0}>
        <div role="log" aria-label="Conversation">
          {hasEarlier && (
            <button
              type="button"
              onClick={loadEarlier}
            >
              Show earlier messages
            </button>
          )}
          {entries.length === 0 && state === "idle" && <Welcome send={send} />}
          {entries.map(({ n, value }) => <Said key={n} message={value} />)}
          {isAsking && <Draft key={last.n} isThinking={state === "thinking"} />}
          {state === "researching" && call && (
            <Card call={call}>
              <p className="busy">A sub-agent is looking into it</p>
            </Card>
          )}
          {state === "approving" && call && (
            <Card call={call}>
              <p>This waits for the shop’s staff. Here, that is you.</p>
              <button
                type="button"
                className="primary"
                onClick={() => send({ type: "approve" })}
              >
                Approve
              </button>
              <button type="button" onClick={() => send({ type: "reject" })}>
                Decline
              </button>
            </Card>
          )}
        </div>
      </main>
      <footer>
        {(problem || error) && <p role="alert">{problem || error?.message}</p>}
        <Composer
          send={send}
          canSay={state === "idle"}
          canStop={snapshot?.can({ type: "stop" }) ?? false}
        />
      </footer>
    </>
  );
}

function useTranscript(): Transcript<Message> & { loadEarlier(): void } {
  const [transcript, show] = useState<Transcript<Message>>({
    entries: [],
    hasEarlier: false,
  });
  const following = useRef<Following>(undefined);
  useEffect(() => {
    following.current = followTranscript(
      (last) => chat.log("messages", { last }),
      show,
    );
    return following.current.stop;
  }, []);
  return { ...transcript, loadEarlier: () => following.current?.loadEarlier() };
}

/** The answer while it is written. It stays until the transcript has the next message. */
function Draft({ isThinking }: { isThinking: boolean }): ReactNode {
  const [text, setText] = useState("");
  useEffect(() => {
    const stop = new AbortController(), { signal } = stop;
    (async () => {
      const tokens = answer.follow({ untilEnd: true, signal });
      for await (const { value, isFirst } of tokens) {
        setText((text) => isFirst ? value : text + value);
      }
    })().catch((error) => {
      // The transcript tells the user if an answer has failed or was stopped.
      if (!signal.aborted) console.info(error);
    });
    return () => stop.abort();
  }, []);
  if (!text && !isThinking) return null;
  return <p className="assistant busy" aria-busy>{text}</p>;
}

function Said({ message }: { message: Message }): ReactNode {
  if (message.role === "tool") {
    return (
      <Card call={message.call}>
        <p>{message.text}</p>
      </Card>
    );
  }
  return message.text && <p className={message.role}>{message.text}</p>;
}

function Card(
  { call: { tool, input }, children }: { call: Call; children: ReactNode },
): ReactNode {
  return (
    <section>
      <small>{tool}</small>
      <h2>
        {tool === "refund"
          ? `${euros.format(input.cents / 100)} for order ${input.order}`
          : input.question}
      </h2>
      {children}
    </section>
  );
}

function Welcome({ send }: { send: Send }): ReactNode {
  return (
    <div className="welcome">
      <h2>How can we help?</h2>
      {["Where is my order?", "I want a refund", "What can you do?"].map(
        (text) => (
          <button
            key={text}
            type="button"
            onClick={() => send({ type: "say", text })}
          >
            {text}
          </button>
        ),
      )}
    </div>
  );
}

function Composer(
  { send, canSay, canStop }: { send: Send; canSay: boolean; canStop: boolean },
): ReactNode {
  const [text, setText] = useState("");
  const isReady = canSay && text.trim() !== "";
  const submit = async (): Promise<void> => {
    setText("");
    if (!await send({ type: "say", text })) setText((next) => next || text);
  };
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (isReady) void submit();
      }}
    >
      <input
        aria-label="Message"
        placeholder="Write a message"
        autoComplete="off"
        maxLength={4_000}
        value={text}
        onChange={({ target }) => setText(Reflect.get(target, "value"))}
      />
      {canStop
        ? (
          <button
            key="stop"
            type="button"
            onClick={() => send({ type: "stop" })}
          >
            Stop
          </button>
        )
        : (
          <button type="submit" className="primary" disabled={!isReady}>
            Send
          </button>
        )}
    </form>
  );
}

createRoot(document.getElementById("app")).render(<App />);

/** Nobody can guess it. Pages on plain HTTP have no `randomUUID`. */
function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(36));
  return Array.from(bytes, (byte) => (byte % 16).toString(16)).join("");
}
