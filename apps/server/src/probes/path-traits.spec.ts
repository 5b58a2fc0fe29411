import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CorePathTraits } from '@coffer/core-api';
import { defineCorePath } from '@coffer/core-define-part';
import { jest } from '@jest/globals';
import { ROOT_NAMESPACE, field } from '@coffer/sdk';
import type { EngineType, PathDeclaration, Request, RequestContext, Response } from '@coffer/sdk';
import type { DelegatedLogin, ServerTraits } from '@coffer/sdk';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import { Secret, systemClock } from '@coffer/kernel';
import { PROBED_LOGIN, probedNode } from './probed-node.fixture.ts';
import type { ProbedNode } from './probed-node.fixture.ts';

const startDrill = () =>
  jest.spyOn(node.node, 'effects', 'get').mockReturnValue({ hasPause: (reason) => reason === 'dr-drill' });

/** What the last handler got. */
let seen: RequestContext | undefined;

/** The login that stands for a missing token. */
let delegated: DelegatedLogin | undefined;

const answer = (_: null, _fields: unknown, context: RequestContext): Response => {
  seen = context;
  const headers = { 'replay-nonce': 'n', 'set-cookie': 'c' };
  return { data: { kept: 'kept in clear', caller: context.caller?.displayName ?? 'nobody' }, headers };
};

/** A path that is like `plain`, but for its traits. */
const pathWith = (pattern: string, traits: CorePathTraits): PathDeclaration<null> =>
  defineCorePath(pattern, {
    fields: { note: field.string('A note.') },
    help: { synopsis: `Has the trait ${pattern}.` },
    ...traits,
    read: { summary: 'Read', handler: answer },
    update: { summary: 'Write', handler: answer },
    patch: { summary: 'Change', handler: answer },
  });

const logIn = (): Response => ({ login: PROBED_LOGIN });

const loginPath = (pattern: string, traits: CorePathTraits): PathDeclaration<null> =>
  defineCorePath(pattern, {
    fields: {},
    help: { synopsis: 'Logs in.' },
    unauthenticated: true,
    ...traits,
    update: { summary: 'Log in', handler: logIn },
  });

const streamed = defineCorePath('streamed-body', {
  fields: {},
  help: { synopsis: 'Counts the bytes that it gets.' },
  streamedBody: true,
  update: {
    summary: 'Count',
    handler: async (_: null, _fields, { request }): Promise<Response> => {
      let bytes = 0;
      for await (const piece of request.bodyStream ?? []) bytes += piece.length;
      return { data: { bytes } };
    },
  },
});

const type: EngineType<null> = {
  help: { synopsis: 'Has a path for each trait.', description: '' },
  paths: [
    pathWith('plain', {}),
    pathWith('revoke', { effect: 'ordinary' }),
    pathWith('while-locked', { whileLocked: true }),
    pathWith('unauthenticated', { unauthenticated: true }),
    pathWith('own-limit', { unauthenticated: true, bodyBytesMax: 5000 }),
    pathWith('optional-token', { unauthenticated: true, optionalToken: true }),
    pathWith('opened-by', { enabledByListener: 'unauthenticated-rekey' }),
    pathWith('opened-to-all', { openedToAllBy: 'unauthenticated-rekey' }),
    pathWith('sudo', { sudo: true }),
    pathWith('client-certificates', { clientCertificates: true }),
    loginPath('login', { login: true }),
    loginPath('local-login', { login: true, localLogin: true }),
    loginPath('no-login', {}),
    pathWith('delegated-login', { delegatedLogin: () => delegated }),
    pathWith('raw-body', { rawBody: true }),
    streamed,
    pathWith('any-patch', { anyPatch: true }),
    pathWith('headers', { headers: ['content-type'] }),
    pathWith('answer-headers', { answerHeaders: ['replay-nonce'] }),
    pathWith('signs', { work: 'credential-signing' }),
    pathWith('uses-key', { work: 'key-use' }),
    pathWith('never-wrapped', { neverWrapped: true }),
    pathWith('answered-unrecorded', { answerDespiteAuditFailure: true }),
    pathWith('served-unrecorded', { serveDespiteAuditFailure: true }),
    pathWith('spends-no-use', { keepsUseCount: true }),
    pathWith('arbitrary-fields', { arbitraryFields: true }),
    pathWith('more-fields', { moreFields: true }),
    pathWith('audit-public-fields', { auditPublicFields: ['note'] }),
    pathWith('secret-answer', { secretAnswer: true }),
    pathWith('issues', { issues: 'lease' }),
    pathWith('hidden', { hidden: true }),
    pathWith('root-namespace-only', { rootNamespaceOnly: true }),
  ],
  create: () => null,
};

