/**
 * Serves the API's description, as an OpenAPI document and as a page for people. The page has no script and loads nothing.
 *
 * @module
 */
import { createHash } from "node:crypto";
import * as v from "valibot";
import type { OpenApi, Operation } from "../openapi.ts";
import { type Route, route } from "../route.ts";
import { sharedResponse } from "../../inspector/server/assets.ts";

const style =
  ":root{color-scheme:light dark}body{font:16px/1.5 system-ui,sans-serif;max-width:60rem;margin:2rem auto;padding:0 1rem}h2{margin-top:2.5rem}details{border:1px solid #8886;border-radius:.4rem;margin:.5rem 0;padding:.4rem .8rem}summary{cursor:pointer}code,pre{font:14px/1.45 ui-monospace,monospace}pre{overflow:auto;background:#8882;padding:.6rem;border-radius:.3rem}b.method{display:inline-block;min-width:4.5rem}table{border-collapse:collapse}td{padding:.2rem .8rem .2rem 0;vertical-align:top}";

export function documentRoutes(openApi: () => OpenApi): readonly Route[] {
  // Cached, because anyone may request them as often as they like.
  let json: Uint8Array<ArrayBuffer> | undefined;
  let html: Uint8Array<ArrayBuffer> | undefined;
  const encoder = new TextEncoder();
  return [
    route({
      method: "GET",
      path: "/openapi.json",
      operation: "openapi",
      summary: "Returns the description of this API in OpenAPI 3.1.",
      scope: "public",
      answers: {
        200: {
          description: "The OpenAPI document.",
          schema: v.looseObject({ openapi: v.string() }),
        },
      },
      handle() {
        json ??= encoder.encode(JSON.stringify(openApi()));
        return sharedResponse(json, { "content-type": "application/json" });
      },
    }),
    route({
      method: "GET",
      path: "/docs",
      operation: "docs",
      summary: "Shows the description of this API as a web page.",
      scope: "public",
      answers: {
        200: {
          description: "The web page.",
          mediaType: "text/html; charset=utf-8",
        },
      },
      handle() {
        html ??= encoder.encode(page(openApi()));
        return sharedResponse(html, pageHeaders);
      },
    }),
  ];
}

const styleHash = createHash("sha256").update(style).digest("base64");

/** The policy allows only the page's own style. */
const pageHeaders = {
  "content-type": "text/html; charset=utf-8",
  "content-security-policy":
    `default-src 'none'; style-src 'sha256-${styleHash}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
};

function page({ info, tags, paths }: OpenApi): string {
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      path,
      method,
      operation,
    }))
  );
  const parts = tags.map(({ name, description }) => {
    const own = operations.filter(({ operation }) =>
      operation.tags.includes(name)
    );
    return `<h2>${escaped(name)}</h2><p>${escaped(description)}</p>${
      own.map(operationPart).join("")
    }`;
  });
  const title = `${info.title} ${info.version}`;
  return `<!doctype html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>${
    escaped(title)
  }</title><style>${style}</style></head><body><h1>${escaped(title)}</h1><p>${
    escaped(info.description)
  } For programs: <a href="openapi.json">openapi.json</a>.</p>${
    parts.join("")
  }</body></html>`;
}

function operationPart(
  { path, method, operation }: {
    readonly path: string;
    readonly method: string;
    readonly operation: Operation;
  },
): string {
  const { summary, parameters = [], requestBody, responses } = operation;
  const rows = [
    ...parameters.map(({ name, description = "in the path" }) =>
      row(name, description)
    ),
    ...Object.entries(responses).map(([status, { description }]) =>
      row(status, description)
    ),
  ];
  return `<details><summary><b class="method">${method.toUpperCase()}</b> <code>${
    escaped(path)
  }</code> ${escaped(summary)}</summary><table>${rows.join("")}</table>${
    requestBody ? schemaPart("Body", requestBody) : ""
  }${schemaPart("Responses", successes(responses))}</details>`;
}

function successes(responses: Operation["responses"]): object {
  const own = Object.entries(responses).filter(([status]) => status < "300");
  return Object.fromEntries(own.map(([status, { content }]) => [
    status,
    content,
  ]));
}

function schemaPart(title: string, value: object): string {
  return `<p>${title}</p><pre>${escaped(JSON.stringify(value, null, 2))}</pre>`;
}

function row(name: string, text: string): string {
  return `<tr><td><code>${escaped(name)}</code></td><td>${
    escaped(text)
  }</td></tr>`;
}

function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;").replaceAll('"', "&quot;");
}
