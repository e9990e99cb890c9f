/** @jsxRuntime automatic */
/** @jsxImportSource react */
/** @jsxImportSourceTypes @types/react */
// @ts-types="@types/react"
import { type ReactNode, useEffect, useState } from "react";
import type { listBoards } from "../api.ts";
import { me } from "./user.ts";

/** What `isName` accepts, apart from names that are blank. */
const nameRules = {
  required: true,
  maxLength: 40,
  pattern: "(?=.*\\S)\\P{Cc}+",
  title: "A name of up to 40 characters, without tabs",
};

export function Boards(): ReactNode {
  const [boards, setBoards] = useState<
    Awaited<ReturnType<typeof listBoards>>
  >();
  const [failure, setFailure] = useState("");
  useEffect(() => {
    fetch("/boards").then((response) => response.json()).then(
      setBoards,
      () => setFailure("The boards can't be listed at the moment."),
    );
  }, []);
  return (
    <main className="home">
      <title>Whiteboard</title>
      <h1>Whiteboard</h1>
      <p>Open a board in two windows, and work on it together.</p>
      <form>
        <label>
          Your name
          <input
            defaultValue={me}
            {...nameRules}
            onChange={({ target }) => sessionStorage.name = target.value.trim()}
          />
        </label>
        <label>
          Board
          <input
            name="board"
            defaultValue="Launch plan"
            {...nameRules}
          />
        </label>
        <button type="submit" className="primary">Open</button>
      </form>
      <h2>Boards</h2>
      {boards?.length === 0 && <p>There are none yet.</p>}
      <p role="alert">{failure}</p>
      <ul>
        {boards?.map(({ key, notes, colours }) => (
          <li key={key}>
            <a href={`?board=${encodeURIComponent(key)}`}>
              <span className="preview dots">
                {colours?.match(/\w+/g)?.map((colour, at) => (
                  <i key={at} className={colour} />
                ))}
              </span>
              <b>{key}</b>{" "}
              <small>{notes === 1 ? "1 note" : `${notes} notes`}</small>
            </a>
          </li>
        ))}
      </ul>
    </main>
  );
}
