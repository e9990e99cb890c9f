import process from "node:process";

export const port = Number(process.env.PORT ?? 3000);

/** Contains the port, so that you can tell which terminal runs a board. */
export const nodeName = `node-${port}@127.0.0.1`;
