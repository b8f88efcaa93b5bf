import { folded } from '../../../chat/text/search-terms.ts';

/** The nearest valid room name: `hut weekend` is `#hut-weekend`, and `Büro & Küche` is `#Buro-Kuche`. Letters of other scripts stay, and make it invalid. */
export function roomName(typed: string): string {
  const name = typed
    .normalize('NFC')
    .replaceAll(/(?![a-z])\p{Script=Latin}/giu, (letter) =>
      letter === letter.toLowerCase() ? folded(letter) : folded(letter).toUpperCase(),
    );
  const words = name.replaceAll(/['’]/g, '').match(/[\p{L}\p{M}\p{N}_.-]+/gu) ?? [];
  return `#${words.join('-')}`;
}
