/*
 * Handles whatever is dropped anywhere on the page. Files, links and text go to a composer. Left alone, the
 * browser would open them in place of the chat.
 */

import { say } from '../i18n/say.ts';
import { filesOf } from '../session/read-file.ts';
import { announce } from '../ui/announce.ts';

/** The panels (conversation and thread) that accept files now, each with its function to attach them. */
export const dropZones = new Map<Element, (files: readonly File[]) => void>();

/** Marks a drag that began on this page, such as a picture dragged by accident. It attaches nothing. */
const OWN_DRAG = `application/x-drag-${Math.random()}`;
const REFUSAL_MS = 5_000;

export function listenForDrops(): void {
  addEventListener('dragstart', ({ dataTransfer }) => dataTransfer?.setData(OWN_DRAG, 'yes'));
  for (const type of ['dragenter', 'dragover', 'drop'] as const) addEventListener(type, onDrag);
  // Without a next element, the drag has left the window or was cancelled.
  addEventListener('dragleave', ({ relatedTarget }) => relatedTarget ?? highlight(undefined));
}

function onDrag(event: DragEvent): void {
  const { dataTransfer, target, type } = event;
  if (dataTransfer === null || dataTransfer.types.includes(OWN_DRAG) || !(target instanceof Element)) return;

  // A field inserts text by itself.
  const hasFiles = dataTransfer.types.includes('Files');
  if (!hasFiles && target.matches(':read-write')) return;
  event.preventDefault();

  const dialog = document.querySelector('dialog:modal');
  const zone = dialog === null ? zoneFor(target) : undefined;
  highlight(hasFiles && type !== 'drop' ? zone : undefined);
  if (type !== 'drop') return;

  if (dialog !== null) return refuse(say('Close this dialog, then try again.'), dialog);
  if (zone === undefined) return refuse(say('Drop it into a conversation where you can write.'));

  const files = filesOf(dataTransfer);
  if (files.length > 0) return dropZones.get(zone)?.(files);

  // Some mail programs announce a file, but hand over nothing.
  const text = dataTransfer.getData('text/plain') || dataTransfer.getData('text/uri-list');
  if (text === '') return refuse(say('The browser received no file. Save it first, then drop it again.'));
  zone.querySelector<HTMLElement>('.composer textarea')?.focus();
  document.execCommand('insertText', false, text);
}

/** Returns the zone under the pointer. Elsewhere, as over the sidebar, it is the first visible one. */
function zoneFor(target: Element): Element | undefined {
  const isVisible = (it: Element): boolean =>
    it.clientWidth > 0 && getComputedStyle(it).visibility === 'visible';
  const zone =
    target.closest('.conversation') ?? [...document.querySelectorAll('.conversation')].find(isVisible);
  return zone !== undefined && dropZones.has(zone) ? zone : undefined;
}

function highlight(chosen: Element | undefined): void {
  for (const zone of document.querySelectorAll('.conversation'))
    zone.toggleAttribute('data-dropping', zone === chosen);
}

function refuse(reason: string, parent: Element = document.body): void {
  const notice = document.createElement('p');
  notice.className = 'drop-refusal';
  notice.textContent = reason;

  document.querySelector('.drop-refusal')?.remove();
  parent.append(notice);
  announce(reason);
  setTimeout(() => notice.remove(), REFUSAL_MS);
}
