import { isIP } from 'node:net';
import { coreContext } from '@coffer/core-authorizer';
import { askedPaths } from '@coffer/core-policies/analysis';
import { loopShare } from '@coffer/kernel';
import { badRequest, definePath, field, invalidField } from '@coffer/sdk';
import type { JsonObject, PathDeclaration, Response } from '@coffer/sdk';
import type { Evaluation, Evaluator, ParameterCheck, RecordedRequest } from './evaluator.ts';

const OPERATIONS = ['read', 'head', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const;

const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isString = (value: unknown): value is string => typeof value === 'string';
const isStrings = (value: unknown): value is readonly string[] => Array.isArray(value) && value.every(isString);
const isAddress = (value: unknown): value is string => isString(value) && isIP(value) !== 0;
const isSeconds = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

/** @throws RequestError `bad-request` */
function checkOf(sent: JsonObject, name: string): ParameterCheck {
  const { data = {}, query = {}, mount } = sent;
  if (!isObject(data) || !isObject(query)) throw badRequest(`${name}: expected objects in data and query`);
  if (mount === undefined) return { data, query, mount };
  const { type, prefix, relative_path: relativePath } = isObject(mount) ? mount : ({} as JsonObject);
  if (!isString(type) || !isString(prefix) || !isString(relativePath))
    throw badRequest(`${name}.mount: expected an object with type, prefix and relative_path`);
  askedPaths(`${name}.mount`, [prefix + relativePath]);
  return { data, query, mount: { type, prefix, relativePath } };
}

/** @throws RequestError `bad-request` */
function requestOf(sent: unknown, index: number): RecordedRequest {
  const name = `requests[${String(index)}]`;
  if (!isObject(sent)) throw invalidField(name, 'expected an object');
  const member = <T>(key: string, is: (value: unknown) => value is T, expected: string): T | undefined => {
    const value: unknown = sent[key];
    if (value === undefined || is(value)) return value;
    throw badRequest(`${name}.${key}: expected ${expected}`);
  };
  const path = member('path', isString, 'a string');
  if (!path) throw badRequest(`${name}.path: expected the path of a request`);
  const operation = OPERATIONS.find((known) => known === sent.operation);
  if (!operation) throw badRequest(`${name}.operation: expected one of ${OPERATIONS.join(', ')}`);
  const check = member('check', isObject, 'an object');
  return {
    path,
    operation,
    policies: member('policies', isStrings, 'a list of strings') ?? [],
    entityId: member('entity_id', isString, 'a string') ?? '',
    displayName: member('display_name', isString, 'a string') ?? '',
    tokenNamespace: member('token_namespace', isString, 'a string') ?? '',
    address: member('client_address', isAddress, 'an IP address'),
    wrapTtlSeconds: member('wrap_ttl', isSeconds, 'a number of seconds'),
    parameters: member('parameters', isObject, 'an object') ?? {},
    hiddenParameters: member('hidden_parameters', isStrings, 'a list of strings') ?? [],
    check: check && checkOf(check, `${name}.check`),
  };
}

/** `sys/import-evaluate`: what this server would do with the requests of another server's audit log. */
export const evaluatePaths: readonly PathDeclaration<Evaluator>[] = [
  definePath('import-evaluate', {
    // It reveals the policies and mounts of every namespace.
    sudo: true,
    fields: {
      requests: field.slice(
        'Up to 1,000 objects with path and operation, and optionally policies, entity_id, display_name, ' +
          'token_namespace, client_address, wrap_ttl (seconds), parameters, hidden_parameters (names whose ' +
          'values are not known), and check. That asks for the checks of parameters: it has data and query, with ' +
          '"hidden:N" for each value that is not known, and the type, prefix and relative_path of the logged mount.',
        { default: [], required: true, secret: true },
      ),
    },
    help: {
      synopsis: 'Routes, authorizes and checks recorded requests without executing them.',
      description:
        'Each result has a decision (allow, deny, or unknown if it depends on a hidden parameter, MFA or approval), its reason, ' +
        'and a route (served, no-mount, no-path or no-operation). With check, its parameters list what would be ' +
        'rejected, what is unknown, and the fields whose hidden values were not checked.',
    },
    update: {
      summary: 'Evaluate recorded requests',
      runs: 'any',
      handler: async (evaluator: Evaluator, fields, context): Promise<Response> => {
        const requests = fields.requests.map(requestOf);
        if (requests.length === 0) throw invalidField('requests', 'expected at least one request');
        askedPaths(
          'requests',
          requests.map(({ path }) => path),
        );
        const results: Evaluation[] = [];
        for (const request of requests) {
          results.push(await evaluator.evaluate(request, coreContext(context)));
          await loopShare();
        }
        return { data: { results } };
      },
    },
  }),
];
