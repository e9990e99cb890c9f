// All that `deno test` finds without a path. It would otherwise check types for a minute, and run one file at a time.
console.error(`
Run Rookery's tests with one of these commands:

  deno task test                 a test of each feature, in about a minute
  deno task test:all             all tests
  deno test -A --no-check FILE   one file
`);
Deno.exit(1);
