/**
 * What appears above the page: dialogs, and where to drop a file.
 *
 * @module
 */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { Palette } from "../palette/palette.tsx";
import { isDragging, takeDroppedFiles } from "../timeline/files.ts";
import { isHelpOpen, isPaletteOpen } from "./commands.ts";
import { Help } from "./help.tsx";

export function Overlays(): JSX.Element {
  useEffect(takeDroppedFiles, []);
  return (
    <>
      {isPaletteOpen.value && <Palette />}
      {isHelpOpen.value && <Help />}
      {isDragging.value && (
        <p class="drop-here">Drop the recording to open it</p>
      )}
    </>
  );
}
