import { silentLog, systemRandom } from '@coffer/kernel';
import { NEVER_ABORTED, NO_TOKEN_PARAMETERS, ROOT_NAMESPACE } from '@coffer/sdk';
import type { EntityView, LoginRenewal, OffLoopWork, Response, TokenAuth } from '@coffer/sdk';
import { servedPaths } from '@coffer/core-define-part';
import type { LiveMount, MountEntry, ProvenLogin, TokenStore } from '@coffer/core-api';
import { ManualClock, TestStore, askPaths } from '@coffer/testing';
import { decodeBase32, passcodeAt, stepAt } from '@coffer/totp';
import type { Algorithm } from '@coffer/totp';
import { importPaths } from './import.path.ts';
import { loginEnforcementPaths } from './login-enforcement.path.ts';
import { methodPaths } from './method.path.ts';
import { MfaService } from './mfa-service.ts';
import { codesOfHeader } from './shown-codes.ts';
import { totpKeyPaths } from './totp-key.path.ts';
import { validatePath } from './validate.path.ts';

const PATHS = [...methodPaths, ...totpKeyPaths, ...loginEnforcementPaths, ...importPaths, validatePath];
const ACCESSORS = ['userpass_1', 'approle_1'];

function entryOf(accessor: string): MountEntry {
  const type = accessor.replace(/_1$/, '');
  return { table: 'auth', path: `${type}/`, accessor, type, namespace: ROOT_NAMESPACE } as MountEntry;
}

/** An authenticator: makes the codes of a key that it was given as a URL. */
export class Authenticator {
  readonly #parameters: URLSearchParams;
  readonly #clock: ManualClock;

  constructor(url: unknown, clock: ManualClock) {
    this.#parameters = new URL(String(url)).searchParams;
    this.#clock = clock;
  }

