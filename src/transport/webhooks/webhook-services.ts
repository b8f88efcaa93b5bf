/* What the holder of a webhook's code can do. The routes of all three APIs share one set of these. */

import { CreatorLimits } from './creator-limits.ts';
import type { ClientAddresses } from '../http/http-gate.ts';
import { HookPoster } from './webhook-poster.ts';
import { HookRefusals } from './webhook-refusals.ts';
import { HookRooms } from './webhook-rooms.ts';
import { HookSenders, type HookSource } from './webhook-senders.ts';
import { HookUploads } from './webhook-uploads.ts';

export interface HookServices {
  readonly senders: HookSenders;
  readonly rooms: HookRooms;
  readonly uploads: HookUploads;
  readonly refusals: HookRefusals;
  readonly poster: HookPoster;
}

export function hookServices(source: HookSource, addresses: ClientAddresses): HookServices {
  const creators = new CreatorLimits();
  const senders = new HookSenders(source, addresses);
  const rooms = new HookRooms(senders);
  const uploads = new HookUploads(source, senders, creators);
  const refusals = new HookRefusals(source);
  const poster = new HookPoster(source, senders, rooms, creators, refusals);
  return { senders, rooms, uploads, refusals, poster };
}
