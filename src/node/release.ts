import packageJson from '../../package.json' with { type: 'json' };
import { FLOOR } from '../chat/version-table.ts';
import { RULES, type Rules } from '../chat/versions.ts';
import { DEFAULT_SUPPORTED_VERSIONS, type SupportedVersions } from '../raft/driver/versions.ts';

/** What differs between releases of Conclave during a rolling upgrade. */
export interface Release {
  /** The version that `status` shows. */
  readonly version: string;
  /** The data formats that it reads and writes. */
  readonly program: SupportedVersions;
  /** All versions of the chat rules that it supports, oldest first. */
  readonly rules: readonly Rules[];
}

/**
 * `behaviour` is the newest version of the chat's rules, the code that decides each command. Data format N
 * goes with version N of the rules, and the formats differ only in the chat's state.
 */
export const THIS_RELEASE: Release = {
  version: packageJson.version,
  program: {
    ...DEFAULT_SUPPORTED_VERSIONS,
    reads: { lowest: 1, highest: RULES.length },
    behaviour: RULES.length,
    floor: FLOOR,
  },
  rules: RULES,
};
