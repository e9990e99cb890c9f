import process from "node:process";

export const port = Number(process.env.PORT ?? 3000);

/** Contains the port, so that you can tell which terminal runs a room. */
export const nodeName = `game-${port}@127.0.0.1`;
