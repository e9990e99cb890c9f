/**
 * A machine with 40 states in parts, some of them parallel, for tests of large charts.
 *
 * @module
 */
import { createMachine } from "xstate";
import type { Logic } from "../../../src/otp/mod.ts";

/** Target states by event, by state. The first state is the initial one. */
type Steps = Readonly<Record<string, Readonly<Record<string, string>>>>;

function part(steps: Steps, more: Readonly<Record<string, unknown>> = {}) {
  return {
    initial: Object.keys(steps)[0],
    states: Object.fromEntries(
      Object.entries(steps).map(([state, on]) => [state, { on }]),
    ),
    ...more,
  };
}

export const shop: Logic = createMachine(
  {
    id: "shop",
    initial: "browsing",
    states: {
      browsing: part(
        {
          home: { open: "category", search: "results" },
          results: { open: "product" },
          category: { open: "product" },
          product: { reviews: "reviews", compare: "compare", wish: "wishes" },
          reviews: { back: "product" },
          compare: { back: "product" },
          wishes: { back: "home" },
        },
        { on: { add: "cart" } },
      ),
      cart: part(
        {
          empty: { fill: "filled" },
          filled: { coupon: "coupon", estimate: "shipping", clear: "empty" },
          coupon: { check: "checked" },
          checked: { back: "filled" },
          shipping: { back: "filled" },
        },
        { on: { checkout: "checkout", browse: "browsing" } },
      ),
      checkout: {
        type: "parallel",
        on: { paid: "thanks", cancel: "cart", expire: "expired" },
        states: {
          address: part({
            unknown: { type: "typing" },
            typing: { submit: "validating" },
            validating: { found: "confirmed", unsure: "suggested" },
            suggested: { accept: "confirmed" },
            confirmed: { edit: "typing" },
          }),
          payment: part({
            choosing: { card: "card" },
            card: { pay: "authorising" },
            authorising: { challenge: "threeDS", authorise: "authorised" },
            threeDS: { code: "authorised", fail: "declined" },
            declined: { retry: "card" },
            authorised: {},
          }),
          fraud: part({
            idle: { score: "scoring" },
            scoring: { clear: "cleared", doubt: "manual" },
            manual: { pass: "cleared", reject: "blocked" },
            cleared: {},
            blocked: {},
          }),
        },
      },
      thanks: { on: { ship: "fulfilment" } },
      fulfilment: part(
        {
          picking: { next: "packing" },
          packing: { next: "labelled" },
          labelled: { next: "handedOver" },
          handedOver: { next: "inTransit" },
          inTransit: { next: "outForDelivery" },
          outForDelivery: { next: "delivered" },
          delivered: { return: "returned" },
          returned: { refund: "refunded" },
          refunded: {},
        },
        { on: { finish: "browsing", lose: "error" } },
      ),
      expired: { on: { login: "cart" } },
      error: { on: { retry: "fulfilment" } },
    },
  } as const,
);
