import { decodeUtf8Lossy, jsonObjectIn } from '@coffer/kernel';
import type { Request } from '@coffer/sdk';
import type { Rendered } from '@coffer/core-pipeline';
import type { Responder } from '../request-handler.ts';

/** A listener's `redact_…`. */
export type Redaction = 'addresses' | 'cluster_name' | 'version';

/** By the end of the path: the pipeline may yet find a namespace in its beginning. */
const STATUS_PATH = new RegExp(
  '(?:^|/)sys/(?:health|seal-status|leader|unseal|internal/specs/openapi|' +
    'replication/(?:dr/)?status|storage/raft/bootstrap/address)/?$',
);

/** As in Vault, the cluster's name is left out and the others are empty. */
const REDACTED: Readonly<Record<Redaction, Readonly<Record<string, '' | readonly [] | undefined>>>> = {
  addresses: {
    leader_address: '',
    leader_cluster_address: '',
    leader_cluster_addr: '',
    api_address: '',
    cluster_address: '',
    cluster_addr: '',
    primary_cluster_addr: '',
    known_primary_cluster_addrs: [],
  },
  cluster_name: { cluster_name: undefined },
  version: { version: '', build_date: '', commit_date: '' },
};

/** Whether a request tells anybody the version, the cluster's name or addresses. All path help has the version. */
export const isRedactable = ({ operation, path }: Request): boolean => operation === 'help' || STATUS_PATH.test(path);

type Fields = Record<string, unknown>;

const fieldsIn = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : {});

/** Serves such a path; the whole response is for callers with a valid token. It is never kept for the next caller. */
export async function answerRedacted(
  pipeline: Responder,
  request: Request,
  redactions: readonly Redaction[],
): Promise<Rendered> {
  const { token, connection } = request;
  const isKnown = async (): Promise<boolean> => !!token && (await pipeline.isKnown(token, connection.remoteAddress));
  // Unwrapping would return the whole response.
  const skipsWrapping = request.wrapTtlSeconds !== undefined && !(await isKnown());
  const rendered = await pipeline.handle(skipsWrapping ? { ...request, wrapTtlSeconds: undefined } : request);
  if (await isKnown()) return rendered;
  const { status, headers, body } = rendered;
  // What the active node sent to a standby comes as bytes.
  const text = body instanceof Uint8Array ? decodeUtf8Lossy(body) : body;
  if (typeof text !== 'string') return rendered;
  const fields = jsonObjectIn(text);
  if (!fields) return rendered;
  const data = fieldsIn(fieldsIn(fields.data).dr ?? fields.data);
  // Connection errors name the address.
  if (data.last_error && redactions.includes('addresses')) data.last_error = 'redacted: send a token to see the error';
  const sites = [data, data.primaries, data.secondaries].flat();
  // An OpenAPI document has its version in `info`, and help has such a document in `openapi`.
  for (const told of [fields, fields.info, fieldsIn(fields.openapi).info, ...sites].map(fieldsIn))
    for (const [name, value] of redactions.flatMap((what) => Object.entries(REDACTED[what])))
      if (name in told) told[name] = value;
  return { status, headers, body: `${JSON.stringify(fields)}\n` };
}
