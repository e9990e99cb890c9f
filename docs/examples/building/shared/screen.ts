// The wall panel's display. It is checked together with the server, without the types of the DOM.
declare const document: {
  querySelector(selector: string): { textContent: string; onclick(): void };
};

const state: Record<string, unknown> = {};

export function show(part: Record<string, unknown>) {
  Object.assign(state, part);
  document.querySelector("pre").textContent = JSON.stringify(state, null, 1);
}

export function onButton(command: () => Promise<unknown>) {
  const output = document.querySelector("output");
  document.querySelector("button").onclick = async () => {
    output.textContent = "";
    output.textContent = await command().then(
      (value) => `lamp: ${value}`,
      (error) => `failed: ${error.message}`,
    );
  };
}
