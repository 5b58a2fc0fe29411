/** Response fields for the API reference. */
import { contentOf, mayBeEmpty, resultOf } from '../../../e2e/openapi/document.mjs';
import { code, inline, table } from './markdown.mjs';

const COMMON = {
  AuthResult: 'a token in [`auth`](README.md#auth)',
  EmptyResult: 'no data',
  EnvelopeResult: '[the envelope](README.md#responses) without data',
  ListResult: 'the names in `data.keys`',
};

function typeOf({ type = 'any', items, anyOf, additionalProperties: values }) {
  if (anyOf) return [...new Set(anyOf.map(typeOf))].join(' or ');
  if (items) return `array of ${typeOf(items)}`;
  return typeof values === 'object' ? `map of ${typeOf(values)}` : type;
}

function* rowsOf({ properties = {}, required = [], items, anyOf = [], additionalProperties: values }, path) {
  for (const [name, schema] of Object.entries(properties)) {
    const own = path ? `${path}.${name}` : name;
    const type = [typeOf(schema), schema.nullable && 'nullable', !required.includes(name) && 'optional'];
    const choices = schema.enum ? ` One of ${schema.enum.map(code).join(', ')}.` : '';
    if (schema.description) yield [code(own), type.filter(Boolean).join(', '), inline(schema.description) + choices];
    yield* rowsOf(schema, own);
  }
  if (items) yield* rowsOf(items, `${path}[]`);
  if (typeof values === 'object') yield* rowsOf(values, `${path}.*`);
  for (const each of anyOf) yield* rowsOf(each, path);
}

/** The fields of a response, without those of the envelope. */
export const fieldTable = (schema) =>
  table(['Field', 'Type', 'Description'], [...rowsOf(schema.allOf?.[1] ?? schema, '')]);

/** @param {Map<string, string>} seen the first operation of the page with each table, which is printed once */
export function responseBlocks(document, method, path, operation, seen) {
  const content = contentOf(operation);
  if (!content) return [];
  const result = resultOf(operation);
  const types = Object.keys(content).filter((type) => !content[type].schema);
  const returns = (...what) => `${code(method)} returns ${[...types.map(code), ...what].join(' or ')}`;
  if (!result) return [`${returns()}.`];
  if (result in COMMON) return [`${returns(COMMON[result])}.`];
  const schema = document.components.schemas[result];
  const fields = fieldTable(schema);
  if (!fields) return [`${returns('JSON')}.`];
  const empty = mayBeEmpty(document, result) ? ['no data'] : [];
  if (seen.has(fields)) return [`${returns(...empty, `the same fields as ${seen.get(fields)}`)}.`];
  seen.set(fields, code(`${method} ${path}`));
  return [`${returns(...empty, schema.allOf ? 'these fields' : 'these fields, without the envelope')}:`, fields];
}
