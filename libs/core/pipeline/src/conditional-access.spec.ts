import { jest } from '@jest/globals';
import type { Conditions } from '@coffer/core-api';
import { coreContext } from '@coffer/core-authorizer';
import { Secret } from '@coffer/kernel';
import { NO_TOKEN_PARAMETERS, ROOT_NAMESPACE, RequestError, definePath } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { world } from './pipeline-world.fixture.ts';

type World = ReturnType<typeof world>;

const BARE = { fields: {}, help: { synopsis: 'A path.' } };
const WRITE = { summary: 'Write', handler: () => undefined };
const LOGIN = { displayName: 'ann', policies: [], metadata: {}, parameters: NO_TOKEN_PARAMETERS, renewable: false };

const response = (status: number, text = '') => ({ status, text: expect.stringContaining(text) as unknown });

/** Adds conditions to the rules for all paths outside `admin/`. */
function addConditions({ acl }: World, conditions: Partial<Conditions>): void {
  const decide = acl.decide.bind(acl);
  jest.spyOn(acl, 'decide').mockImplementation((access) => {
    const decision = decide(access);
    if (decision.effect !== 'permit' || access.path.startsWith('admin/')) return decision;
    return { ...decision, effect: 'conditional', mfaMethods: [], controlGroup: undefined, ...conditions };
  });
}

describe('a rule with MFA', () => {
  function mfaWorld() {
    const made = world();
    const stepUp = jest.fn();
    addConditions(made, { mfaMethods: [{ name: 'totp', namespace: ROOT_NAMESPACE }] });
    Object.assign(made.services, { mfa: { stepUp } });
    return { ...made, stepUp };
  }

  it('is not satisfied on a standby, which cannot record used codes', async () => {
    const { ask, state } = mfaWorld();
    expect(await ask({ path: 'kv/figures' })).toMatchObject(response(200));
    state.role = 'standby';
    expect(await ask({ path: 'kv/figures' })).toMatchObject(response(403, 'only the active node can validate MFA'));
  });

  it('grants nothing if it is withdrawn during the validation', async () => {
    const { ask, state, stepUp, seen } = mfaWorld();
    stepUp.mockImplementation(() => (state.allowed = false));
    expect([await ask(), seen]).toMatchObject([response(403, 'permission denied'), []]);
    expect(stepUp).toHaveBeenCalledTimes(1);
  });
});

describe('a rule with a control group', () => {
  async function approvalWorld() {
    const made = world();
    const { services } = made;
    addConditions(made, { controlGroup: { factors: [{ name: 'a', groupNames: ['a'], groupIds: [], approvals: 1 }] } });
    const token = { ...(await services.tokens.lookup(new Secret('good'))), entityId: 'ann' };
    Object.assign(services.tokens, { lookup: () => token });
    Object.assign(services, {
      identity: { entity: (id: string) => ({ id, name: id }), policiesOf: () => [] },
      wrapping: {
        hold: () => ({ token: 'pending', accessor: 'a', ttlSeconds: 60, creationTime: 't', creationPath: 'p' }),
      },
    });
    expect(await made.ask()).toMatchObject(response(200, 'requires approval'));
    return made;
  }

  it('holds no request whose token is revoked meanwhile', async () => {
    const { ask, state } = await approvalWorld();
    state.good = false;
    expect(await ask()).toMatchObject(response(403, 'invalid token'));
  });

  it('holds no request with a raw body', async () => {
    const { ask, router, mountOf } = await approvalWorld();
    router.add(mountOf('raw/', 'raw', [definePath('a', { ...BARE, rawBody: true, update: WRITE })]));
    expect(await ask({ operation: 'update', path: 'raw/a' })).toMatchObject(response(400, 'this type of body'));
  });

  it('fails a subrequest, which has not run', async () => {
    const { ask, router, mountOf, state, seen } = await approvalWorld();
    const handler = async (_engine: unknown, _fields: unknown, context: RequestContext): Promise<undefined> => {
      await coreContext(context).subrequest?.({ namespace: ROOT_NAMESPACE, path: 'kv/item/a' }, {});
    };
    const path = definePath('a', { ...BARE, sudo: true, update: { ...WRITE, handler } });
    router.add({ ...mountOf('admin/', 'admin', [path]), builtIn: { changesNodes: true } });
    state.sudo = true;
    expect(await ask({ operation: 'update', path: 'admin/a' })).toMatchObject(response(400, 'request it directly'));
    expect(seen).toEqual([]);
  });
});

