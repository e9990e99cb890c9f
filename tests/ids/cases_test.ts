import { testKinds } from "../postpone/cluster.ts";
import { cases } from "./cases.ts";

for (const { kinds, sentence, run } of cases) testKinds(kinds, sentence, run);
