/**
 * Reads from source code which fields it compares by identity. Nothing can observe that while the code runs.
 *
 * @module
 */

/** Such as `plan` in `context.plan`, and `seats[]` in `context.seats[at]`. An event isn't copied. */
const last = String.raw`(?<![\w$]|\bevent\.)([\w$]+)(\[[^\]]{0,80}\])?`;
const path = String.raw`(?:[\w$]+(?:\[[^\]]{0,80}\])?\??\.)*${last}`;
const noLiteral = String
  .raw`(?!(?:null|undefined|void|true|false)\b|[\s\d"'\x60!-])`;

const comparisons = [
  String.raw`${last}\s*[!=]==?(?!=)\s*${noLiteral}`,
  String.raw`[!=]=\s*${path}`,
  String.raw`\b(?:switch|Object\.is)\s*\(\s*${path}`,
  String.raw`\bObject\.is\([^,]{0,80},\s*${path}`,
  String.raw`\.(?:includes|indexOf|has|get)\(\s*${path}\s*\)`,
  String.raw`(?<![\w$])([\w$]+)(\??\.)(?:includes|indexOf|has|get|delete)\(`,
].map((source) => new RegExp(source, "g"));

/** The names of the compared fields. One ends with `[]` if the field's members are compared. */
export function comparedIn(code: string): readonly string[] {
  return comparisons.flatMap((pattern) => [...code.matchAll(pattern)])
    .map(([, name, member]) => member ? `${name}[]` : name!);
}
