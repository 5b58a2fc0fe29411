import { Cancelled } from './api-error.ts';
import { promptUser, prompts } from './prompts.ts';
import type { Confirmation } from './prompts.ts';

interface Consequence extends Confirmation {
  /** The question's title is the action and the request's object. */
  readonly namesObject?: boolean;
}

const harmful = (action: string, text: string, offersSnapshot = false): Consequence => ({
  title: `${action}?`,
  action,
  text,
  takesAway: true,
  offersSnapshot,
});

const harmfulToObject = (action: string, text: string): Consequence => ({
  ...harmful(action, text),
  namesObject: true,
});

/** Requests that cannot be undone or that interrupt clients, as `METHOD path`. The first match counts. */
const CONSEQUENCES: readonly (readonly [RegExp, Consequence])[] = [
  [/^DELETE (?!sys\/import-job$)/, harmfulToObject('Delete', 'This takes effect immediately, and may be permanent.')],
  [
    /^POST sys\/replication\/[^/]+\/primary\/enable$/,
    {
      title: 'Enable replication?',
      action: 'Enable',
      text: 'This changes the data format for good: releases without replication can no longer open the data.',
      offersSnapshot: true,
    },
  ],
  [
    /^POST sys\/replication\/[^/]+\/secondary\/enable$/,
    harmful('Replace all data', "The primary's data replaces that of this cluster. Its tokens stop working.", true),
  ],
  [
    /^POST sys\/replication\/[^/]+\/[^/]+\/disable$/,
    harmful('Disable replication', 'Secondaries receive no more data. Linking them again needs new activation tokens.'),
  ],
  [
    /^POST sys\/replication\/dr\/resume$/,
    harmful(
      'Resume',
      'This cluster will revoke and rotate credentials, which breaks any other primary that uses them.',
    ),
  ],
  [
    /^POST sys\/(?:replication|storage\/raft)\/(?:.+\/)?(?:promote|demote|remove-peer|update-primary|recover)$/,
    harmful('Change the cluster', 'This changes which nodes hold the data or serve clients.', true),
  ],
  [/^POST sys\/seal$/, harmful('Seal', 'The node serves no client until it is unsealed.')],
  [/^POST sys\/step-down$/, harmful('Step down', 'Requests wait or fail until another node is active.')],
  [/^POST sys\/namespaces\/api-lock\/lock(?:\/|$)/, harmful('Lock', 'The namespace serves no client until unlocked.')],
  [
    /^POST sys\/(?:remount|secrets\/move)$/,
    harmfulToObject('Move', 'Clients and policies that use the old path stop working.'),
  ],
  [
    /^POST sys\/import-cut-over$/,
    harmful('Cut over', 'This cluster starts to revoke and rotate imported credentials.'),
  ],
  [/^POST identity\/entity\/merge$/, harmful('Merge', 'Merged entities cannot be separated again.')],
  [
    /^POST (?:sys\/incidents\/respond$|sys\/access\/remove$|.+\/(?:revoke(?:-[a-z-]+)?|retire)(?:\/|$))/,
    harmfulToObject('Revoke', 'Clients that use the credentials lose access. This cannot be undone.'),
  ],
  [
    /^POST .+\/(?:(?:admin-)?destroy|batch-delete|trim)(?:\/|$)/,
    harmfulToObject('Destroy', 'The data cannot be recovered.'),
  ],
  [
    /^POST .+(?<!\/crl)\/rotate(?:-root|-role)?(?:\/(?!(?:.+\/)?config$)|$)/,
    harmfulToObject('Rotate', 'A new key or password replaces the current one. This cannot be undone.'),
  ],
];

/** @param request `METHOD path`; with the path's template if it has one, so that no object's name matches */
export const consequenceOf = (request: string): Consequence | undefined =>
  CONSEQUENCES.find(([pattern]) => pattern.test(request))?.[1];

/** Fields of a request's body that name its object, where the path does not. */
const OBJECT_FIELDS = {
  lease_id: 'the lease',
  serial_number: 'the certificate',
  accessor: 'the token',
  from: 'the path',
};

/** Names what a request acts on, for a question. */
export function objectOf(path: string, body: unknown): string {
  const fields = new Map(Object.entries(body ?? {}));
  for (const [field, noun] of Object.entries(OBJECT_FIELDS)) {
    const name: unknown = fields.get(field);
    if (typeof name === 'string') return `${noun} ${name}`;
  }
  return path;
}

let confirmedActions = 0;

/** Runs the action of a modal dialog, which has described the consequence in its own words. */
export async function asConfirmed<T>(action: () => T | Promise<T>): Promise<T> {
  confirmedActions++;
  try {
    return await action();
  } finally {
    confirmedActions--;
  }
}

/** Asks before a request with a consequence, whichever screen of the shell sends it. @throws Cancelled */
export async function confirmConsequence(request: string, subject: string, object: string): Promise<void> {
  const consequence = consequenceOf(request);
  if (!consequence || confirmedActions > 0 || !prompts.isObserved) return;
  const title = consequence.namesObject ? `${consequence.action} ${object}?` : consequence.title;
  if ((await promptUser({ kind: 'confirm', subject, ...consequence, title })) === undefined) throw new Cancelled();
}
