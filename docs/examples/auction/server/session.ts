/** A placeholder for your login: it believes any name. Replace it before you deploy. */
import express, { type Router } from "express";
import * as v from "valibot";

export interface User {
  id: string;
  /** Visitors have none. */
  name?: string;
}

const userName = v.pipe(v.string(), v.trim(), v.nonEmpty(), v.maxLength(40));
const cookieOptions = { httpOnly: true, sameSite: "lax" } as const;

export function userOf(header?: string | null): User {
  const cookies = cookiesOf(header);
  const name = cookies.get("name");
  return v.is(userName, name)
    ? { id: `user ${name}`, name }
    : { id: `visitor ${cookies.get("visitor")}` };
}

export const session: Router = express.Router()
  .get("/", ({ headers: { cookie } }, response) => {
    // Limits apply per user, so each visitor needs an id.
    if (!cookiesOf(cookie).has("visitor")) {
      response.cookie("visitor", crypto.randomUUID(), cookieOptions);
    }
    response.set("cache-control", "no-store").json({
      name: userOf(cookie).name,
    });
  })
  .put("/", express.text(), ({ body }, response) => {
    const { success, output } = v.safeParse(userName, body);
    if (success) response.cookie("name", output, cookieOptions).end();
    else response.status(400).send("Enter a name of 1 to 40 characters.");
  })
  .delete("/", (_, response) => response.clearCookie("name").end());

function cookiesOf(header?: string | null): URLSearchParams {
  return new URLSearchParams(
    header?.replaceAll("&", "%26").replace(/; */g, "&"),
  );
}
