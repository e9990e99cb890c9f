/**
 * The charts of all machines of the project, and of one that uses every feature.
 *
 * @module
 */
import { type ChartNode, chartOf } from "../../../src/inspector/chart/chart.ts";
import { type Logic, supervisor } from "../../../src/otp/mod.ts";
import { filesUnder } from "../../architecture/source.ts";
import { everythingMachine } from "./everything.ts";

/** All charts, ordered by the names of their files. */
export async function allCharts(): Promise<readonly ChartNode[]> {
  const charts: ChartNode[] = [];
  for (const path of filesUnder(["actors"])) {
    const file = path.slice("actors/".length, -".ts".length);
    // A bundler includes every file that matches this pattern, so it must name the extension.
    const exports: Record<string, unknown> = await import(
      `../../../actors/${file}.ts`
    );
    for (const [name, machine] of Object.entries(exports)) {
      const chart = name.endsWith("Machine") && chartOf(machine as Logic);
      if (chart) charts.push(chart);
    }
  }
  const ofSupervisor = supervisor({
    id: "supervisor",
    strategy: "one_for_one",
  });
  return [...charts, chartOf(ofSupervisor)!, chartOf(everythingMachine)!];
}