const plugin = { info: { kind: 'secret', names: ['probe'] }, type: type as unknown as EngineType } as const;

async function probe(): Promise<ProbedNode> {
  const node = await probedNode(plugin);
  expect((await node.ask('POST', 'sys/mounts/probe', { type: 'probe' })).status).toBe(204);
  return node;
}

/** The same with an audit device, which other tests would have to wait for where it fails. */
async function recorded(test: (node: ProbedNode) => Promise<void>): Promise<void> {
  const own = await probe();
  try {
    expect((await own.ask('PUT', 'sys/audit/memory', { type: 'memory' })).status).toBe(204);
    await test(own);
  } finally {
    await own.close();
  }
}

const node = await probe();
afterAll(() => node.close());

/** Statuses of the path with the trait and of the one without. */
async function both(trait: string, ask: (path: string) => Promise<{ readonly status: number }>): Promise<unknown> {
  return [(await ask(`probe/${trait}`)).status, (await ask('probe/plain')).status];
}

const nobody = { token: '' } as const;

/** `routes.spec.ts` compares these with the route table, and the specs of their features probe them. */
type ProbedElsewhere =
  | keyof ServerTraits
  | 'onSecondary'
  | 'awaitsServingSites'
  | 'namespaceOf'
  | 'harmless'
  | 'checksOtherPaths'
  | 'alsoNeeds';

