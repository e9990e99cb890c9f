/** @jsxRuntime automatic */
/** @jsxImportSource react */
/** @jsxImportSourceTypes @types/react */
import { createRoot } from "react-dom/client";
import { isName } from "../notes.ts";
import { Board } from "./board.tsx";
import { Boards } from "./boards.tsx";
import "./dom.ts";

declare const document: { getElementById(id: string): Element };

const name = new URLSearchParams(location.search).get("board")?.trim() ?? "";

createRoot(document.getElementById("app")).render(
  isName(name) ? <Board name={name} /> : <Boards />,
);
