/** @jsxRuntime automatic */
/** @jsxImportSource react */
/** @jsxImportSourceTypes @types/react */
import { useSelector } from "@xstate/react";
// @ts-types="@types/react"
import { type ReactNode, useEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { connect } from "rookery/client";
import type { Api } from "./api.ts";
import type { Direction, Square } from "./room.ts";

// This file is checked together with the server, without the types of the DOM.
declare const document: { getElementById(id: string): Element };

const query = new URLSearchParams(location.search);
const me = query.get("player") ?? "", key = query.get("room") ?? "";
const isName = (text: string): boolean => /^\w{1,12}$/.test(text);

const client = connect<Api>("/api", {
  headers: { "x-player": isName(me) ? me : "guest" },
});

const arrows = { left: "←", up: "↑", down: "↓", right: "→" };

function Lobby(): ReactNode {
  const rooms = useSelector(client.actor("lobby", "main"), (s) => s?.rooms);
  const [chosen, choose] = useState("hall");
  const name = {
    required: true,
    pattern: "\\w{1,12}",
    title: "Up to 12 letters from a to z, or digits",
  };
  return (
    <>
      <h1>Coins</h1>
      <form>
        <label>
          Your name <input name="player" defaultValue={me} {...name} />
        </label>
        <label>
          Room
          <input
            name="room"
            value={chosen}
            onChange={(event) => choose(Reflect.get(event.target, "value"))}
            {...name}
          />
        </label>
        <button type="submit">Play</button>
        <h2>Rooms</h2>
        {rooms?.length === 0 && <p>Nobody is playing yet.</p>}
        <ul>
          {rooms?.toSorted((a, b) => a.room.localeCompare(b.room)).map((
            { room, players },
          ) => (
            <li key={room}>
              <button type="submit" onClick={() => choose(room)}>
                Join {room}
              </button>{" "}
              {players} playing
            </li>
          ))}
        </ul>
      </form>
    </>
  );
}

function Room(): ReactNode {
  const room = client.actor("room", key);
  const game = useSelector(room, (snapshot) => snapshot);
  const [failure, setFailure] = useState("");
  function move(direction: Direction): void {
    setFailure("");
    room.send({ type: "move", direction })
      .catch((error: Error) => setFailure(`A move was lost: ${error.message}`));
  }
  useEffect(() => {
    function press(event: Event): void {
      const [, name] = /^Arrow(.+)/.exec(Reflect.get(event, "key")) ?? [];
      if (name === undefined) return;
      event.preventDefault();
      move(name.toLowerCase() as Direction);
    }
    addEventListener("keydown", press);
    return () => removeEventListener("keydown", press);
  }, []);
  const at = ({ x, y }: Square) => ({ gridArea: `${y + 1} / ${x + 1}` });
  return (
    <>
      <h1>Room {key}</h1>
      <p aria-live="polite">
        Runs on <b>{game?.node ?? "…"}</b>
      </p>
      <a href={`?player=${me}`}>Back to the lobby</a>
      <div className="board" role="img" aria-label="The board">
        {game && <b className="coin" style={at(game.coin)} />}
        {game?.players.map((player) => (
          <b
            key={player.name}
            className={player.name === me ? "me" : ""}
            style={at(player)}
          >
            {player.name.slice(0, 2)}
          </b>
        ))}
      </div>
      <div className="arrows">
        {Object.entries(arrows).map(([direction, arrow]) => (
          <button
            type="button"
            key={direction}
            aria-label={`Move ${direction}`}
            onClick={() => move(direction as Direction)}
          >
            {arrow}
          </button>
        ))}
      </div>
      <p role="alert">{failure}</p>
      <ul aria-label="Players">
        {game?.players.map(({ name, coins, steps }) => (
          <li key={name}>{name}: coins {coins}, steps {steps}</li>
        ))}
      </ul>
    </>
  );
}

function App(): ReactNode {
  const status = useSelector(client.connection, ({ status }) => status);
  return (
    <>
      {isName(me) && isName(key) ? <Room /> : <Lobby />}
      <p role="status">{status === "reconnecting" && "Reconnecting…"}</p>
    </>
  );
}

createRoot(document.getElementById("app")).render(<App />);
