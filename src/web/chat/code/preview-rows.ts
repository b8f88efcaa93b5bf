/*
 * Decides how many rows the preview of a text file has. Its lines are unknown until the file is read, so it
 * starts with a guess. The guess is corrected only when that does not move what the user is reading.
 */

import type { RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { FileAddress } from '../../../chat/text/file-address.ts';
import { extensionOf } from './text-file.ts';

const MAX_ROWS = 4;
/** The assumed length of a line. Even a small table has several, so its lines must be short. */
const BYTES_PER_ROW = 30;
const BYTES_PER_TABLE_ROW = 12;
/** For this long after a preview appears, the user has not begun to read, so it may still change in view. */
export const SETTLING_MS = 700;
const MAX_REMEMBERED = 500;

/** The rows of the files that have been read, by ID, oldest first. Their previews need no guess again. */
const knownRows = new Map<string, number>();

/**
 * Returns the preview's number of rows, for its style property `--rows`.
 * @param textRows the rows of the whole text; null until the file is read.
 */
export function usePreviewRows(
  block: RefObject<HTMLElement | null>,
  file: FileAddress,
  textRows: number | null,
): number {
  const [rows, setRows] = useState(() => knownRows.get(file.id) ?? guessRows(file));
  const [appearedAtMs] = useState(() => performance.now());

  useLayoutEffect(() => {
    const element = block.current;
    if (element === null || textRows === null) return undefined;

    const fittingRows = Math.min(MAX_ROWS, textRows);
    remember(file.id, fittingRows);
    if (fittingRows === rows) return undefined;

    const fit = (): void => {
      resize(element, fittingRows);
      setRows(fittingRows);
    };
    if (performance.now() - appearedAtMs < SETTLING_MS) return fit();

    // The file was slow to load, so its preview keeps the guess while it is on the screen.
    const observer = new IntersectionObserver((entries) => entries.at(-1)?.isIntersecting === false && fit());
    observer.observe(element);
    return () => observer.disconnect();
  }, [textRows, rows]);
  return rows;
}

function guessRows({ name, bytes }: FileAddress): number {
  const isTable = ['csv', 'tsv'].includes(extensionOf(name));
  const rows = Math.round(bytes / (isTable ? BYTES_PER_TABLE_ROW : BYTES_PER_ROW));
  return Math.max(1, Math.min(MAX_ROWS, rows));
}

function remember(id: string, rows: number): void {
  knownRows.set(id, rows);
  const [oldestId = ''] = knownRows.keys();
  if (knownRows.size > MAX_REMEMBERED) knownRows.delete(oldestId);
}

/** Changes a preview's height at once, so that its effect on the list can be measured. */
function resize(preview: HTMLElement, rows: number): void {
  const before = preview.getBoundingClientRect();
  preview.style.setProperty('--rows', String(rows));

  // The list is anchored at its bottom, so a change below the view shifts it. Not every browser corrects
  // that.
  const scroller = preview.closest('.scroller');
  if (scroller === null || before.top < scroller.getBoundingClientRect().bottom) return;
  const shift = preview.getBoundingClientRect().top - before.top;
  if (shift !== 0) scroller.scrollBy({ top: shift, behavior: 'instant' });
}
