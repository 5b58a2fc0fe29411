import { hasRootToken } from '@coffer/core-api';
import { Secret, parseUrl } from '@coffer/kernel';
import { RequestError, badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, PathTraits, RequestContext, Response } from '@coffer/sdk';
import type { ImportJobs, ImportPart, ImportPerson, ImportRemainder, ImportStatus } from './import-job.ts';
import { decodeShare } from '../seal/seal.path.ts';

/** A root token is wanted besides: who chooses ids, accessors and tokens can become anybody. */
const RIGHTS = { sudo: true, neverWrapped: true, rootNamespaceOnly: true } as const satisfies PathTraits;

/** @throws RequestError where the caller has no root token */
function personOf(context: RequestContext): ImportPerson {
  const { request, caller } = context;
  if (!request.token || !caller || !hasRootToken(context))
    throw new RequestError('permission-denied', 'only root tokens may take over the data of another server');
  return {
    token: request.token,
    displayName: caller.displayName,
    remoteAddress: request.connection.remoteAddress,
  };
}

const NO_FIELDS = {};

/** An answer without a body, once `work` is done: handlers may run again, and this must not. */
const done = (work: () => Promise<void> | void): Response => ({
  afterCommit: async () => {
    await work();
    return undefined;
  },
});

/** `sys/import-job…`: what `coffer operator import` does, for people at a browser. */
export function importJobPaths(jobs: ImportJobs): readonly PathDeclaration<unknown>[] {
  return [statusPath(jobs), snapshotPath(jobs), serverPath(jobs), keysPath(jobs), runPath(jobs)];
}

/** `GET`: how far it is. `DELETE`: ends it. */
function statusPath(jobs: ImportJobs): PathDeclaration<unknown> {
  return definePath('import-job', {
    ...RIGHTS,
    fields: NO_FIELDS,
    help: {
      synopsis: 'Takes over the data of a Vault or OpenBao, step by step.',
      description: 'The active node holds it in memory. What is here already is never changed.',
    },
    read: {
      summary: 'How far it is, with its report',
      runs: 'active',
      handler: (_: unknown, _fields, context): Response => {
        personOf(context);
        return { data: statusData(jobs.status()) };
      },
    },
    delete: {
      summary: 'End it; what came along stays',
      handler: (_: unknown, _fields, context): Response => {
        personOf(context);
        return done(() => jobs.stop());
      },
    },
  });
}

/** `POST` with the archive as the body: reads it. */
function snapshotPath(jobs: ImportJobs): PathDeclaration<unknown> {
  return definePath('import-job/snapshot', {
    ...RIGHTS,
    fields: NO_FIELDS,
    help: { synopsis: 'Reads a Raft snapshot of another server, and changes nothing.' },
    streamedBody: true,
    update: {
      summary: 'Read a snapshot',
      handler: (_: unknown, _fields, context): Response => {
        const person = personOf(context);
        const { bodyStream } = context.request;
        if (!bodyStream) throw badRequest('expected the archive of a snapshot as the body of the request');
        return done(() => jobs.openSnapshot(bodyStream, person));
      },
    },
  });
}

/** Whether a text is the URL of a server, and nothing besides: it goes into the log. */
function isServer(address: string): boolean {
  const url = parseUrl(address);
  if (!url) return false;
  const { protocol, username, password, search, hash } = url;
  return ['http:', 'https:'].includes(protocol) && username + password + search + hash === '';
}

/** `POST`: reads a running server. */
function serverPath(jobs: ImportJobs): PathDeclaration<unknown> {
  return definePath('import-job/server', {
    ...RIGHTS,
    fields: {
      address: field.string('Its address: "https://old.example.com:8200".', { default: '', required: true }),
      token: field.string('A root token of it.', { default: '', required: true, secret: true }),
      ca_cert: field.string('The authority of its certificate, in PEM.', { default: '' }),
    },
    help: {
      synopsis: 'Reads a running server that has raw_storage_endpoint = true, and changes nothing.',
    },
    update: {
      summary: 'Read a server',
      handler: (_: unknown, { address, token, ca_cert: caCert }, context): Response => {
        const person = personOf(context);
        if (!isServer(address))
          throw badRequest('address: expected the URL of a server, such as "https://old.example.com:8200"');
        if (token === '') throw badRequest('missing token: expected a root token of the other server');
        return done(() => jobs.openServer({ address, token: new Secret(token), caCert: caCert || undefined }, person));
      },
    },
  });
}

/** `POST`: opens a snapshot. */
function keysPath(jobs: ImportJobs): PathDeclaration<unknown> {
  return definePath('import-job/keys', {
    ...RIGHTS,
    fields: {
      keys: field.strings('Unseal keys of the other server, in base64 or hex.', { default: [], secret: true }),
    },
    help: { synopsis: 'Opens the snapshot by the unseal keys of its server.' },
    update: {
      summary: 'Give the unseal keys',
      handler: (_: unknown, { keys }, context): Response => {
        personOf(context);
        const shares = keys.map((text, at) => decodeShare(text.trim(), `keys[${String(at)}]`));
        return done(() => jobs.unlock(shares));
      },
    },
  });
}

/** `POST`: takes it over. */
function runPath(jobs: ImportJobs): PathDeclaration<unknown> {
  return definePath('import-job/run', {
    ...RIGHTS,
    fields: NO_FIELDS,
    help: { synopsis: 'Takes over what the report says.' },
    update: {
      summary: 'Take it over',
      handler: (_: unknown, _fields, context): Response => {
        const person = personOf(context);
        return done(() => jobs.run(person));
      },
    },
  });
}

const remainder = (all: readonly ImportRemainder[]): readonly Record<string, unknown>[] =>
  all.map(({ what, count, why }) => ({ what, count, why }));

const partData = ({ name, cameAt, comes, stays, unneeded }: ImportPart): Record<string, unknown> => ({
  name,
  came_at: cameAt ?? null,
  comes,
  stays: remainder(stays),
  unneeded: remainder(unneeded),
});

const statusData = (status: ImportStatus): Record<string, unknown> => ({
  state: status.state,
  source: status.source ?? '',
  begun_at: status.begunMs === undefined ? null : new Date(status.begunMs).toISOString(),
  begun_by: status.begunBy ?? '',
  received_bytes: status.receivedBytes ?? 0,
  keys_needed: status.keysNeeded ?? 0,
  error: status.error ?? '',
  parts: status.parts.map(partData),
  current: status.current ?? null,
  results: status.results,
});
