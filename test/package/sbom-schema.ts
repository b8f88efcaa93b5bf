/* Reads an SBOM, and validates it against the schema of CycloneDX. */

import { createRequire } from 'node:module';
import { expect } from 'vitest';

/** Loads the library's schemas and its peer, Ajv. Its own validator needs one more package, for emails. */
const fromLibrary = createRequire(
  createRequire(import.meta.url).resolve('@cyclonedx/cyclonedx-library/package.json'),
);
const schema = (name: string): unknown => fromLibrary(`./res/schema/${name}.SNAPSHOT.schema.json`);

const Ajv = fromLibrary('ajv') as new (options: object) => {
  validate(schema: unknown, data: unknown): boolean;
  readonly errors: unknown;
};
const ajv = new Ajv({
  strict: false,
  // Formats apply to dates, links and emails, which these SBOMs don't have.
  validateFormats: false,
  schemas: {
    'http://cyclonedx.org/schema/spdx.SNAPSHOT.schema.json': schema('spdx'),
    'http://cyclonedx.org/schema/jsf-0.82.SNAPSHOT.schema.json': schema('jsf-0.82'),
  },
});

interface Component {
  readonly name: string;
  readonly version: string;
  readonly purl: string;
}

/** @throws if the SBOM is not valid CycloneDX 1.6. */
export function componentsOf(text: string): readonly Component[] {
  const sbom = JSON.parse(text) as { components: Component[] };
  ajv.validate(schema('bom-1.6'), sbom);
  expect(ajv.errors).toBeNull();
  return sbom.components;
}