describe('a delegated login', () => {
  function delegate({ accessors = ['kv_1'], tokenType = 'batch', isValid = true, isDown = false, needsMfa = false }) {
    const { ask, router, mountOf, state, services } = world();
    const refusal = new RequestError('permission-denied', 'enrollment denied');
    const delegatedLogin = () => Promise.resolve({ accessor: 'kv_1', path: 'login/ann', data: {}, refusal });
    const mount = mountOf('pki/', 'pki', [
      definePath('enroll', { ...BARE, delegatedLogin, read: { summary: 'Read', handler: () => ({ data: {} }) } }),
    ]);
    Object.assign(mount.entry.tuning, { delegatedAuthAccessors: accessors });
    router.add(mount);
    state.handler = () => {
      if (isDown) throw new RequestError('unavailable', 'the directory is down');
      if (!isValid) throw new RequestError('bad-request', 'wrong password');
      return { login: LOGIN };
    };
    const auth = { clientToken: 'good', accessor: '', policies: [], tokenPolicies: [], entityId: '', tokenType };
    Object.assign(services.tokens, {
      login: () => Promise.resolve({ warnings: [], ...(needsMfa ? { demand: {} } : { auth }) }),
    });
    return ask({ path: 'pki/enroll', token: undefined });
  }

  it('authenticates a request', async () => expect(await delegate({})).toMatchObject(response(200)));

  it('reports an outage of the auth method, not a denial', async () =>
    expect(await delegate({ isDown: true })).toMatchObject(response(503, 'the directory is down')));

  it.each([
    ['an auth method that the mount does not list', { accessors: ['other'] }, 'delegated_auth_accessors'],
    ['a service token', { tokenType: 'service' }, 'expected token_type=batch'],
    ['a wrong password', { isValid: false }, 'enrollment denied'],
    ['a login that requires MFA', { needsMfa: true }, 'enrollment denied'],
  ])('is denied for %s', async (_, options, text) =>
    expect(await delegate(options)).toMatchObject(response(403, text)),
  );
});

describe('a login', () => {
  it('gets no token beyond the rate limit of the role that its auth method finds', async () => {
    const { ask, state, services } = world();
    const logIn = () => ask({ operation: 'update', path: 'kv/login/ann', token: undefined });
    state.handler = () => ({ login: { ...LOGIN, role: 'app' } });
    expect(await logIn()).toMatchObject(response(200));
    Object.assign(services.quotas, {
      judgeFoundRole: () => ({ refusal: new RequestError('quota-exceeded', 'limit of app') }),
    });
    expect(await logIn()).toMatchObject(response(429, 'limit of app'));
  });
});

describe('no handler runs', () => {
  it('in an unavailable mount', async () => {
    const { ask, router, seen } = world();
    Object.assign(router.byAccessor('kv_1') ?? {}, { unavailable: 'the plugin is missing' });
    expect([await ask(), seen]).toMatchObject([response(500, 'the plugin is missing'), []]);
  });

  it('for a forwarded write that an external plugin may already have served', async () => {
    const { ask, router, seen } = world();
    Object.assign(router.byAccessor('kv_1')?.entry ?? {}, { external: {} });
    const write = (again: boolean) => ask({ operation: 'update', slot: { again } as never });
    expect(await write(false)).toMatchObject(response(200));
    const { status, message } = new RequestError('in-doubt');
    expect([await write(true), seen.length]).toMatchObject([response(status, message), 1]);
  });

  it('for a write in a namespace that is deleted meanwhile', async () => {
    const { ask, router, services, mountOf } = world();
    const namespace = { id: 'team1', path: 'team/' };
    const mount = mountOf('own/', 'own', [definePath('a', { ...BARE, update: WRITE })]);
    router.add({ ...mount, entry: { ...mount.entry, namespace }, builtIn: { changesNodes: true } });
    const isThere = jest.fn(() => true);
    Object.assign(services.namespaces, {
      resolve: (_: string, path: string) => ({ namespace, path }),
      refuseClosed: () => undefined,
      isThere,
    });
    const write = () => ask({ operation: 'update', namespace, path: 'own/a' });
    expect(await write()).toMatchObject(response(204));
    isThere.mockReturnValue(false);
    expect(await write()).toMatchObject(response(404, 'namespace not found'));
  });
});
