/* Lets the schema of a setting carry its scope, which says how a change of the setting takes effect. */

import { z } from 'zod';

/**
 * - `reload`: each node takes it from its own file, and applies an edit at once.
 * - `restart`: each node takes it from its own file, and an edit waits for the node's next start.
 * - `shared`: the cluster stores it for all nodes, and `conclave settings` changes it. The file gives only
 *   the initial value.
 * - `new-cluster`: a new cluster copies it into the chat's state. After that, an edit has no effect.
 */
export type Scope = 'reload' | 'restart' | 'shared' | 'new-cluster';

/** A registry of its own, because what zod's global one holds would appear in `cluster.schema.json`. */
const scopes = z.registry<{ readonly scope: Scope }>();

/** Declares the scope of a setting, and returns its schema. */
export function withScope<Schema extends z.ZodType>(scope: Scope, schema: Schema): Schema {
  scopes.add(schema, { scope });
  return schema;
}

/** The scope that a schema declares; undefined if it declares none. */
export function scopeOf(schema: z.core.$ZodType): Scope | undefined {
  const declared = scopes.get(schema)?.scope;
  if (declared !== undefined) return declared;

  // `.default()` and `.optional()` wrap a schema in a new one, so the declaration may be inside.
  const isWrapper = schema instanceof z.ZodDefault || schema instanceof z.ZodOptional;
  return isWrapper ? scopeOf(schema.unwrap()) : undefined;
}
