import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const CREDENTIAL_CHANGES = 'test/transport/peers/credential-changes.ci.test.ts';
const REPEATED_FAULTS = 'test/transport/peers/repeated-faults.ci.test.ts';

/** Planted bugs in the connections between nodes. Most need two secrets, two peers or two faults. */
export const linkBugs: readonly Mutant[] = [
  {
    name: 'link-fallbacks-never-used-up',
    origin: plantedByUs,
    breaks: 'A link whose secrets are both refused spins on the second, and reports nothing.',
    file: 'src/transport/peers/outgoing-connection.ts',
    find: 'const next = this.#untried.next().value;',
    replace: 'const next = this.#untried.next().value ?? this.#options.credentials?.()[1];',
    heldBy: CREDENTIAL_CHANGES,
  },
  {
    name: 'link-dials-retired-secret',
    origin: shippedBy('Conclave', '1.2.0'),
    breaks: 'A node falls back to a secret that was retired during its first handshake.',
    file: 'src/transport/peers/outgoing-connection.ts',
    find: 'credentialsToTry(() => options.credentials?.() ?? PLAIN)',
    replace: '[...(options.credentials?.() ?? PLAIN)].values()',
    heldBy: CREDENTIAL_CHANGES,
  },
  {
    name: 'link-http-outlives-its-secret',
    origin: shippedBy('Conclave', '1.2.0'),
    breaks: 'A node keeps serving files on a connection whose secret it has retired.',
    file: 'src/transport/peers/incoming-links.ts',
    find: 'this.#httpSockets.set(socket, credential);',
    replace: '',
    heldBy: CREDENTIAL_CHANGES,
  },
  {
    name: 'link-second-peer-keeps-secret',
    origin: plantedByUs,
    breaks: 'Retiring a secret disconnects only the first of the peers that used it.',
    file: 'src/transport/peers/incoming-links.ts',
    find: 'if (!this.#isAccepted(credential)) connection.close(',
    replace: 'if (!this.#isAccepted(credential)) return connection.close(',
    heldBy: REPEATED_FAULTS,
  },
  {
    name: 'link-second-refusal-silent',
    origin: plantedByUs,
    breaks: 'A refusal is not reported if the same one preceded the last connection.',
    file: 'src/transport/peers/peer-links.ts',
    find: 'this.#reportedFailures = new Set();',
    replace: '',
    heldBy: REPEATED_FAULTS,
  },
];
