export async function register() {
  if (process.env.NEXT_RUNTIME === "nodejs") {
    const { cluster } = await import("./cluster");
    await cluster();
  }
}
