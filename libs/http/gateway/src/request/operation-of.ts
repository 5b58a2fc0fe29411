import { parseTruth } from '@coffer/kernel';
import { STAND_INS } from '@coffer/kernel/message-framer';
import { RequestError, badRequest } from '@coffer/sdk';
import type { Headers, Operation } from '@coffer/sdk';
import type { ParsedTarget } from './request-path.ts';

/** @param method as `MessageFramer` leaves it @throws RequestError for another method, or a wrong query */
export function operationOf(method: string, target: ParsedTarget): Operation {
  if (target.query?.get('help')) return 'help';
  switch (STAND_INS.get(method) ?? method) {
    case 'GET':
      return readOf(target.query);
    case 'HEAD':
      return 'head';
    case 'POST':
    case 'PUT':
      return 'update';
    case 'PATCH':
      return 'patch';
    case 'DELETE':
      return 'delete';
    case 'LIST':
      return 'list';
    case 'SCAN':
      return 'scan';
    case 'OPTIONS':
      throw new RequestError('unsupported-operation');
    default:
      throw new RequestError('unsupported-operation', `unsupported method: ${method}`);
  }
}

const WRITES: ReadonlySet<Operation> = new Set<Operation>(['create', 'update', 'patch']);
/** Vault's CLI sends the nonce of these in the body of a DELETE. */
const REKEY = /^sys\/rekey(?:-recovery-key)?\/init$/;

/** Whether the fields of a request are in its body, and not in its query. */
export function hasFieldsInBody(operation: Operation, path: string, headers: Headers): boolean {
  if (operation !== 'delete') return WRITES.has(operation);
  return REKEY.test(path) && (Number(headers['content-length']) > 0 || headers['transfer-encoding'] !== undefined);
}

function readOf(query: URLSearchParams | undefined): Operation {
  if (query === undefined) return 'read';
  const list = isTrue(query.get('list'), 'list');
  const scan = isTrue(query.get('scan'), 'scan');
  if (list && scan) throw badRequest('a request cannot both list and scan');
  if (list) return 'list';
  return scan ? 'scan' : 'read';
}

/** @throws RequestError for a text that is no boolean */
function isTrue(text: string | null | undefined, name: string): boolean {
  if (!text) return false;
  const truth = parseTruth(text);
  if (truth !== undefined) return truth;
  throw badRequest(`query parameter "${name}" must be true or false`);
}
