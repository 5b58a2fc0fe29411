import { createServer } from 'node:http';
import type { IncomingMessage, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { Faults, describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { OktaMethod } from './okta.engine.ts';

describeEngine('okta', new OktaMethod(), {
  kind: 'auth',
  prepare: async (engine) => {
    await engine.update('users/plain', { policies: 'dev' });
    await engine.update('groups/plain', { policies: 'dev' });
    await engine.update('config', { org_name: 'acme', base_url: 'invalid.invalid' });
  },
  // It responds only while a login waits.
  unanswered: ['verify/:nonce+'],
});

type Answer = readonly [status: number, body: unknown, headers?: Readonly<Record<string, string>>];

const USER = { _embedded: { user: { id: '00u1' } } };
const FACTORS = [
  { id: 'p0', factorType: 'push', provider: 'OKTA' },
  { id: 'p1', factorType: 'push', provider: 'OKTA' },
  { id: 'p2', factorType: 'push', provider: 'CUSTOM' },
  { id: 't1', factorType: 'token:software:totp', provider: 'OKTA' },
  { id: 't2', factorType: 'token:software:totp', provider: 'GOOGLE' },
];

/** Stands for Okta: refuses all that it would refuse. */
class StandIn {
  password = 'wonderland';
  wantsFactor = false;
  /** What the person says on the phone, question by question. */
  phone: string[] = [];
  asked = 0;
  readonly faults = new Faults();
  /** Where it says that further groups are. */
  nextPage = '';
  readonly #server: Server;

  constructor() {
    this.#server = createServer((request, response) => {
      this.#answer(request).then(
        ([status, body, headers]) =>
          response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body)),
        () => response.destroy(),
      );
    });
  }

  async open(): Promise<string> {
    await new Promise<void>((resolve) => void this.#server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  async #answer(request: IncomingMessage): Promise<Answer> {
    const { method = '', url = '', headers } = request;
    if (this.faults.take(url))
      return [429, { errorCode: 'E0000047' }, { 'x-rate-limit-reset': String(Math.floor(Date.now() / 1000) + 60) }];
    if (method === 'GET' && url.startsWith('/api/v1/users/00u1/groups')) {
      if (headers.authorization !== 'SSWS api-token') return [401, { errorCode: 'E0000011' }];
      if (url.endsWith('after=2')) return [200, [{ profile: { name: 'Contractors' } }]];
      const link = `<http://okta${url}>; rel="self"${this.nextPage && `, <${this.nextPage}>; rel="next"`}`;
      return [200, [{ profile: { name: 'Everyone' } }, { profile: { name: 'Dev Ops' } }], { link }];
    }
    let text = '';
    for await (const piece of request.setEncoding('utf8') as AsyncIterable<string>) text += piece;
    if (method !== 'POST' || headers['content-type'] !== 'application/json') return [400, {}];
    const sent = JSON.parse(text) as Readonly<Record<string, unknown>>;
    if (url === '/api/v1/authn') {
      this.asked++;
      if (sent.username !== 'ann@acme.example' || sent.password !== this.password)
        return [401, { errorCode: 'E0000004' }];
      if (!this.wantsFactor) return [200, { status: 'SUCCESS', ...USER }];
      return [200, { status: 'MFA_REQUIRED', stateToken: 's1', _embedded: { ...USER._embedded, factors: FACTORS } }];
    }
    if (sent.stateToken !== 's1') return [401, {}];
    if (url === '/api/v1/authn/factors/t1/verify')
      return sent.passCode === '123456' ? [200, { status: 'SUCCESS', ...USER }] : [403, { errorCode: 'E0000068' }];
    if (url === '/api/v1/authn/factors/t2/verify')
      return sent.passCode === '654321' ? [200, { status: 'SUCCESS', ...USER }] : [403, {}];
    if (url !== '/api/v1/authn/factors/p1/verify') return [404, {}];
    const said = this.phone.shift();
    if (said === 'SUCCESS' || said === 'PASSWORD_WARN') return [200, { status: said, ...USER }];
    const factor = { _embedded: { challenge: { correctAnswer: 42 } } };
    return [200, { status: 'MFA_CHALLENGE', factorResult: said, _embedded: { factor } }];
  }
}

