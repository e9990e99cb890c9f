/**
 * The content of events: records of orders, since JSON takes far longer for those than for one long string.
 *
 * @module
 */

/** The size of a record as JSON, on average. */
const recordBytes = 98;

const letters = "eeeaaiioouttnnssrrhldcmfpgwybvk";
const made = new Map();
let seed = 1;

/** Objects of about `size` bytes each, and 1 MB together. They are the same in each run. */
export function samplesOf(size) {
  const rows = Math.round(size / recordBytes);
  const sample = () => rows > 1 ? { rows: times(rows, record) } : record();
  if (!made.has(size)) made.set(size, times(Math.ceil(1e6 / size), sample));
  return made.get(size);
}

function record() {
  return {
    id: below(2 ** 31).toString(16),
    at: 1.79e12 + below(1e8),
    state: ["open", "paid", "sent"][below(3)],
    price: below(1e5) / 100,
    note: times(3, word).join(" "),
  };
}

function word() {
  return times(3 + below(7), () => letters[below(letters.length)]).join("");
}

function times(length, make) {
  return Array.from({ length }, make);
}

function below(limit) {
  seed = seed * 48_271 % 2_147_483_647;
  return seed % limit;
}
