import { METADATA, attributeIn } from './attributes.ts';
import { ScimFault, invalidValue } from './scim-answer.ts';

/** A change of one attribute (RFC 7644, section 3.5.2). */
export interface Patch {
  readonly operation: 'add' | 'replace' | 'remove';
  /** In lower case. */
  readonly attribute: string;
  /** Of `members[value eq "id"]`: the id. Attributes that we do not keep are left to be passed over. */
  readonly memberId?: string;
  readonly value: unknown;
}

const MEMBER = /^[\w.:-]+\[\s*value\s+eq\s+"([^"\\]*)"\s*\]$/i;

const isSchema = (schema: string, name: unknown): boolean =>
  typeof name === 'string' && name.toLowerCase() === schema.toLowerCase();

/** A change for each member of an object. Attributes may be nested under their schema's URN. @throws ScimFault */
function patchesIn(schema: string, operation: Patch['operation'], attributes: unknown): readonly Patch[] {
  if (typeof attributes !== 'object' || attributes === null || Array.isArray(attributes))
    throw invalidValue('value: expected attributes and their values');
  return Object.entries(attributes).flatMap(([name, value]: [string, unknown]) =>
    isSchema(schema, name)
      ? patchesIn(schema, operation, value)
      : [{ operation, attribute: attributeIn(schema, name), value }],
  );
}

/**
 * What a POST or PUT sets by another spelling than that of its fields: attribute names are case-insensitive, and may
 * carry their schema (RFC 7643, section 2.1; RFC 7644, section 3.10).
 *
 * @throws ScimFault
 */
export function respelledIn(schema: string, fields: readonly string[], body: object): readonly Patch[] {
  const known = fields.map((name) => name.toLowerCase());
  const others = Object.entries(body).filter(([name, value]) => !fields.includes(name) && value !== null);
  return patchesIn(schema, 'replace', Object.fromEntries(others)).filter(({ attribute }) => known.includes(attribute));
}

/** @throws ScimFault */
export function patchesOf(schema: string, operations: readonly unknown[]): readonly Patch[] {
  if (operations.length === 0) throw invalidValue('Operations: expected a list of changes');
  return operations.flatMap((sent) => {
    const { op, path, value } = (sent ?? {}) as {
      readonly op?: unknown;
      readonly path?: unknown;
      readonly value?: unknown;
    };
    // Entra writes `Add`.
    const operation = typeof op === 'string' ? op.toLowerCase() : '';
    if (operation !== 'add' && operation !== 'replace' && operation !== 'remove')
      throw new ScimFault(400, 'op: expected add, replace or remove', 'invalidSyntax');
    if (path === undefined || path === '' || isSchema(schema, path)) {
      if (operation === 'remove') throw new ScimFault(400, 'path is required for a remove operation', 'noTarget');
      return patchesIn(schema, operation, value);
    }
    if (typeof path !== 'string') throw new ScimFault(400, 'path: expected a string', 'invalidPath');
    const attribute = attributeIn(schema, path);
    const isWhole = !path.includes('[') || (attribute !== 'members' && attribute !== METADATA.toLowerCase());
    if (isWhole) return [{ operation, attribute, value }];
    const memberId = attribute === 'members' ? MEMBER.exec(path)?.[1] : undefined;
    if (memberId === undefined) throw new ScimFault(400, 'path: expected an attribute', 'invalidPath');
    return [{ operation, attribute, memberId, value }];
  });
}

/** @throws ScimFault */
export function textOf({ attribute, value }: Patch): string {
  if (typeof value === 'string' && value !== '') return value;
  throw invalidValue(`${attribute}: expected a string`);
}

/** Entra writes `"False"`. @throws ScimFault */
export function booleanOf({ attribute, value }: Patch): boolean {
  const text = typeof value === 'object' ? '' : String(value).toLowerCase();
  if (text !== 'true' && text !== 'false') throw invalidValue(`${attribute}: expected true or false`);
  return text === 'true';
}

/** Texts under one name in a list of objects. @throws ScimFault */
export function textsIn(what: string, list: unknown, name: string): readonly string[] {
  if (!Array.isArray(list)) throw invalidValue(`${what}: expected a list`);
  return list.map((each: unknown) => {
    const text = (each as Readonly<Record<string, unknown>> | null)?.[name];
    if (typeof text !== 'string') throw invalidValue(`${what}: expected ${name} in each`);
    return text;
  });
}
