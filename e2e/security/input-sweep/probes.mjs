/** Requests with input that a route does not use, by this build's declarations. */
import { isBodyOperation, protectionOf, usesField } from '../../../libs/sdk/sdk/dist/index.js';

/**
 * @typedef {{name: string, operation: string, declared: object}} Route
 * @typedef {{kind: string, names: string[], query?: object, body?: object}} Probe
 */

const UNKNOWN = { sweep_unknown: 'sweep-value' };
/** So that a warning fits into a header. */
const NAMES_MAX = 20;
/** These take their fields from the body if there is one. */
const EITHER_PLACE = /^sys\/rekey\S*\/init delete$/;

/** The fields that are neither in the path, nor declared to have no effect. @param {Route} route */
export function fieldsOf({ declared, operation }) {
  const captures = (declared.pattern.match(/(?<=:)\w+/g) ?? []).flatMap((name) => [
    name,
    declared.fields[name].newerName,
  ]);
  const fields = Object.entries(declared.fields).filter(
    ([name, { noEffect, rejected }]) => !captures.includes(name) && !noEffect && !rejected,
  );
  const grouped = Object.groupBy(fields, ([, field]) => (usesField(declared, operation, field) ? 'used' : 'unused'));
  return { used: [], unused: [], ...grouped };
}

/** A valid value that is not the default. */
function sampleOf({ kind, default: usual }) {
  if (kind === 'bool') return String(!usual);
  return kind === 'key-values' ? 'a=b' : '77';
}

/** @param {Route} route @returns {Probe[]} */
export function probesOf(route) {
  const { declared, operation } = route;
  const isWrite = isBodyOperation(operation);
  const [own, other] = isWrite && !declared.streamedBody ? ['body', 'query'] : ['query', 'body'];
  const probe = (kind, place, data) => ({ kind, names: Object.keys(data), [place]: data });
  const probes = (kind, place, fields) => {
    // A query string cannot hold a map.
    const sendable = fields.filter(([name, field]) => field.kind !== 'map' && !declared.protocolParameters?.test(name));
    // A field that may stop its request is sent alone, so that it hides no missing warning.
    const chunkOf = ([name, field], index) =>
      protectionOf(name, field) !== 'none' || field.default === true ? name : Math.floor(index / NAMES_MAX);
    return Object.values(Object.groupBy(sendable, chunkOf)).map((chunk) =>
      probe(kind, place, Object.fromEntries(chunk.map(([name, field]) => [name, sampleOf(field)]))),
    );
  };
  const { used, unused } = fieldsOf(route);
  const others = used.filter((entry) => !mustTakeEffect(entry));
  const misplaced = `in the ${other} of a ${isWrite ? 'write' : 'read, list or delete'}`;
  const takesAnyBody = isWrite && (declared.arbitraryFields || declared.moreFields || declared.rawBody);
  return [
    ...(takesAnyBody ? [] : [probe('unknown', own, UNKNOWN), ...probes('of another operation', own, unused)]),
    ...(isWrite && declared.streamedBody
      ? []
      : [probe(misplaced, other, UNKNOWN), ...probes(misplaced, other, EITHER_PLACE.test(route.name) ? [] : others)]),
  ];
}

/** Whether any value of a field protects. Of a switch, only one value may. */
const mustTakeEffect = ([name, field]) =>
  protectionOf(name, field) === 'safety-option' ||
  (protectionOf(name, field) === 'limit' && !['bool', 'map'].includes(field.kind));

/** Protections that cannot take effect, so that the route must reject them. @param {Route} route */
export function unsafeProbesOf(route) {
  const { declared, operation } = route;
  const isWrite = isBodyOperation(operation);
  const [own, other] = isWrite && !declared.streamedBody ? ['body', 'query'] : ['query', 'body'];
  const takesAnyBody = isWrite && (declared.arbitraryFields || declared.moreFields || declared.rawBody);
  const hasEffects = isWrite || operation === 'delete' || declared.operations[operation].runs === 'active';
  const rejectsUnsupported = hasEffects && !declared.protocolParameters;
  const protections = fieldsOf(route).used.filter(mustTakeEffect);
  if (rejectsUnsupported) protections.push(['preview', { kind: 'bool' }], ['sweep_ttl', { kind: 'duration' }]);
  return protections.flatMap(([name, field]) => {
    const value = sampleOf(field);
    const misspelt = name === 'sweep_ttl' ? name : name.toUpperCase().replace('_', '-');
    const probes = [];
    if (!takesAnyBody) probes.push({ name, [own]: { [misspelt]: value } });
    if (!takesAnyBody && protectionOf(name, field) === 'safety-option') probes.push({ name, [own]: { [name]: '' } });
    if (!(isWrite && declared.streamedBody) && !EITHER_PLACE.test(route.name))
      probes.push({ name, [other]: { [name]: value } });
    return probes;
  });
}