  /** @param steps how far its clock is wrong, in periods */
  code(steps = 0): string {
    const of = (name: string): string => this.#parameters.get(name) ?? '';
    const settings = {
      periodSeconds: Number(of('period')),
      digits: Number(of('digits')),
      algorithm: of('algorithm') as Algorithm,
    };
    const key = decodeBase32(of('secret')) ?? new Uint8Array();
    return passcodeAt(stepAt(this.#clock.nowMs(), settings) + steps, key, settings);
  }
}

/** The service, its paths, and logins that ask it as the token store does. */
export function world(store = new TestStore(), clock = new ManualClock()) {
  const transactor = store.transactor();
  let requests = 0;
  const mounted = new Set(ACCESSORS);
  /** The present paths of moved auth methods, by accessor. */
  const movedTo = new Map<string, string>();
  /** Groups of entities, and entities that were merged into them. */
  const groups = new Map<string, readonly string[]>();
  const merged = new Map<string, readonly string[]>();
  /** Entities that are gone. */
  const deleted = new Set<string>();
  /** What the auth methods answer where a login is renewed; undefined: its user is gone. */
  const renewing: { answer: LoginRenewal | undefined } = { answer: { parameters: NO_TOKEN_PARAMETERS } };
  /** Of the tokens that were asked for. */
  const bounds: (readonly string[])[] = [];
  const tokens: Pick<TokenStore, 'login'> = {
    login: async (tx, login, mount, from) => {
      bounds.push(login.parameters.boundCidrs);
      const warnings: string[] = [];
      const proven = { login, mount, from, entityId: login.alias?.name ?? '' };
      const demand = await service.judge(tx, proven, (text) => void warnings.push(text));
      if (demand) return { demand, warnings };
      return { auth: { clientToken: `token-${from.requestId}` } as TokenAuth, warnings };
    },
  };
  const entity = (id: string): EntityView | undefined =>
    /^(ann|bob)/.test(id) && !deleted.has(id)
      ? ({ id, name: `entity_${id}`, metadata: {}, aliases: [{ metadata: {}, name: id }] } as unknown as EntityView)
      : undefined;
  const service = new MfaService({
    backend: store,
    transactor,
    log: silentLog,
    identity: () => ({
      entity,
      entityIn: (_, id) => entity(id),
      idsOf: (_, id) => ({ own: id === '' ? [] : [id, ...(merged.get(id) ?? [])], groups: groups.get(id) ?? [] }),
      hasGroup: (_, id) => id === 'ops',
    }),
    tokens: () => tokens,
    router: () => ({
      byAccessor: (accessor) =>
        ({
          entry: { ...entryOf(accessor), path: movedTo.get(accessor) ?? entryOf(accessor).path },
          type: { renewLogin: () => renewing.answer },
          storagePrefix: 'auth/',
          partOfCore: true,
        }) as unknown as LiveMount,
    }),
    mounts: () => ({ list: () => ACCESSORS.map(entryOf), stillServes: (_, { accessor }) => mounted.has(accessor) }),
    namespaces: () => ({ byId: () => ROOT_NAMESPACE, resolve: (_, path) => ({ namespace: ROOT_NAMESPACE, path }) }),
    clock,
    random: systemRandom,
  });
  const asker = askPaths(
    servedPaths(PATHS, () => service),
    transactor,
    () => clock.nowMs(),
  );
  const ask = async (
    operation: Parameters<typeof asker.ask>[0],
    path: string,
    data: Readonly<Record<string, unknown>> = {},
    entityId = '',
  ): Promise<Response | undefined> => {
    const request = { id: `request-${String(++requests)}`, namespace: ROOT_NAMESPACE, path, data };
    const answer = await asker.ask(operation, path, data, {
      request,
      token: { entityId },
      offLoop: (work: OffLoopWork<readonly unknown[], unknown>, ...args: readonly unknown[]) => work.run(...args),
    } as never);
    return answer?.afterCommit ? await answer.afterCommit() : answer;
  };
  /** A login with the right password. @param header `X-Vault-MFA` */
  const logIn = (name: string, header?: string, accessor = 'userpass_1') => {
    const codes = codesOfHeader(header);
    const requestId = `request-${String(++requests)}`;
    const login = {
      displayName: name,
      policies: [],
      metadata: {},
      alias: { name },
      parameters: NO_TOKEN_PARAMETERS,
      renewable: true,
    };
    const from: ProvenLogin['from'] = {
      path: `auth/userpass/login/${name}`,
      remoteAddress: '10.0.0.7',
      requestId,
      ...(codes
        ? {
            shown: {
              codes,
              request: { connection: { remoteAddress: '10.0.0.7', remotePort: 1 }, signal: NEVER_ABORTED },
              sentMs: clock.nowMs(),
            },
          }
        : {}),
    };
    return transactor.run((tx) => tokens.login(tx, login, entryOf(accessor), from));
  };
  /** The id of a login that waits for a code. */
  const waiting = async (name: string): Promise<string> => (await logIn(name)).demand?.requestId ?? '';
  const validate = (id: string, payload?: Readonly<Record<string, unknown>>) =>
    ask('update', 'mfa/validate', { mfa_request_id: id, ...(payload ? { mfa_payload: payload } : {}) });
  const makeMethod = async (more: Readonly<Record<string, unknown>> = {}): Promise<string> =>
    String((await ask('update', 'mfa/method/totp', { issuer: 'Coffer', ...more }))?.data?.method_id);
  const rule = (name: string, methodIds: readonly string[], more: Readonly<Record<string, unknown>> = {}) =>
    ask('update', `mfa/login-enforcement/${name}`, {
      mfa_method_ids: methodIds,
      auth_method_accessors: ['userpass_1'],
      ...more,
    });
  const enrol = async (methodId: string, entityId: string): Promise<Authenticator> => {
    const answer = await ask('update', 'mfa/method/totp/admin-generate', { method_id: methodId, entity_id: entityId });
    return new Authenticator(answer?.data?.url, clock);
  };
  return {
    store,
    clock,
    service,
    mounted,
    movedTo,
    groups,
    merged,
    deleted,
    renewing,
    bounds,
    asker,
    ask,
    logIn,
    waiting,
    validate,
    makeMethod,
    rule,
    enrol,
  };
}
