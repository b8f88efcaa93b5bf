/* Checks the JSON Schema of the configuration file, which editors use, and the example configurations. */

import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { ClusterFileSchema, clusterJsonSchema } from '../../src/config/cluster-schema.ts';
import { loadConfig } from '../../src/config/load-config.ts';

const fromRoot = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const examples = readdirSync(fromRoot('examples')).filter((name) => name.endsWith('.config.json'));

interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly additionalProperties?: boolean;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
}

/**
 * The keys that release 0.3.0 knows, by group. A joining node copies the cluster's settings, and a 0.3.0 node
 * rejects unknown keys, so newer keys must have no default.
 */
const KEYS_OF_0_3_0 = JSON.parse(
  readFileSync(fromRoot('test/config/keys-of-0.3.0.json'), 'utf8'),
) as Readonly<Record<string, readonly string[]>>;

const WITHOUT_DEFAULT = ['$schema', 'nodes', 'signUp', 'firstInvitationHash', 'site'];

describe('cluster.schema.json', () => {
  it('describes every key, has no defaults for keys newer than 0.3.0, and rejects unknown keys', () => {
    const root = clusterJsonSchema() as JsonSchema;
    for (const [key, schema] of Object.entries(root.properties ?? {})) {
      expect(schema.description, key).toBeTruthy();
      expect(schema.default === undefined, key).toBe(WITHOUT_DEFAULT.includes(key));
      for (const [fieldKey, field] of Object.entries(schema.properties ?? {})) {
        expect(field.description, `${key}.${fieldKey}`).toBeTruthy();
        const wasKnown = KEYS_OF_0_3_0[key]?.includes(fieldKey) === true;
        const rule = wasKnown ? 'keeps its default' : 'is optional() and has no default()';
        expect(field.default !== undefined, `${key}.${fieldKey} ${rule}`).toBe(wasKnown);
      }
      if (schema.type === 'object') expect(schema.additionalProperties, key).toBe(false);
    }
    expect(root.additionalProperties).toBe(false);
  });
});

describe('example configurations', () => {
  it('are five-nodes and three-machines', () => {
    expect(examples).toEqual(['five-nodes.config.json', 'three-machines.config.json']);
  });

  it.each(examples)('%s is valid and refers to the schema', (name) => {
    const path = fromRoot(`examples/${name}`);
    const raw = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
    expect(ClusterFileSchema.safeParse(raw).success).toBe(true);
    expect(raw['$schema']).toBe('../cluster.schema.json');
    expect([3, 5]).toContain(loadConfig(path).nodes.length);
  });
});
