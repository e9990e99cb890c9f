/**
 * The page is checked together with the server, without the types of the DOM. These are the parts that it uses.
 *
 * @module
 */
declare global {
  interface HTMLElement {
    readonly clientWidth: number;
    readonly clientHeight: number;
    readonly scrollLeft: number;
    readonly scrollTop: number;
    focus(): void;
    matches(selector: string): boolean;
    getBoundingClientRect(): { x: number; y: number };
    setPointerCapture(pointerId: number): void;
  }
  interface HTMLInputElement {
    readonly value: string;
  }
  interface HTMLTextAreaElement {
    readonly value: string;
    readonly selectionStart: number;
    readonly selectionEnd: number;
    setSelectionRange(start: number, end: number): void;
  }
}

export {};
