/* The entry point of the script that computes QR codes. It is bundled on its own, for `code-dialog.tsx`. */

export { encode } from 'uqr';
