import type { CopyRow, Findings, LeaseRow, Result } from './incident-report.ts';
import type { StoredSubject } from './stored-subject.ts';

/** Something that is left to do. */
export interface ExposedRow {
  /** Such as `token`, `lease`, the type of a credential, `static-role`, `secret`, `copy` or `request`. */
  readonly type: string;
  readonly namespace: string;
  readonly path: string;
  /** The label of a token, or the ID of a credential. */
  readonly id: string;
  /** As in its own list, or `needs-review` where no response can deal with it. */
  readonly status: string;
  readonly remedy: string;
  /** Of a `request`, which stands for all with this operation and path. Time and token are those of the last. */
  readonly operation?: string;
  readonly count?: number;
  readonly time?: string;
  readonly token_label?: string;
}

export const NEEDS_REVIEW = 'needs-review';

const SETTLED: ReadonlySet<string> = new Set(['revoked', 'inactive', 'rotated', 'replaced', 'dismissed']);
const REVIEWS: Readonly<Record<string, string>> = {
  unknown: 'it may still be valid: find and revoke it',
  irrevocable: 'the logs do not show where it was issued: respond to the token itself, or disable its entity',
  manual: 'rotate its credentials manually',
  'not-found': 'change its values wherever they are now',
};
const MARKED = 'change each leaked value at its source and write it, or dismiss the mark';
const COPY_MARKED = 'it holds a leaked value: revoke that at its source, and write the new one';

type Item = Result<string> & Partial<Pick<ExposedRow, 'namespace' | 'path' | 'id' | 'remedy'>>;

/** @param action what a response would do @param marked what to do once it is marked */
function rowsOf(type: string, action: string, item: Item, marked = MARKED): readonly ExposedRow[] {
  const { namespace = '', path = '', id = '', status, error } = item;
  const row = { type, namespace, path, id };
  const review = item.remedy ?? REVIEWS[status];
  const rows = review === undefined ? [] : [{ ...row, status: NEEDS_REVIEW, remedy: review }];
  if (SETTLED.has(status) || status in REVIEWS) return rows;
  const next = status === 'exposed' ? marked : `respond to ${action} it`;
  return [{ ...row, status, remedy: error === undefined ? next : `fix this and respond again: ${error}` }, ...rows];
}

export const exposedLeases = (leases: readonly LeaseRow[]): readonly ExposedRow[] =>
  leases.flatMap((row) => rowsOf('lease', 'revoke', { ...row, path: row.lease_id }));

export const exposedCopies = (copies: readonly CopyRow[]): readonly ExposedRow[] =>
  copies.flatMap((row) =>
    row.type === 'secret' ? rowsOf('copy', 'mark', row, COPY_MARKED) : rowsOf(row.type, 'rotate', row),
  );

/** One row for all that is still exposed where the caller may not see it. @param others how many besides the copies */
export function hiddenRows(copies: readonly CopyRow[], others = 0): readonly ExposedRow[] {
  const count = copies.filter((copy) => exposedCopies([copy]).length > 0).length + others;
  const remedy =
    `${String(count)} more ${count === 1 ? 'is' : 'are'} at paths that you may not see: ` +
    'repeat with a token that may list them';
  return count === 0 ? [] : [{ type: 'hidden', namespace: '', path: '', id: '', status: NEEDS_REVIEW, remedy, count }];
}

function entityRows({ enabledEntity }: StoredSubject): readonly ExposedRow[] {
  if (!enabledEntity) return [];
  const path = `identity/entity/id/${enabledEntity.id}`;
  const remedy = 'it can log in again: disable it or change its credentials, and respond again';
  return [{ type: 'entity', namespace: enabledEntity.namespace.path, path, id: '', status: NEEDS_REVIEW, remedy }];
}

/** All that is not known to be revoked, rotated or replaced: valid credentials first, KV secrets last. */
export function stillExposed(findings: Findings, subject: StoredSubject): readonly ExposedRow[] {
  return [
    ...entityRows(subject),
    ...findings.tokens.flatMap((row) => rowsOf('token', 'revoke', { ...row, id: row.label })),
    ...findings.credentials.flatMap((row) => rowsOf(row.type, 'revoke', row)),
    ...exposedLeases(findings.leases),
    ...findings.static_roles.flatMap((row) => rowsOf('static-role', 'rotate', row)),
    ...findings.unhandled.map(({ namespace, path, remedy, access: { operation, count, lastMs, token } }) => ({
      type: 'request',
      namespace: namespace.path,
      path,
      id: '',
      status: NEEDS_REVIEW,
      remedy,
      operation,
      count,
      time: new Date(lastMs).toISOString(),
      token_label: token.label,
    })),
    ...findings.secrets.flatMap((row) => rowsOf('secret', 'mark', row)),
    ...exposedCopies(findings.copies.rows),
    ...hiddenRows(findings.copies.hidden),
  ];
}
