import { plantedByUs, type Mutant } from '../mutant.ts';

const AGENT = 'src/transport/outgoing/agent.ts';
const OUTGOING_TEST = 'test/transport/outgoing/outgoing-https.test.ts';
const PROVIDER_TEST = 'test/transport/sso/provider-differences.ci.test.ts';

/** Planted bugs in a node's requests to the outside, and in how it reads the replies. */
export const outgoingBugs: readonly Mutant[] = [
  {
    name: 'direct-connection-to-private-name',
    origin: plantedByUs,
    breaks: "A push address whose name resolves to a private address reaches the node's own network.",
    file: AGENT,
    find: '{ lookup: publicLookup }',
    replace: '{}',
    heldBy: OUTGOING_TEST,
  },
  {
    name: 'private-address-through-proxy',
    origin: plantedByUs,
    breaks: "A private address is sent to the proxy, and so reaches the proxy's own network.",
    file: AGENT,
    find: "reach !== 'any' && isPrivateHost(target.hostname)",
    replace: 'false',
    heldBy: OUTGOING_TEST,
  },
  {
    name: 'discovered-host-counts-as-issuer',
    origin: plantedByUs,
    breaks: 'A discovery document can direct a node to a private address behind the proxy.',
    file: 'src/transport/sso/provider.ts',
    find: "? 'any' : 'private-if-direct'",
    replace: "? 'any' : 'any'",
    heldBy: PROVIDER_TEST,
  },
  {
    name: 'sign-in-without-address',
    origin: plantedByUs,
    breaks: 'While UserInfo fails, a user gets a second account instead of the one with their address.',
    file: 'src/transport/sso/claims.ts',
    find: "!hasRequiredClaim || !('email' in idToken)",
    replace: '!hasRequiredClaim',
    heldBy: PROVIDER_TEST,
  },
];
