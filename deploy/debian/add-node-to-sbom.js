// Prints the Debian package's SBOM, which is the npm package's with Node.js added.
// Usage: node add-node-to-sbom.js SBOM NODE_VERSION NODE_ORIGIN
import { readFileSync } from 'node:fs';
import process from 'node:process';

const [file, version, origin] = process.argv.slice(2);
const sbom = JSON.parse(readFileSync(file, 'utf8'));

const node = {
  type: 'platform',
  name: 'node',
  version,
  'bom-ref': `node@${version}`,
  description: origin,
  licenses: [{ license: { id: 'MIT' } }],
  cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`,
  purl: `pkg:generic/node@${version}`,
};
sbom.components.push(node);

const conclave = sbom.dependencies.find(({ ref }) => ref === sbom.metadata.component['bom-ref']);
conclave.dependsOn.push(node['bom-ref']);

console.log(JSON.stringify(sbom, null, 2));