describe('logins with passwords of Okta', () => {
  const okta = new StandIn();
  let base = '';
  beforeAll(async () => void (base = await okta.open()));
  afterAll(() => okta.close());
  beforeEach(() =>
    Object.assign(okta, { password: 'wonderland', wantsFactor: false, phone: [], asked: 0, nextPage: '' }),
  );

  const mounted = async (config: object = {}): Promise<OpenEngine> => {
    class Tested extends OktaMethod {
      protected override readonly base = base;
    }
    const engine = await openEngine(new Tested(), { kind: 'auth', conflicts: true });
    await engine.update('config', { org_name: 'acme', api_token: 'api-token', ...config });
    await engine.update('groups/dev ops', { policies: 'ops' });
    await engine.update('users/Ann@acme.example', { groups: 'local', policies: 'own' });
    return engine;
  };
  const login = (engine: OpenEngine, more: object = {}, name = 'ANN@acme.example') =>
    engine.update(`login/${name}`, { password: 'wonderland', ...more });
  const refused = { code: 'invalid-credentials', message: 'okta auth failed' };
  const refusedFor = (reason: string) => ({ ...refused, message: `${refused.message}: ${reason}` });

  it('have the policies of the user and of his groups', async () => {
    const engine = await mounted();
    expect((await login(engine))?.login).toMatchObject({
      displayName: 'ann@acme.example',
      policies: ['ops', 'own'],
      alias: { name: 'ann@acme.example' },
      groupAliases: ['local', 'Everyone', 'Dev Ops'],
    });
    // Okta counts failures: it is asked once, though the handler ran twice.
    expect(okta.asked).toBe(1);
    expect((await engine.read('config'))?.data).not.toHaveProperty('api_token');
  });

  it('have the groups of all pages, which are asked for at the organization alone', async () => {
    const engine = await mounted();
    okta.nextPage = 'http://127.0.0.1:9/api/v1/users/00u1/groups?after=2';
    expect((await login(engine))?.login?.groupAliases).toEqual(['local', 'Everyone', 'Dev Ops', 'Contractors']);
    okta.nextPage = `${base}/api/v1/users/00u1/groups?after=for-ever`;
    await expect(login(engine)).rejects.toMatchObject({ code: 'outside-failed' });
  });

  it('work with an api_token from a file, which ends with a line break', async () => {
    expect((await login(await mounted({ api_token: 'api-token\n' })))?.login?.policies).toEqual(['ops', 'own']);
  });

  it('refuse unknown names and wrong passwords alike, and end with the password', async () => {
    const engine = await mounted();
    await expect(login(engine, { password: 'wrong' })).rejects.toMatchObject(refused);
    await expect(login(engine, {}, 'bob')).rejects.toMatchObject(refused);
    const answer = await login(engine);
    expect((await engine.renewLogin(answer))?.policies).toEqual(['ops', 'own']);
    okta.password = 'another';
    await expect(engine.renewLogin(answer)).rejects.toMatchObject(refused);
    const { asked } = okta;
    await engine.update('config', { org_name: 'evil', api_token: 'x' });
    await expect(engine.renewLogin(answer)).rejects.toThrow('server has changed since the login: log in again');
    expect(okta.asked).toBe(asked);
  });

  it('need the second factor that Okta wants, unless the mount says otherwise', async () => {
    okta.wantsFactor = true;
    const engine = await mounted();
    expect((await login(engine, { totp: '123456' }))?.login).toBeDefined();
    await expect(login(engine, { totp: '000000' })).rejects.toMatchObject(refused);
    okta.phone = ['SUCCESS'];
    expect((await login(engine))?.login).toBeDefined();
    okta.phone = ['REJECTED'];
    await expect(login(engine)).rejects.toMatchObject(refusedFor('multi-factor authentication denied'));
    const bypassing = await mounted({ bypass_okta_mfa: true });
    const answer = await login(bypassing);
    expect(await bypassing.renewLogin(answer)).toBeDefined();
    await bypassing.update('config', { bypass_okta_mfa: false });
    await expect(bypassing.renewLogin(answer)).rejects.toThrow('bypass_okta_mfa is no longer set');
  });

  it('use the factor of the provider that the client names', async () => {
    okta.wantsFactor = true;
    const engine = await mounted();
    expect((await login(engine, { totp: '654321', provider: 'google' }))?.login).toBeDefined();
    await expect(login(engine, { totp: '654321', provider: 'OKTA' })).rejects.toMatchObject(refused);
    await expect(login(engine, { totp: '123456', provider: 'RSA' })).rejects.toThrow(
      'factor is required in order to perform MFA',
    );
  });

  it('accept a passcode of the last authenticator, and of the first', async () => {
    okta.wantsFactor = true;
    const engine = await mounted();
    for (const totp of ['654321', '123456']) expect((await login(engine, { totp }))?.login).toBeDefined();
    await expect(login(engine, { provider: 'GOOGLE' })).rejects.toMatchObject(
      refusedFor("'totp' passcode parameter is required to perform MFA"),
    );
  });

  it('succeed after MFA with a password that expires soon', async () => {
    Object.assign(okta, { wantsFactor: true, phone: ['PASSWORD_WARN'] });
    const engine = await mounted();
    expect((await login(engine))?.login).toBeDefined();
    expect(engine.warnings).toEqual([expect.stringContaining('changed soon')]);
  });

  it.each(['/authn', '/verify', '/groups'])('take a throttled %s for no denial and no empty list', async (path) => {
    Object.assign(okta, { wantsFactor: true, phone: ['SUCCESS'] });
    okta.faults.inject('throttled', path);
    await expect(login(await mounted())).rejects.toMatchObject({ code: 'outside-failed' });
  });

  it('show the number of a push challenge under their nonce for as long as they wait', async () => {
    okta.wantsFactor = true;
    const engine = await mounted();
    okta.phone = ['WAITING'];
    await expect(login(engine)).rejects.toThrow('nonce: Okta asks for a number challenge');
    okta.phone = ['WAITING', 'SUCCESS'];
    const waiting = login(engine, { nonce: 'n1' });
    while (!(await engine.read('verify/n1'))) await setImmediate();
    expect((await engine.read('verify/n1'))?.data).toEqual({ correct_answer: 42 });
    expect(await engine.read('verify/n2')).toBeUndefined();
    // A throttled poll does not end the login.
    okta.faults.inject('throttled', '/verify');
    expect((await engine.clock.skipPauses(waiting))?.login).toBeDefined();
    expect(await engine.read('verify/n1')).toBeUndefined();
  });

  it('get the policies of groups whose names hold slashes', async () => {
    const engine = await mounted();
    await engine.update('groups/R/D', { policies: 'lab' });
    await engine.update('users/ann@acme.example', { groups: 'R/D' });
    expect(await engine.list('groups')).toEqual(['dev ops', 'r/d']);
    expect((await login(engine))?.login?.policies).toEqual(['lab', 'ops']);
  });

  it('go to okta.com without base_url, and to the preview domain, with a new api_token, by production=false', async () => {
    const engine = await mounted({ base_url: 'okta.com' });
    await engine.update('config', { base_url: '' });
    expect((await engine.read('config'))?.data).not.toHaveProperty('base_url');
    await expect(engine.update('config', { production: false })).rejects.toThrow(
      'api_token must be sent again when the organization changes',
    );
    await engine.update('config', { production: false, token: 'other' });
    expect((await engine.read('config'))?.data).toMatchObject({ production: false });
    await engine.update('config', { base_url: 'oktapreview.com' });
    expect((await engine.read('config'))?.data).not.toHaveProperty('production');
  });

  it('tell nobody what is wrong with the token of the mount, which goes to no other organization', async () => {
    const engine = await mounted({ api_token: 'old' });
    const text = 'failed to verify the login with Okta; see the server log for details';
    await expect(login(engine)).rejects.toMatchObject({ code: 'outside-failed', message: text });
    await expect(engine.update('config', { org_name: 'evil' })).rejects.toThrow(
      'api_token must be sent again when the organization changes',
    );
    await expect(engine.update('config', { org_name: 'a.evil.example/' })).rejects.toThrow('org_name');
  });
});
