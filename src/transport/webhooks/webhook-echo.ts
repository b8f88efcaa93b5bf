/* Prepares the fields of a request for its response, so that a script can send them back as an edit. */

import { isObject, type Fields } from '../../chat/text/webhook-fields.ts';

/** Deeper than anything that is posted. `JSON.stringify` throws at a few thousand levels. */
const MAX_LEVELS = 64;

/** Returns the fields that have a value. It removes what is nested too deeply, also from its argument. */
export function echoOf(fields: Fields): Fields {
  prune(fields, 0);
  return Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined && value !== null),
  );
}

function prune(parent: Record<string, unknown>, level: number): void {
  for (const key of Array.isArray(parent) ? parent.keys() : Object.keys(parent)) {
    const child = parent[key];
    if (!isObject(child)) continue;

    if (level < MAX_LEVELS) prune(child, level + 1);
    else parent[key] = null;
  }
}
