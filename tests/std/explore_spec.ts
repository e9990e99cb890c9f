import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { FakeTime } from "@std/testing/time";
import {
  findsBugAndPassesTwin,
  reportsAssertionInFake,
} from "../npm/explore_program.ts";

describe("explore", { permissions: "none" }, () => {
  it("finds a bug, and passes its twin", async () => {
    await findsBugAndPassesTwin(assertEquals);
  });

  it("reports a failed assertion in a fake", async () => {
    await reportsAssertionInFake(assertEquals);
  });

  it("works under FakeTime", async () => {
    using _time = new FakeTime();
    await findsBugAndPassesTwin(assertEquals);
  });
});
