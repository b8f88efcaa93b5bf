/*
 * Conclave's logo: a C that is also a speech bubble, with a dot that closes the circle. The icons in
 * `../static` show the same drawing. The pages draw it inline, so that it appears while their node is down.
 */

import type { JSX } from 'preact';

/** The logo is decorative, so the text beside it must provide the name. `size` is in pixels. */
export const Logo = ({ size }: { readonly size: number }): JSX.Element => (
  <svg class="logo" width={size} height={size} viewBox="0 0 64 64" aria-hidden="true">
    <rect width="64" height="64" rx="15" fill="#2f5bd8" />
    <path d="M41 19a15 15 0 1 0 0 24" fill="none" stroke="#fff" stroke-width="9" stroke-linecap="round" />
    <path d="M15 38l-3 11.5q-.4 2 1.5 1.5L26 48z" fill="#fff" />
    <circle cx="48" cy="31" r="5.5" fill="#ffc247" />
  </svg>
);
