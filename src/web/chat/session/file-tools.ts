/*
 * The entry point of the script that looks into files. It is bundled on its own, so it must not import the
 * page's state or texts. `load-file-tools.ts` loads it.
 */

export { previewOf } from '../code/preview-text.ts';
export { prepare } from './prepare-file.ts';