/** Each other trait is seen to do something. The compiler refuses one that has no probe. */
const PROBES: Readonly<Record<Exclude<keyof CorePathTraits, ProbedElsewhere>, () => Promise<void>>> = {
  async effect() {
    const gate = jest.spyOn(node.node, 'replicationGate').mockReturnValue({
      isSecondary: false,
      operationToken: () => undefined,
      admit: () => undefined,
      confirm: (effect) => (effect === 'withdrawal' ? Promise.reject(new RequestError('in-doubt')) : undefined),
    });
    try {
      expect(await both('revoke', (path) => node.ask('POST', path, {}))).toEqual([200, 503]);
      expect(await both('revoke', (path) => node.ask('GET', path))).toEqual([200, 200]);
    } finally {
      gate.mockRestore();
    }
  },
  async whileLocked() {
    await node.ask('POST', 'sys/namespaces/locked', {});
    await node.ask('POST', 'locked/sys/mounts/probe', { type: 'probe' });
    await node.ask('POST', 'sys/namespaces/api-lock/lock/locked', {});
    expect(await both('while-locked', (path) => node.ask('GET', `locked/${path}`))).toEqual([200, 503]);
  },
  async unauthenticated() {
    expect(await both('unauthenticated', (path) => node.ask('GET', path, undefined, nobody))).toEqual([200, 403]);
  },
  async bodyBytesMax() {
    const statusOf = async (path: string, length: number): Promise<number> =>
      (await node.ask('POST', `probe/${path}`, { note: 'x'.repeat(length) }, nobody)).status;
    expect(await statusOf('own-limit', 4000)).toBe(200);
    expect(await statusOf('own-limit', 6000)).toBe(413);
    expect(await statusOf('unauthenticated', 6000)).toBe(200);
  },
  issues: () =>
    recorded(async (own) => {
      const folder = mkdtempSync(join(tmpdir(), 'coffer-probe-'));
      own.audit.files.push(join(folder, 'audit.log'));
      const token = await own.tokenWith('path "probe/*" { capabilities = ["read"] }');
      for (const path of ['probe/issues', 'probe/plain']) await own.ask('GET', path, undefined, { token });
      const { data } = await own.ask('POST', 'sys/incidents/report', { token });
      own.audit.files.length = 0;
      rmSync(folder, { recursive: true });
      expect(data?.still_exposed).toMatchObject([{ type: 'token' }, { path: 'probe/plain', status: 'needs-review' }]);
    }),
  async optionalToken() {
    const stranger = { token: 'hvs.unknown' };
    expect((await node.ask('GET', 'probe/optional-token', undefined, nobody)).data).toMatchObject({ caller: 'nobody' });
    expect((await node.ask('GET', 'probe/optional-token')).data).toMatchObject({ caller: 'token' });
    expect((await node.ask('GET', 'probe/optional-token', undefined, stranger)).status).toBe(403);
    expect((await node.ask('GET', 'probe/unauthenticated', undefined, stranger)).data).toMatchObject({
      caller: 'nobody',
    });
  },
  async enabledByListener() {
    expect((await node.ask('GET', 'probe/opened-by', undefined, nobody)).status).toBe(403);
    expect(await both('opened-by', (path) => node.askOpen('GET', path, undefined, nobody))).toEqual([200, 403]);
  },
  async openedToAllBy() {
    expect((await node.ask('GET', 'probe/opened-to-all', undefined, nobody)).status).toBe(403);
    expect((await node.askOpen('GET', 'probe/opened-to-all', undefined, nobody)).status).toBe(200);
    expect((await node.askOpen('GET', 'probe/opened-to-all', undefined, { token: 'old' })).status).toBe(200);
  },
  async sudo() {
    const token = await node.tokenWith('path "probe/*" { capabilities = ["read"] }');
    expect(await both('sudo', (path) => node.ask('GET', path, undefined, { token }))).toEqual([403, 200]);
    const more = await node.tokenWith('path "probe/*" { capabilities = ["read", "sudo"] }');
    expect((await node.ask('GET', 'probe/sudo', undefined, { token: more })).status).toBe(200);
  },
  /** A sealed node has no mounts: this trait and the next are for paths of `sys/`. */
  async whileSealed() {
    await sealed(async (own) => {
      expect((await own.ask('GET', 'sys/seal-status')).body).toMatchObject({ sealed: true });
      expect((await own.ask('GET', 'sys/mounts')).status).toBe(503);
    });
  },
  async noopWhileSealed() {
    await sealed(async (own) => {
      expect((await own.ask('PUT', 'sys/seal')).status).toBe(204);
      expect((await own.ask('PUT', 'sys/rotate')).status).toBe(503);
    });
  },
  /** What a listener does then is in `client-certificates.spec` of the gateway. */
  async clientCertificates() {
    const own = await probe();
    const wanted = [own.pipeline.wantsClientCertificates];
    await own.ask('DELETE', 'sys/mounts/probe');
    expect([...wanted, own.pipeline.wantsClientCertificates]).toEqual([true, false]);
    await own.close();
  },
  async login() {
    const { status, body } = await node.ask('POST', 'probe/login', {}, nobody);
    expect([status, body.auth]).toMatchObject([200, { token_policies: ['default'] }]);
    expect((await node.ask('POST', 'probe/no-login', {}, nobody)).status).toBe(500);
  },
  /** All that can go wrong is in `e2e/pki/est.test.mjs`. */
  async delegatedLogin() {
    const own = await probedNode(plugin, { ...plugin, info: { kind: 'auth', names: ['probe'] } });
    await own.ask('POST', 'sys/auth/probe', { type: 'probe', config: { token_type: 'batch' } });
    const accessor = String((await own.ask('GET', 'sys/auth/probe')).data?.accessor);
    await own.ask('POST', 'sys/mounts/probe', { type: 'probe', config: { delegated_auth_accessors: [accessor] } });
    await own.ask('PUT', 'sys/policy/default', { policy: 'path "probe/*" { capabilities = ["read"] }' });
    const askBy = async (path: string) => {
      delegated = { accessor, path, data: {}, refusal: new RequestError('not-found') };
      const { status, data } = await own.ask('GET', 'probe/delegated-login', undefined, nobody);
      return data?.caller ?? status;
    };
    expect([await askBy('login'), await askBy('unauthenticated')]).toEqual(['probe-ann', 404]);
    await own.close();
  },
  async anyPatch() {
    const asJson = { headers: { 'content-type': 'application/json' } };
    expect(await both('any-patch', (path) => node.ask('PATCH', path, { note: 'n' }, asJson))).toEqual([200, 415]);
  },
  async rawBody() {
    const raw = Buffer.from([0x30, 0x82, 0xff]);
    expect(await both('raw-body', (path) => node.ask('POST', path, undefined, { raw }))).toEqual([200, 400]);
    expect(seen?.request.rawBody).toEqual(raw);
  },
  async streamedBody() {
    const raw = Buffer.alloc(100_000);
    expect((await node.ask('POST', 'probe/streamed-body', undefined, { raw })).data).toEqual({ bytes: 100_000 });
    expect((await node.ask('POST', 'probe/plain', undefined, { raw })).status).toBe(413);
  },
  async headers() {
    const headers = { 'content-type': 'text/plain', 'x-other': 'other' };
    await node.ask('GET', 'probe/headers', undefined, { headers });
    expect(seen?.request.headers).toEqual({ 'content-type': 'text/plain' });
    await node.ask('GET', 'probe/plain', undefined, { headers });
    expect(seen?.request.headers).toEqual({});
  },
  async answerHeaders() {
    const { headers } = await node.ask('GET', 'probe/answer-headers');
    expect([headers['replay-nonce'], headers['set-cookie']]).toEqual(['n', undefined]);
    expect((await node.ask('GET', 'probe/plain')).headers).not.toHaveProperty('replay-nonce');
  },
  async work() {
    const outcomes = async () => [
      await both('signs', (path) => node.ask('GET', path)),
      (await node.ask('GET', 'probe/uses-key')).body.warnings,
    ];
    const drill = startDrill();
    const during = await outcomes();
    drill.mockRestore();
    expect(during).toEqual([[400, 200], [expect.stringContaining('valid in production')]]);
    expect(await outcomes()).toEqual([[200, 200], null]);
  },
  async localLogin() {
    const statuses = async (isOptedIn: boolean) => {
      const performance = {
        notServingReason: () => undefined,
        primaryApiAddress: () => undefined,
        servesLogins: () => isOptedIn,
        forward: () => Promise.resolve({ status: 202, headers: {}, body: undefined }),
      };
      const gate = { isSecondary: true, performance, admit: () => undefined, confirm: () => undefined };
      const spy = jest.spyOn(node.node, 'replicationGate').mockReturnValue(gate as never);
      const logins = ['local-login', 'login'].map((path) => node.ask('POST', `probe/${path}`, {}, nobody));
      return (await Promise.all(logins).finally(() => spy.mockRestore())).map(({ status }) => status);
    };
    expect(await statuses(true)).toEqual([200, 202]);
    expect(await statuses(false)).toEqual([202, 202]);
  },
  async neverWrapped() {
    const wrapped = async (path: string) =>
      (await node.ask('GET', path, undefined, { headers: { 'x-vault-wrap-ttl': '60' } })).body.wrap_info;
    expect(await wrapped('probe/never-wrapped')).toBeNull();
    expect(await wrapped('probe/plain')).toMatchObject({ ttl: 60 });
  },
  async answerDespiteAuditFailure() {
    await recorded(async (own) => {
      own.audit.refuses = (line) => line.includes('"type":"response"');
      expect((await own.ask('GET', 'probe/answered-unrecorded')).status).toBe(200);
    });
    await recorded(async (own) => {
      own.audit.refuses = (line) => line.includes('"type":"response"');
      expect((await own.ask('GET', 'probe/plain')).status).toBe(500);
    });
  },
  async serveDespiteAuditFailure() {
    await recorded(async (own) => {
      own.audit.refuses = () => true;
      expect(await both('served-unrecorded', (path) => own.ask('GET', path))).toEqual([200, 500]);
    });
  },
  async keepsUseCount() {
    const token = await node.tokenWith('path "probe/*" { capabilities = ["read"] }', { num_uses: 1 });
    const ask = async (path: string) => (await node.ask('GET', path, undefined, { token })).status;
    expect([await ask('probe/spends-no-use'), await ask('probe/spends-no-use')]).toEqual([200, 200]);
    expect([await ask('probe/plain'), await ask('probe/plain')]).toEqual([200, 403]);
  },
  async arbitraryFields() {
    const warnings = async (path: string) => (await node.ask('POST', path, { any: 'thing' })).body.warnings;
    expect(await warnings('probe/arbitrary-fields')).toBeNull();
    expect(seen?.request.data).toEqual({ any: 'thing' });
    expect((await node.ask('POST', 'probe/plain', { any: 'thing' })).text).toMatch(/unknown parameter.*any/);
  },
  async moreFields() {
    expect((await node.ask('POST', 'probe/more-fields', { any: 'thing' })).body.warnings).toBeNull();
    expect(seen?.request.data).toEqual({ any: 'thing' });
  },
  async auditPublicFields() {
    await recorded(async (own) => {
      const shown = async (path: string): Promise<boolean> => {
        own.audit.lines.length = 0;
        await own.ask('POST', path, { note: 'plain words' });
        return own.audit.lines.join().includes('plain words');
      };
      expect([await shown('probe/audit-public-fields'), await shown('probe/plain')]).toEqual([true, false]);
    });
  },
  async secretAnswer() {
    await recorded(async (own) => {
      await own.ask('POST', 'sys/mounts/probe/tune', { audit_non_hmac_response_keys: ['kept'] });
      const shown = async (path: string): Promise<boolean> => {
        own.audit.lines.length = 0;
        await own.ask('GET', path);
        return own.audit.lines.join().includes('kept in clear');
      };
      expect([await shown('probe/secret-answer'), await shown('probe/plain')]).toEqual([false, true]);
    });
  },
  async hidden() {
    const { body } = await node.ask('GET', 'sys/internal/specs/openapi');
    const paths = Object.keys(body.paths as object);
    expect([paths.includes('/probe/hidden'), paths.includes('/probe/plain')]).toEqual([false, true]);
  },
  async rootNamespaceOnly() {
    const namespace = await node.node.asRoot(async ({ mounts, namespaces }) => {
      const team = await namespaces.put(ROOT_NAMESPACE, 'team', {});
      await mounts.awaken(team);
      return (await mounts.enable({ table: 'secret', namespace: team, path: 'probe', type: 'probe' })).namespace;
    });
    const asked = (path: string, of: Request['namespace']) =>
      Promise.resolve(node.pipeline.handle({ ...REQUEST, path, namespace: of }));
    expect(await both('root-namespace-only', (path) => asked(path, namespace))).toEqual([400, 200]);
    expect((await asked('probe/root-namespace-only', ROOT_NAMESPACE)).status).toBe(200);
  },
};

async function sealed(test: (node: ProbedNode) => Promise<void>): Promise<void> {
  const own = await probe();
  try {
    expect((await own.ask('PUT', 'sys/seal')).status).toBe(204);
    await test(own);
  } finally {
    await own.close();
  }
}

/** Namespaces have no paths of their own yet, so that HTTP leads to the root alone. */
const REQUEST: Request = {
  id: 'r1',
  operation: 'read',
  namespace: ROOT_NAMESPACE,
  path: '',
  data: {},
  token: new Secret('root'),
  headers: {},
  connection: { remoteAddress: '127.0.0.1', remotePort: 1 },
  deadlineMs: systemClock.monotonicMs() + 60_000,
  signal: NEVER_ABORTED,
  noForwarding: false,
  allowStale: false,
};

describe('the traits of a path', () => {
  it.each(Object.entries(PROBES))('%s is kept', (_, run) => run());
});
