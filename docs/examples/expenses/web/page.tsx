/** @jsxRuntime automatic */
/** @jsxImportSource react */
/** @jsxImportSourceTypes @types/react */
import { useSelector } from "@xstate/react";
// @ts-types="@types/react"
import { type ReactNode, useActionState, useEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { connect } from "rookery/client";
import type { Api } from "./api.ts";

// This file is checked together with the server, without the types of the DOM.
declare const document: { getElementById(id: string): Element };

const user = new URLSearchParams(location.search).get("user") ?? "ann";
const headers = { "x-user": user };
const client = connect<Api>("/api", { headers });
const euros = new Intl.NumberFormat("en", {
  style: "currency",
  currency: "EUR",
});

function Expense({ id }: { id: string }): ReactNode {
  const expense = client.actor("expense", id);
  const claim = useSelector(expense, (s) => s?.context);
  const state = useSelector(expense, (s) => s?.value);
  const canApprove = useSelector(expense, (s) => s?.can({ type: "approve" }));
  const [problem, decide, isSending] = useActionState(
    (_: string, type: "approve" | "reject") => problemOf(expense.ask({ type })),
    "",
  );
  if (!claim) return null;
  return (
    <li aria-busy={isSending}>
      <div>
        <strong>{claim.purpose}</strong>
        <small>{claim.employee}</small>
      </div>
      {canApprove && claim.manager === user && (
        <form>
          <button
            type="submit"
            disabled={isSending}
            formAction={() => decide("approve")}
          >
            Approve
          </button>
          <button
            type="submit"
            className="quiet"
            disabled={isSending}
            formAction={() => decide("reject")}
          >
            Reject
          </button>
        </form>
      )}
      <b>{euros.format(claim.cents / 100)}</b>
      <span className={`state ${state}`}>{state}</span>
      {problem && <p role="alert">{problem}</p>}
    </li>
  );
}

function NewExpense({ onCreated }: { onCreated(): void }): ReactNode {
  const [problem, create, isSending] = useActionState(
    (_: string, form: FormData) => {
      // Pages on plain HTTP have no `randomUUID`.
      const key = crypto.getRandomValues(new Uint32Array(3)).join("-");
      const claim = {
        purpose: String(form.get("purpose")),
        cents: Math.round(Number(form.get("amount")) * 100),
      };
      return problemOf(
        client.actor("expense", key).create(claim).then(onCreated),
      );
    },
    "",
  );
  return (
    <form className="new" action={create}>
      <label>
        Purpose <input name="purpose" maxLength={200} required />
      </label>
      <label>
        Amount in €{" "}
        <input
          name="amount"
          type="number"
          min="0.01"
          max="1000000"
          step="0.01"
          required
        />
      </label>
      <button type="submit" disabled={isSending}>Submit</button>
      {problem && <p role="alert">{problem}</p>}
    </form>
  );
}

function App(): ReactNode {
  const status = useSelector(client.connection, ({ status }) => status);
  const [keys, setKeys] = useState<string[]>([]);
  const [problem, setProblem] = useState("");
  // A list is no actor, so the page polls it.
  const load = (): void =>
    void problemOf(listKeys().then(setKeys)).then(setProblem);
  useEffect(() => {
    load();
    const timer = setInterval(load, 2_000);
    return () => clearInterval(timer);
  }, []);
  return (
    <>
      <header>
        <h1>Expenses</h1>
        <span role="status" className={status}>
          {status !== "idle" && status}
        </span>
        <nav aria-label="User">
          {["ann", "bob", "mia"].map((name) => (
            <a key={name} href={`?user=${name}`} aria-current={name === user}>
              {name}
            </a>
          ))}
        </nav>
      </header>
      {user !== "mia" && <NewExpense onCreated={load} />}
      {problem && <p role="alert">{problem}</p>}
      <ul>{keys.map((key) => <Expense key={key} id={key} />)}</ul>
      <footer>
        {keys.length === 0 && "No expenses yet. "}Ann and Bob submit expenses,
        and Mia decides.
      </footer>
    </>
  );
}

async function listKeys(): Promise<string[]> {
  const response = await fetch("/keys", { headers });
  if (!response.ok) throw new Error(`Cannot load the list: ${response.status}`);
  return await response.json();
}

function problemOf(work: Promise<unknown>): Promise<string> {
  return work.then(() => "", ({ message }: Error) => message);
}

createRoot(document.getElementById("app")).render(<App />);
