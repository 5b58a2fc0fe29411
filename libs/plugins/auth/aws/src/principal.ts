import { badRequest } from '@coffer/sdk';

/** Somebody whom AWS knows, as an ARN of IAM or STS names him. */
export interface Principal {
  readonly partition: string;
  readonly accountId: string;
  readonly kind: 'user' | 'role' | 'instance-profile';
  readonly name: string;
  /** Of a role that somebody has assumed; '' for all others. */
  readonly sessionName: string;
}

/**
 * Reads `arn:aws:iam::<account>:user/<path>/<name>` and `arn:aws:sts::<account>:assumed-role/<role>/<session>`
 * (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_identifiers.html).
 *
 * @throws RequestError `bad-request`
 */
export function principalOf(arn: string): Principal {
  const parts = arn.split(':');
  const [begin, partition = '', service = '', , accountId = '', resource = ''] = parts;
  if (parts.length !== 6)
    throw badRequest(`unrecognized arn: contains ${String(parts.length)} colon-separated parts, expected 6`);
  if (begin !== 'arn') throw badRequest('unrecognized arn: does not begin with "arn:"');
  if (service !== 'iam' && service !== 'sts')
    throw badRequest(`unrecognized service: ${service}, not one of iam or sts`);
  const [type = '', ...names] = resource.split('/');
  const name = type === 'assumed-role' ? names[0] : names.at(-1);
  if (!name) throw badRequest(`unrecognized arn: "${resource}" contains fewer than 2 slash-separated parts`);
  const known = { partition, accountId, name, sessionName: '' };
  if (type === 'user' || type === 'role' || type === 'instance-profile') return { ...known, kind: type };
  if (type !== 'assumed-role') throw badRequest(`unrecognized principal type: "${type}"`);
  const [, sessionName] = names;
  if (!sessionName) throw badRequest(`unrecognized arn: "${resource}" contains fewer than 3 slash-separated parts`);
  return { ...known, kind: 'role', sessionName };
}

/** The ARN without path and session: sessions do not tell the path of their role. */
export const canonicalArn = ({ partition, accountId, kind, name }: Principal): string =>
  `arn:${partition}:iam::${accountId}:${kind}/${name}`;

/** A `*` at the end stands for any text. Elsewhere it may be a part of a path, and stands for itself. */
export const isBoundTo = (bound: string, arn: string): boolean =>
  bound.endsWith('*') ? arn.startsWith(bound.slice(0, -1)) : arn === bound;

export const isPattern = (bound: string): boolean => bound.endsWith('*');
