import { jest } from '@jest/globals';
import { Directory, DirectoryError } from '@coffer/ldap-client';
import { RetiredCredentials } from '@coffer/schedule';
import { openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import { runSlapd } from '@coffer/testing/databases';
import type { RunningSlapd } from '@coffer/testing/databases';
import { CONFIG, configOf, configs } from './config.ts';
import { LDIF, SCHEMA } from './directory.fixture.ts';
import { LdapMethod } from './ldap.engine.ts';

const PEOPLE = 'ou=people,dc=example,dc=com';
const DORA = `dn: uid=dora,${PEOPLE}\nobjectClass: inetOrgPerson\nuid: dora\ncn: dora\nsn: dora\nuserPassword: dora-pw\n`;
/** Ordinary attributes here: writing them succeeds and changes no password. */
const RACF = ['racfPassword', 'racfAttributes'].map(
  (name, at) =>
    `attributetype ( 1.3.6.1.4.1.32473.${String(at + 1)} NAME '${name}' SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )`,
);

describe('rotate-root', () => {
  let slapd: RunningSlapd;
  const engines: OpenEngine[] = [];

  beforeAll(async () => {
    const databaseSettings = ['access to attrs=racfPassword,racfAttributes by self write'];
    slapd = await runSlapd({ ldif: `${LDIF}\n\n${DORA}`, settings: [...SCHEMA, ...RACF], databaseSettings });
  });
  afterAll(() => slapd.program.remove());
  afterEach(async () => {
    jest.restoreAllMocks();
    for (const engine of engines.splice(0)) await engine.close();
  });

  const place = (uid: string) => ({ url: `ldap://127.0.0.1:${String(slapd.port)}`, binddn: `uid=${uid},${PEOPLE}` });

  async function open(uid: string, more: object = {}, options: EngineOptions = {}): Promise<OpenEngine> {
    const engine = await openEngine(new LdapMethod(), { kind: 'auth', ...options });
    engines.push(engine);
    await engine.update('config', { ...place(uid), bindpass: `${uid}-pw`, userdn: PEOPLE, userattr: 'uid', ...more });
    return engine;
  }
  const login = async (engine: OpenEngine): Promise<string | undefined> =>
    (await engine.update('login/ann', { password: 'ann-pw' }))?.login?.displayName;

  it('keeps the old password where the change succeeds without effect', async () => {
    const engine = await open('carl', { schema: 'racf' });
    await expect(engine.update('config/rotate-root')).rejects.toThrow('cannot bind with the new password');
    expect(await login(engine)).toBe('ann');
  });

  it('restores the old password where neither binds after the change', async () => {
    // OpenLDAP takes it for a hash.
    const engine = await open('bob', {}, { system: { generatePassword: () => Promise.resolve('{SSHA}abcd') } });
    await expect(engine.update('config/rotate-root')).rejects.toThrow('the old password was restored');
    expect(await login(engine)).toBe('ann');
    expect((await configOf(engine.mount.view)).nextPassword).toBeUndefined();
  });

  it('keeps both passwords where the directory is busy after the change, and finishes on the next leader', async () => {
    const engine = await open('zoe');
    const { modify } = Directory.prototype;
    jest.spyOn(Directory.prototype, 'modify').mockImplementation(async function (this: Directory, ...args) {
      await modify.apply(this, args);
      jest.spyOn(Directory.prototype, 'bind').mockRejectedValue(new DirectoryError(51, 'Busy'));
    });
    await expect(engine.update('config/rotate-root')).rejects.toMatchObject({ code: 'outside-failed' });
    jest.restoreAllMocks();
    // As Terraform writes it.
    await engine.update('config', place('zoe'));
    await engine.update('config', { ...place('zoe'), bindpass: 'zoe-pw' });
    const next = await engine.takenOver();
    engines.push(next);
    expect(await login(next)).toBe('ann');
    await next.update('config/rotate-root');
    expect((await configOf(next.mount.view)).nextPassword).toBeUndefined();
    expect(await login(next)).toBe('ann');
  });

  it('binds with the old password for ten minutes at a replica that lacks the new one', async () => {
    const engine = await open('temp');
    await engine.update('config/rotate-root');
    const { directory: settings } = await configOf(engine.mount.view);
    const directory = await Directory.connect(settings, new AbortController().signal);
    await directory.bind(settings.bindDn, settings.bindPassword);
    await directory.setPassword(settings.bindDn, 'temp-pw');
    directory.close();
    expect(await login(engine)).toBe('ann');
    await engine.clock.advance(601_000);
    await expect(login(engine)).rejects.toThrow('failed to bind with the BindDN user');
  });

  it('recognizes the first password after any number of rotations, also while the directory is down', async () => {
    const engine = await open('two', { bindpass: 'rotated-200' });
    await engine.mount.transact(async (view) => {
      const retired = new RetiredCredentials(engine.mount, view);
      await retired.add('first', 'rotated-0');
      for (let at = 0; at < 200; at++) await retired.add(`rotated-${String(at)}`, `rotated-${String(at + 1)}`);
    });
    jest.spyOn(Directory, 'connect').mockRejectedValue(DirectoryError.network('down'));
    for (const bindpass of ['first', 'first\n']) await engine.update('config', { bindpass });
    expect((await configOf(engine.mount.view)).directory.bindPassword).toBe('rotated-200');
    await engine.update('config', { bindpass: 'first', rotation_url: `${place('two').url}/` });
    expect((await configOf(engine.mount.view)).directory.bindPassword).toBe('first');
  });

  it('keeps the password of an unfinished rotation when a wrong one is written while the directory is down', async () => {
    const engine = await open('ann', { bindpass: 'first' });
    await engine.mount.transact(async (view) =>
      configs.put(view, CONFIG, { ...(await configOf(view)), nextPassword: 'ann-pw' }),
    );
    jest.spyOn(Directory, 'connect').mockRejectedValue(DirectoryError.network('down'));
    await engine.update('config', { ...place('typo'), bindpass: 'typo' });
    expect(engine.warnings).toEqual([expect.stringContaining('not sent to a new address or account')]);
    await engine.update('config', { ...place('ann'), bindpass: 'typo' });
    jest.restoreAllMocks();
    await engine.update('check');
    expect(await login(engine)).toBe('ann');
  });

  it('forgets the other passwords when bindpass is written', async () => {
    const engine = await open('two');
    await engine.mount.transact(async (view) =>
      configs.put(view, CONFIG, { ...(await configOf(view)), nextPassword: 'secret-1', formerPassword: 'secret-2' }),
    );
    await engine.update('config', { url: 'ldap://127.0.0.1:1', bindpass: 'other' });
    expect(JSON.stringify(await configOf(engine.mount.view))).not.toContain('secret-');
  });

  describe('on a schedule', () => {
    const HOUR_MS = 3_600_000;
    let bindpass = 'dora-pw';
    let engine: OpenEngine;

    async function pass(steps: readonly number[]): Promise<void> {
      for (const ms of steps) {
        await engine.clock.advance(ms);
        await engine.idle();
      }
    }

    /** Whether the password was rotated within these steps of time. Logins work afterwards. */
    async function rotatesWithin(...steps: readonly number[]): Promise<boolean> {
      const before = bindpass;
      await pass(steps);
      bindpass = (await configOf(engine.mount.view)).directory.bindPassword;
      expect(await login(engine)).toBe('ann');
      return bindpass !== before;
    }

    it('repeats, is not postponed by writes, and continues on the next leader', async () => {
      engine = await open('dora', { bindpass, rotation_period: '1h' });
      expect(await rotatesWithin(HOUR_MS / 2)).toBe(false);
      await engine.update('config', { rotation_period: '1h', rotation_schedule: '' });
      expect(await rotatesWithin(HOUR_MS / 2)).toBe(true);
      engines.push((engine = await engine.takenOver()));
      expect(await rotatesWithin(HOUR_MS)).toBe(true);
    });

    it('can be suspended, resumed and removed', async () => {
      engine = await open('dora', { bindpass, rotation_period: '1h' });
      await engine.update('config', { disable_automated_rotation: true });
      expect(await rotatesWithin(2 * HOUR_MS)).toBe(false);
      expect((await engine.read('config'))?.data).toMatchObject({
        rotation_period: 3600,
        disable_automated_rotation: true,
      });
      await engine.update('config', { disable_automated_rotation: false });
      expect(await rotatesWithin(HOUR_MS)).toBe(true);
      await engine.update('config', { rotation_period: 0 });
      expect(await rotatesWithin(2 * HOUR_MS)).toBe(false);
    });

    it('shows the next time, and the last error until a rotation succeeds', async () => {
      engine = await open('dora', { bindpass, rotation_period: '1h' });
      const shown = async () => (await engine.read('config'))?.data;
      const due = new Date(engine.clock.nowMs() + HOUR_MS).toISOString();
      expect(await shown()).toMatchObject({ next_vault_rotation: due });
      const spy = jest.spyOn(Directory, 'connect').mockRejectedValue(new DirectoryError(200, 'unreachable'));
      await pass([HOUR_MS]);
      spy.mockRestore();
      engines.push(await engine.standby());
      expect((await engines.at(-1)?.read('config'))?.data).toMatchObject({
        next_vault_rotation: due,
        last_rotation_error: expect.stringContaining('unreachable') as unknown,
        last_rotation_error_time: due,
      });
      expect(await rotatesWithin(...Array<number>(20).fill(30_000))).toBe(true);
      expect(await shown()).not.toHaveProperty('last_rotation_error');
      expect(Date.parse(String((await shown())?.next_vault_rotation))).toBeGreaterThan(engine.clock.nowMs());
      await engine.update('config', { disable_automated_rotation: true });
      expect(await shown()).not.toHaveProperty('next_vault_rotation');
    });

    it('retries while the directory is unreachable, but only within the window', async () => {
      engine = await open('dora', { bindpass, rotation_schedule: '0 0 * * *', rotation_window: '1h' });
      const toMidnightMs = (): number => 24 * HOUR_MS - (engine.clock.nowMs() % (24 * HOUR_MS));
      // Each step is shorter than the time limit of a task.
      const tenMinutes = Array<number>(20).fill(30_000);
      const outage = async (ms: number): Promise<void> => {
        const spy = jest.spyOn(Directory, 'connect').mockRejectedValue(new DirectoryError(200, 'unreachable'));
        await pass([toMidnightMs(), ms]);
        expect(spy).toHaveBeenCalled();
        spy.mockRestore();
      };
      await outage(30_000);
      expect(await rotatesWithin(...tenMinutes)).toBe(true);
      await outage(2 * HOUR_MS);
      expect(await rotatesWithin(...tenMinutes)).toBe(false);
      expect((await engine.read('config'))?.data?.last_rotation_error).toContain('unreachable');
      expect(await rotatesWithin(toMidnightMs())).toBe(true);
    });

    it('keeps a schedule without a credential, warns, and starts it once there is one', async () => {
      engine = await open('dora', { bindpass: '' });
      await engine.update('config', { rotation_schedule: '0 0 * * *', rotation_window: 10 });
      expect(String(engine.warnings)).toContain('no effect without binddn and bindpass');
      expect((await engine.read('config'))?.data).toMatchObject({ rotation_window: 10 });
      expect((await engine.read('config'))?.data).not.toHaveProperty('next_vault_rotation');
      await engine.update('config', { bindpass });
      expect((await engine.read('config'))?.data).toHaveProperty('next_vault_rotation');
    });

    it.each([
      [{ rotation_period: '1h', rotation_schedule: '* * * * *' }, 'mutually exclusive'],
      [{ rotation_schedule: 'daily' }, 'could not parse rotation_schedule'],
      [{ rotation_policy: 'retry' }, 'rotation_policy'],
    ])('rejects %j', (config, message) => expect(open('dora', config)).rejects.toThrow(message));
  });
});
